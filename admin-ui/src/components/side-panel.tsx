/** Shows the details of a table row beside the table, or on the whole screen on a phone. */
import { Drawer, Stack } from '@mantine/core';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { useCloseOnEscape } from './dialog.tsx';

interface SidePanelProps {
  /** Omit if the panel is only rendered while it is open. */
  readonly opened?: boolean;
  readonly title: string;
  readonly children: ReactNode;
  onClose(): void;
}

export function SidePanel({ opened = true, title, children, onClose }: SidePanelProps) {
  const { t } = useTranslation();
  useCloseOnEscape(opened, onClose);
  return (
    <Drawer
      opened={opened}
      onClose={onClose}
      closeOnEscape={false}
      title={title}
      position="right"
      size={720}
      overlayProps={{ backgroundOpacity: 0.2 }}
      closeButtonProps={{ 'aria-label': t('close') }}
    >
      <Stack gap="md">{children}</Stack>
    </Drawer>
  );
}
