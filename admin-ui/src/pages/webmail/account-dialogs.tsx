/** Dialogs for one webmail account. */
import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { Dialog } from '../../components/dialog.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { formatDateTime } from '../../components/format.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { RevealedSecret } from '../../components/revealed-secret.tsx';
import { Caption, LongText, RowTitle } from '../../components/text.tsx';
import { WEBMAIL_KEY } from './use-webmail.ts';

interface PasswordDialogProps {
  readonly action: 'reset' | 'reopen';
  /** Null while the dialog is closed. */
  readonly address: string | null;
  onClose(): void;
}

/** Resets an account's password or reopens a closed account. Asks for a reason and shows the new password once. */
export function PasswordDialog({ action, address, onClose }: PasswordDialogProps) {
  const { t } = useTranslation();
  const [shown, setShown] = useState<{ address: string; password: string } | null>(null);
  const createPassword = async (reason: string): Promise<void> => {
    if (address === null) return;
    const call = action === 'reset' ? api.webmail.resetPassword : api.webmail.reopen;
    const { password } = await call.mutate({ address, reason });
    setShown({ address, password });
  };
  return (
    <>
      <ReasonDialog
        opened={address !== null}
        title={t(`webmail.action.${action}`)}
        explanation={t(`webmail.explain.${action}`, { address })}
        onClose={onClose}
        onConfirm={createPassword}
        invalidates={[WEBMAIL_KEY]}
      />
      <Dialog
        opened={shown !== null}
        onClose={() => setShown(null)}
        title={t('webmail.passwordOf', { address: shown?.address })}
      >
        <Stack>
          <Notice tone="calm">{t('webmail.shownText')}</Notice>
          <RevealedSecret password={shown?.password ?? ''} />
        </Stack>
      </Dialog>
    </>
  );
}

const CHANGES = {
  close: { call: api.webmail.close, done: 'webmail.closed' },
  secondStep: { call: api.webmail.removeSecondStep, done: 'webmail.secondStepRemoved' },
} as const;

interface ChangeDialogProps {
  readonly action: keyof typeof CHANGES;
  /** Null while the dialog is closed. */
  readonly address: string | null;
  onClose(): void;
}

/** Closes an account or removes its two-factor authentication, asking for a reason. */
export function ChangeDialog({ action, address, onClose }: ChangeDialogProps) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      opened={address !== null}
      title={t(`webmail.action.${action}`)}
      explanation={t(`webmail.explain.${action}`, { address })}
      dangerous
      onClose={onClose}
      onConfirm={async (reason) => address && CHANGES[action].call.mutate({ address, reason })}
      success={t(CHANGES[action].done, { address })}
      invalidates={[WEBMAIL_KEY]}
    />
  );
}

/** The dialog is closed while `address` is null. */
export function HistoryDialog({ address, onClose }: { address: string | null; onClose(): void }) {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: [...WEBMAIL_KEY, 'history', address],
    queryFn: () => api.webmail.history.query({ address: address ?? '' }),
    enabled: address !== null,
  });
  return (
    <Dialog opened={address !== null} onClose={onClose} title={t('webmail.historyOf', { address })}>
      <QueryResult query={query}>
        {(events) => (
          <div>
            {events.map(({ version, atMs, kind, actor, reason }) => (
              <div key={version} className="sg-row">
                <RowTitle>{t(`event.${kind}`, kind)}</RowTitle>
                <Caption long>
                  {formatDateTime(atMs)} · {actor.replace(/^(?:operator|partner|node)\//, '')}
                </Caption>
                {reason !== '' && <LongText>{reason}</LongText>}
              </div>
            ))}
          </div>
        )}
      </QueryResult>
    </Dialog>
  );
}
