/** A short word at the edge of the page when something was done, or turned out otherwise. */
import { Affix, Notification, Stack } from '@mantine/core';
import { IconAlertTriangle, IconCheck } from '@tabler/icons-react';
import { createContext, type ReactNode, useCallback, useContext, useState } from 'react';
import { useTranslation } from 'react-i18next';

const SHOWN_MS = 5_000;

/** A warning stays until it is closed. */
type Toast = (text: string, tone?: 'warn') => void;

const ToastContext = createContext<Toast>(() => {});

export const useToast = (): Toast => useContext(ToastContext);

export function ToastProvider({ children }: { children: ReactNode }) {
  const { t } = useTranslation();
  const [toasts, setToasts] = useState<readonly { id: number; text: string; isWarning: boolean }[]>([]);
  const remove = useCallback((id: number) => setToasts((all) => all.filter((toast) => toast.id !== id)), []);
  const show = useCallback<Toast>(
    (text, tone) => {
      const id = Date.now() + Math.random();
      setToasts((all) => [...all, { id, text, isWarning: tone === 'warn' }]);
      if (tone !== 'warn') setTimeout(() => remove(id), SHOWN_MS);
    },
    [remove],
  );
  return (
    <ToastContext value={show}>
      {children}
      <Affix position={{ bottom: 20, right: 20 }} zIndex={400}>
        <Stack gap="xs" aria-live="polite" maw="calc(100vw - 40px)">
          {toasts.map(({ id, text, isWarning }) => (
            <Notification
              key={id}
              color={isWarning ? 'orange' : 'seal'}
              icon={isWarning ? <IconAlertTriangle size={18} /> : <IconCheck size={18} />}
              onClose={() => remove(id)}
              closeButtonProps={{ 'aria-label': t('close') }}
              withBorder
            >
              {text}
            </Notification>
          ))}
        </Stack>
      </Affix>
    </ToastContext>
  );
}
