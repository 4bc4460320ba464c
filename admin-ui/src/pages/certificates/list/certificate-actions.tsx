/** The actions on a certificate or key: export, trust, distrust, renew and revoke. */

import { Button, Menu } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import type { CertificateDetail } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { saveFile } from '#ui/components/files.ts';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { type Decision, DecisionDialog } from '../decision-dialog.tsx';
import { PrivateKeyExportDialog } from '../private-key-export-dialog.tsx';
import { useCanChangeCertificate } from '../use-can-change-certificate.ts';

export function CertificateActions({ certificate }: { certificate: CertificateDetail }) {
  const { t } = useTranslation();
  const can = useCan();
  const [decision, setDecision] = useState<Decision | null>(null);
  const [exporting, setExporting] = useState(false);
  const { trust, kind, technology, revoked } = certificate;
  // The company key has no address, because nobody encrypts to it.
  const isOwnOpenPgp = kind === 'own' && technology === 'openpgp' && certificate.addresses.length > 0;
  const isChangeable = useCanChangeCertificate()(kind) && !revoked;
  const canDecide = can('certificates.setTrust') && isChangeable;
  return (
    <>
      <ExportMenu
        certificate={certificate}
        onExportPrivate={() => setExporting(true)}
        onExportRevocation={() => setDecision('saveRevocation')}
      />
      {canDecide && trust !== 'trusted' && (
        <Button onClick={() => setDecision('trusted')}>{t('decision.trusted.action')}</Button>
      )}
      {canDecide && trust !== 'distrusted' && kind !== 'own' && (
        <SecondaryButton onClick={() => setDecision('distrusted')}>
          {t('decision.distrusted.action')}
        </SecondaryButton>
      )}
      {can('certificates.renewKey') && !revoked && isOwnOpenPgp && (
        <SecondaryButton onClick={() => setDecision('renew')}>{t('decision.renew.action')}</SecondaryButton>
      )}
      {can('certificates.revoke') && isChangeable && kind !== 'authority' && (
        <SecondaryButton c="var(--mantine-color-error)" onClick={() => setDecision('revoke')}>
          {t('decision.revoke.action')}
        </SecondaryButton>
      )}
      <PrivateKeyExportDialog
        opened={exporting}
        title={t('decision.exportPrivate.title')}
        explanation={t('decision.exportPrivate.text', { name: certificate.addresses[0] ?? certificate.name })}
        keyIds={certificate.id}
        onClose={() => setExporting(false)}
        onSave={(password, reason) =>
          api.certificates.exportPrivate.mutate({ id: certificate.id, password, reason })
        }
      />
      <DecisionDialog certificate={certificate} decision={decision} onClose={() => setDecision(null)} />
    </>
  );
}

type ExportFormat = CertificateDetail['exports'][number];
type PrivateFormat = 'p12' | 'openpgp-secret';
type PublicFormat = Exclude<ExportFormat, PrivateFormat | 'openpgp-revocation'>;
const isPrivate = (format: ExportFormat): format is PrivateFormat =>
  format === 'p12' || format === 'openpgp-secret';
const isPublic = (format: ExportFormat): format is PublicFormat =>
  !isPrivate(format) && format !== 'openpgp-revocation';

interface ExportMenuProps {
  readonly certificate: CertificateDetail;
  onExportPrivate(): void;
  onExportRevocation(): void;
}

function ExportMenu({ certificate, onExportPrivate, onExportRevocation }: ExportMenuProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { id } = certificate;
  const download = useAction(async (format: PublicFormat) =>
    saveFile(await api.certificates.export.query({ id, format })),
  );
  const formats = certificate.exports.filter(isPublic);
  const privateFormat = can('certificates.exportPrivate') && certificate.exports.find(isPrivate);
  const canExportRevocation =
    can('certificates.exportRevocation') && certificate.exports.includes('openpgp-revocation');
  return (
    <>
      <ErrorNotice error={download.error} />
      <Menu position="bottom-end">
        <Menu.Target>
          <Button
            variant="default"
            leftSection={<IconDownload size={16} aria-hidden />}
            loading={download.isPending}
          >
            {t('export.action')}
          </Button>
        </Menu.Target>
        <Menu.Dropdown>
          {formats.map((format) => (
            <Menu.Item key={format} onClick={() => download.mutate(format)}>
              {t(`export.${format}`)}
            </Menu.Item>
          ))}
          {canExportRevocation && (
            <Menu.Item onClick={onExportRevocation}>{t('export.openpgp-revocation')}</Menu.Item>
          )}
          {privateFormat && <Menu.Item onClick={onExportPrivate}>{t(`export.${privateFormat}`)}</Menu.Item>}
        </Menu.Dropdown>
      </Menu>
    </>
  );
}
