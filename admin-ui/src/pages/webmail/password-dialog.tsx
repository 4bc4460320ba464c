/** A new password for a partner, whose account may be closed: after a reason, shown once. */
import { Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { Dialog } from '../../components/dialog.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { RevealedSecret } from '../../components/shown-password.tsx';
import { WEBMAIL_KEY } from './use-webmail.ts';

interface PasswordDialogProps {
  readonly action: 'reset' | 'reopen';
  /** Null: not asked for. */
  readonly address: string | null;
  onClose(): void;
}

export function PasswordDialog({ action, address, onClose }: PasswordDialogProps) {
  const { t } = useTranslation();
  const [shown, setShown] = useState<{ address: string; password: string } | null>(null);
  const make = async (reason: string): Promise<void> => {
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
        onConfirm={make}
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
