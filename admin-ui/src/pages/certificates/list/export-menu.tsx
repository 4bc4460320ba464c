/** The formats a certificate or key can be saved in. */
import { Button, Menu } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CertificateDetail } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ErrorNotice } from '../../../components/notice.tsx';
import { saveFile } from '../../../components/save-file.ts';
import { useAction } from '../../../components/use-action.ts';

type Format = CertificateDetail['exports'][number];
type PrivateFormat = 'p12' | 'openpgp-secret';
type PublicFormat = Exclude<Format, PrivateFormat | 'openpgp-revocation'>;
const isPrivate = (format: Format): format is PrivateFormat =>
  format === 'p12' || format === 'openpgp-secret';
const isPublic = (format: Format): format is PublicFormat =>
  !isPrivate(format) && format !== 'openpgp-revocation';

export function ExportMenu({
  certificate,
  onPrivate,
  onRevocation,
}: {
  certificate: CertificateDetail;
  onPrivate(): void;
  onRevocation(): void;
}) {
  const { t } = useTranslation();
  const can = useCan();
  const { id } = certificate;
  const saving = useAction(async (format: PublicFormat) =>
    saveFile(await api.certificates.export.query({ id, format })),
  );
  const formats = certificate.exports.filter(isPublic);
  const secret = can('certificates.exportPrivate') && certificate.exports.find(isPrivate);
  const revokes = can('certificates.exportRevocation') && certificate.exports.includes('openpgp-revocation');
  return (
    <>
      <ErrorNotice error={saving.error} />
      <Menu position="bottom-end">
        <Menu.Target>
          <Button
            variant="default"
            leftSection={<IconDownload size={16} aria-hidden />}
            loading={saving.isPending}
          >
            {t('export.action')}
          </Button>
        </Menu.Target>
        <Menu.Dropdown>
          {formats.map((format) => (
            <Menu.Item key={format} onClick={() => saving.mutate(format)}>
              {t(`export.${format}`)}
            </Menu.Item>
          ))}
          {revokes && <Menu.Item onClick={onRevocation}>{t('export.openpgp-revocation')}</Menu.Item>}
          {secret && <Menu.Item onClick={onPrivate}>{t(`export.${secret}`)}</Menu.Item>}
        </Menu.Dropdown>
      </Menu>
    </>
  );
}
