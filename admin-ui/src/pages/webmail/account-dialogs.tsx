/** The dialogs that act on a webmail account, and the one that shows its history. */

import { Checkbox, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { AUDIT_QUERIES, WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { Dialog } from '#ui/components/dialog.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { toast } from '#ui/components/toast.tsx';

interface PasswordDialogProps {
  readonly action: 'reset' | 'reopen';
  /** Null while the dialog is closed. */
  readonly address: string | null;
  onClose(): void;
}

/** Resets an account's password or reopens a closed account. Asks for a reason and shows the new password once. */
export function PasswordDialog({ action, address, onClose }: PasswordDialogProps) {
  const { t } = useTranslation();
  const [newPassword, setNewPassword] = useState<{ address: string; password: string } | null>(null);
  const [toSender, setToSender] = useState(false);
  const createPassword = async (reason: string): Promise<void> => {
    if (address === null) return;
    if (action === 'reset' && toSender) {
      const { sender } = await api.webmail.resetForSender.mutate({ address, reason });
      toast(t('webmail.toSender.done', { sender }));
      return;
    }
    const procedure = action === 'reset' ? api.webmail.resetPassword : api.webmail.reopen;
    const { password } = await procedure.mutate({ address, reason });
    setNewPassword({ address, password });
  };
  return (
    <>
      <ReasonDialog
        opened={address !== null}
        title={t(`webmail.action.${action}`)}
        explanation={t(
          toSender && action === 'reset' ? 'webmail.toSender.text' : `webmail.explain.${action}`,
          { address },
        )}
        onClose={onClose}
        onConfirm={createPassword}
        invalidates={[...WEBMAIL_QUERIES, ...AUDIT_QUERIES]}
      >
        {action === 'reset' && (
          <Checkbox
            label={t('webmail.toSender.label')}
            checked={toSender}
            onChange={({ currentTarget }) => setToSender(currentTarget.checked)}
          />
        )}
      </ReasonDialog>
      <Dialog
        opened={newPassword !== null}
        onClose={() => setNewPassword(null)}
        title={t('webmail.passwordOf', { address: newPassword?.address })}
      >
        <Stack>
          <Notice tone="calm">{t('webmail.shownText')}</Notice>
          <RevealedSecret secret={newPassword?.password ?? ''} />
        </Stack>
      </Dialog>
    </>
  );
}

const CHANGES = {
  close: { procedure: api.webmail.close, successKey: 'webmail.closed' },
  secondStep: { procedure: api.webmail.removeSecondStep, successKey: 'webmail.secondStepRemoved' },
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
      onConfirm={async (reason) => address && CHANGES[action].procedure.mutate({ address, reason })}
      success={t(CHANGES[action].successKey, { address })}
      invalidates={[...WEBMAIL_QUERIES, ...AUDIT_QUERIES]}
    />
  );
}

/** The dialog is closed while `address` is null. */
export function HistoryDialog({ address, onClose }: { address: string | null; onClose(): void }) {
  const { t } = useTranslation();
  const query = useQuery(
    trpc.webmail.history.queryOptions({ address: address ?? '' }, { enabled: address !== null }),
  );
  return (
    <Dialog opened={address !== null} onClose={onClose} size="lg" title={t('webmail.historyOf', { address })}>
      <QueryResult query={query}>
        {(events) => (
          <DataTable
            bare
            name={t('webmail.action.history')}
            rows={events}
            columns={[
              { label: t('list.time'), value: (row) => row.atMs, isTime: true },
              { label: t('log.column.event'), value: (row) => t(`event.${row.kind}`, row.kind) },
              { label: t('list.who'), value: (row) => row.actor.replace(/^(?:operator|partner|node)\//, '') },
              { label: t('reason.label'), value: (row) => row.reason },
            ]}
            rowKey={(row) => `${row.suffix}/${row.version}/${row.kind}`}
          />
        )}
      </QueryResult>
    </Dialog>
  );
}
