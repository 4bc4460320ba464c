/** Brief notifications in the corner of the page that report the outcome of an action. */

import { Affix, Notification, Stack } from '@mantine/core';
import { IconAlertTriangle, IconCheck } from '@tabler/icons-react';
import i18next from 'i18next';
import { useEffect, useSyncExternalStore } from 'react';
import { useTranslation } from 'react-i18next';
import { onUnconfirmedChange } from '#ui/api/client.ts';
import { errorText } from '#ui/api/error-text.ts';

const AUTO_DISMISS_MS = 5_000;

let toasts: readonly { id: number; text: string; isWarning: boolean }[] = [];
let lastId = 0;
const listeners = new Set<() => void>();

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

function setToasts(next: typeof toasts): void {
  toasts = next;
  for (const listener of listeners) listener();
}

const dismiss = (id: number): void => setToasts(toasts.filter((item) => item.id !== id));

/** A success message disappears by itself; a warning stays until the user closes it, and is not repeated meanwhile. */
export function toast(text: string, tone?: 'warn'): void {
  if (tone === 'warn' && toasts.some((item) => item.isWarning && item.text === text)) return;
  const id = ++lastId;
  setToasts([...toasts, { id, text, isWarning: tone === 'warn' }]);
  if (tone !== 'warn') setTimeout(() => dismiss(id), AUTO_DISMISS_MS);
}

/** Reports the failure of a control that has no room for an error notice. */
export const toastError = (error: unknown): void => toast(errorText(error, i18next.t), 'warn');

function warnOfUnconfirmedChange(gateways: readonly string[], stopsMessages: boolean): void {
  const params = { names: gateways.join(', '), count: gateways.length };
  const warning = i18next.t('otherGateways.unconfirmed', params);
  toast(stopsMessages ? `${warning} ${i18next.t('otherGateways.mayDeliver', params)}` : warning, 'warn');
}

export function Toasts() {
  const { t } = useTranslation();
  useEffect(() => onUnconfirmedChange(warnOfUnconfirmedChange), []);
  const visibleToasts = useSyncExternalStore(subscribe, () => toasts);
  return (
    <Affix position={{ bottom: 20, right: 20 }} zIndex={400}>
      <Stack gap="xs" aria-live="polite" maw="calc(100vw - 40px)">
        {visibleToasts.map(({ id, text, isWarning }) => (
          <Notification
            key={id}
            color={isWarning ? 'orange' : 'seal'}
            icon={isWarning ? <IconAlertTriangle size={18} /> : <IconCheck size={18} />}
            onClose={() => dismiss(id)}
            closeButtonProps={{ 'aria-label': t('close') }}
            withBorder
          >
            {text}
          </Notification>
        ))}
      </Stack>
    </Affix>
  );
}
