/** What can be done with a certificate or key: export, decide about trust, renew, revoke. */
import { Button } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CertificateDetail } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { type Decision, DecisionDialog } from '../decision-dialog.tsx';
import { PrivateFileDialog } from '../private-file-dialog.tsx';
import { ExportMenu } from './export-menu.tsx';

export function CertificateActions({ certificate }: { certificate: CertificateDetail }) {
  const { t } = useTranslation();
  const can = useCan();
  const [decision, setDecision] = useState<Decision | null>(null);
  const [exporting, setExporting] = useState(false);
  const { trust, kind, technology, revoked } = certificate;
  // The company key has no address: nobody encrypts to it.
  const isOwnOpenPgp = kind === 'own' && technology === 'openpgp' && certificate.addresses.length > 0;
  const decides = can('certificates.setTrust') && !revoked;
  return (
    <>
      <ExportMenu
        certificate={certificate}
        onPrivate={() => setExporting(true)}
        onRevocation={() => setDecision('saveRevocation')}
      />
      {decides && trust !== 'trusted' && (
        <Button onClick={() => setDecision('trusted')}>{t('decision.trusted.action')}</Button>
      )}
      {decides && trust !== 'distrusted' && kind !== 'own' && (
        <SecondaryButton onClick={() => setDecision('distrusted')}>
          {t('decision.distrusted.action')}
        </SecondaryButton>
      )}
      {can('certificates.renewKey') && !revoked && isOwnOpenPgp && (
        <SecondaryButton onClick={() => setDecision('renew')}>{t('decision.renew.action')}</SecondaryButton>
      )}
      {can('certificates.revoke') && !revoked && kind !== 'authority' && (
        <SecondaryButton onClick={() => setDecision('revoke')}>{t('decision.revoke.action')}</SecondaryButton>
      )}
      <PrivateFileDialog
        opened={exporting}
        title={t('decision.exportPrivate.title')}
        explanation={t('decision.exportPrivate.text', { name: certificate.addresses[0] ?? certificate.name })}
        about={certificate.id}
        onClose={() => setExporting(false)}
        onSave={(password, reason) =>
          api.certificates.exportPrivate.mutate({ id: certificate.id, password, reason })
        }
      />
      <DecisionDialog certificate={certificate} decision={decision} onClose={() => setDecision(null)} />
    </>
  );
}
