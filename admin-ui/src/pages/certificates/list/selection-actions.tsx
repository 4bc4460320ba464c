/** The actions on several selected certificates and keys: export, trust and distrust. */

import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import type { CertificateRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, RowButton } from '#ui/components/buttons.tsx';
import { saveBlob } from '#ui/components/files.ts';
import { toastError } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { BulkTrustButton } from '../trust-button.tsx';
import { useCanChangeCertificate } from '../use-can-change-certificate.ts';

interface SelectionProps {
  readonly rows: readonly CertificateRow[];
  getName(row: CertificateRow): string;
  onDone(): void;
}

const EXPORT_FILES = [
  { technology: 'smime', format: 'pem', fileName: 'certificates.pem' },
  { technology: 'openpgp', format: 'openpgp-armored', fileName: 'openpgp-keys.asc' },
] as const;

/** Saves the public parts, in one file for each technology. Nothing is saved unless all of them could be fetched. */
async function exportRows(rows: readonly CertificateRow[]): Promise<void> {
  const files = await Promise.all(
    EXPORT_FILES.map(async ({ technology, format, fileName }) => {
      const ids = rows.filter((row) => row.technology === technology).map(({ id }) => id);
      return {
        fileName,
        parts: await Promise.all(ids.map((id) => api.certificates.export.query({ id, format }))),
      };
    }),
  );
  for (const { fileName, parts } of files)
    if (parts.length > 0) saveBlob(fileName, new Blob(parts.map(({ base64 }) => atob(base64))));
}

function canChangeTrustTo(trust: CertificateRow['trust'], row: CertificateRow): boolean {
  if (row.revoked || row.trust === trust) return false;
  return trust !== 'distrusted' || row.kind !== 'own';
}

export function SelectionActions({ rows, getName, onDone }: SelectionProps) {
  const { t } = useTranslation();
  const can = useCan();
  const mayChange = useCanChangeCertificate();
  const download = useAction(() => exportRows(rows).catch(toastError));
  const changeableItems = (trust: CertificateRow['trust']) =>
    rows
      .filter((row) => mayChange(row.kind))
      .filter((row) => canChangeTrustTo(trust, row))
      .map((row) => ({ id: row.id, name: getName(row) }));
  return (
    <>
      {can('certificates.export') && <RowButton {...actionProps(download)}>{t('export.action')}</RowButton>}
      {can('certificates.setTrust') &&
        (['trusted', 'distrusted'] as const).map((trust) => (
          <BulkTrustButton
            key={trust}
            items={changeableItems(trust)}
            trust={trust}
            procedure={api.certificates.setTrust}
            onDone={onDone}
          />
        ))}
    </>
  );
}
