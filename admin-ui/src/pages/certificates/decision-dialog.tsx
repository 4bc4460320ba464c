/** Asks for the reason to trust, distrust, renew or revoke a certificate or key, or to export its revocation certificate. */
import { Checkbox } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import type { CertificateRow } from '#ui/api/types.ts';
import { saveFile } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { LongText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { formatFingerprint } from './certificate-text.ts';
import { reportMessagesOnHold } from './report-holds.ts';

export type Decision = 'trusted' | 'distrusted' | 'revoke' | 'renew' | 'saveRevocation';
type RevocationReason = Parameters<typeof api.certificates.revoke.mutate>[0]['why'];

const REVOCATION_REASONS = INPUTS.certificates.revoke.why;

interface DecisionDialogProps {
  readonly certificate: CertificateRow;
  /** Null while the dialog is closed. */
  readonly decision: Decision | null;
  onClose(): void;
}

export function DecisionDialog({ certificate, decision, onClose }: DecisionDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ revocationReason: 'unspecified' as RevocationReason, publicly: false });
  const { revocationReason, publicly } = form.values;
  const { id } = certificate;
  const name = certificate.addresses[0] ?? certificate.name;
  const perform = async (reason: string): Promise<void> => {
    if (decision === null) return;
    switch (decision) {
      case 'revoke':
        reportMessagesOnHold(
          await api.certificates.revoke.mutate({ id, why: revocationReason, reason }),
          name,
        );
        break;
      case 'renew':
        await api.certificates.renewKey.mutate({ id, reason });
        break;
      case 'saveRevocation':
        saveFile(await api.certificates.exportRevocation.mutate({ id, reason }));
        break;
      case 'trusted':
      case 'distrusted':
        reportMessagesOnHold(
          await api.certificates.setTrust.mutate({ id, trust: decision, publicly, reason }),
          name,
        );
    }
    toast(t(`decision.${decision}.done`));
  };
  const dialogDecision = decision ?? 'trusted';
  const textSuffix = dialogDecision === 'revoke' && certificate.kind === 'partner' ? 'OfPartner' : '';
  return (
    <ReasonDialog
      needsReason={decision !== 'renew'}
      opened={decision !== null}
      title={t(`decision.${dialogDecision}.title`)}
      explanation={t(`decision.${dialogDecision}.text${textSuffix}`, { name })}
      action={t(`decision.${dialogDecision}.action`)}
      dangerous={dialogDecision === 'revoke' || dialogDecision === 'distrusted'}
      onClose={onClose}
      onConfirm={perform}
      invalidates={CERTIFICATE_QUERIES}
    >
      {dialogDecision === 'trusted' && (
        <LongText>
          {t('certificate.fingerprint')} <code>{formatFingerprint(certificate.fingerprint)}</code>
        </LongText>
      )}
      {dialogDecision === 'trusted' && certificate.technology === 'openpgp' && (
        <Checkbox
          label={t('decision.trusted.publicly')}
          description={t('decision.trusted.publiclyHint')}
          {...form.checkbox('publicly')}
        />
      )}
      {dialogDecision === 'revoke' && (
        <SelectField
          label={t(`revocation.label${textSuffix}`)}
          {...form.field('revocationReason')}
          data={REVOCATION_REASONS.map((value) => ({ value, label: t(`revocation.${value}`) }))}
        />
      )}
    </ReasonDialog>
  );
}
