/** Orders one certificate from an external CA as a test, and shows the outcome. */

import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { IssuerOutcome } from '#ui/api/types.ts';
import { TextField } from '#ui/components/fields.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate, formatDateTime } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';

interface TestOrderDialogProps {
  readonly opened: boolean;
  onClose(): void;
  onOutcome(outcome: IssuerOutcome): void;
}

export function TestOrderDialog({ opened, onClose, onOutcome }: TestOrderDialogProps) {
  const { t } = useTranslation();
  const [address, setAddress] = useState('');
  const close = (): void => {
    setAddress('');
    onClose();
  };
  return (
    <ReasonDialog
      needsReason={false}
      opened={opened}
      {...dialogTexts(t, 'issuers.try')}
      blocked={opened && address.trim() === ''}
      onClose={close}
      onConfirm={async (reason) => {
        onOutcome(await api.issuers.request.mutate({ address: address.trim(), reason }));
      }}
      invalidates={[trpc.issuers]}
    >
      <TextField
        type="email"
        label={t('issuers.try.address')}
        value={address}
        onChange={setAddress}
        required
      />
    </ReasonDialog>
  );
}

export function TestOrderOutcome({ outcome }: { readonly outcome: IssuerOutcome }) {
  const { t } = useTranslation();
  if (outcome.kind === 'issued') {
    const day = formatDate(outcome.notAfterMs);
    return <Notice tone="good">{t('issuers.outcome.issued', { day })}</Notice>;
  }
  if (outcome.why !== '') {
    return <Notice tone="bad">{t(`issuers.outcome.${outcome.kind}`, { why: outcome.why })}</Notice>;
  }
  // `askAtMs` is the time at which the gateway next polls the CA.
  const at = outcome.kind === 'waits' ? formatDateTime(outcome.askAtMs) : '';
  return <Notice tone="calm">{t('issuers.outcome.later', { at })}</Notice>;
}
