/** A dialog over the page. Escape closes the uppermost one only: the one below keeps what was typed. */
import { Modal } from '@mantine/core';
import { useWindowEvent } from '@mantine/hooks';
import { type ReactNode, useEffect, useId } from 'react';
import { useTranslation } from 'react-i18next';

interface DialogProps {
  readonly opened: boolean;
  readonly title: string;
  readonly size?: 'md' | 'lg';
  readonly children: ReactNode;
  onClose(): void;
}

/** In the order in which they were opened. */
const open = new Set<string>();

export function Dialog({ opened, title, size = 'md', children, onClose }: DialogProps) {
  const { t } = useTranslation();
  const id = useId();
  useEffect(() => {
    if (opened) open.add(id);
    return () => void open.delete(id);
  }, [opened, id]);
  const closeOnEscape = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape' || event.isComposing || [...open].at(-1) !== id) return;
    // A field whose list of choices is open closes that first.
    if ((event.target as Element).matches('[data-mantine-stop-propagation=true]')) return;
    event.stopImmediatePropagation();
    onClose();
  };
  useWindowEvent('keydown', closeOnEscape, { capture: true });
  return (
    <Modal
      opened={opened}
      onClose={onClose}
      closeOnEscape={false}
      title={title}
      size={size}
      closeButtonProps={{ 'aria-label': t('close') }}
    >
      {children}
    </Modal>
  );
}
