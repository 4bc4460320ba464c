/** The test gateway's CA certificates, as PEM: the root, which external users are given, and the issuing CAs. */

import type { CertificateRow } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import type { Gateway } from './run-gateway.ts';

export async function exportOwnCas({
  admin,
}: Pick<Gateway, 'admin'>): Promise<{ root: Buffer; below: Buffer }> {
  const { rows } = await admin.query<Page<CertificateRow>>('certificates.list', { kind: 'authority' });
  const exportCas = async (isRoot: boolean): Promise<Buffer> => {
    const selected = rows.filter(({ name, issuer }) => (name === issuer) === isRoot);
    const files = await Promise.all(
      selected.map(({ id }) => admin.query<{ base64: string }>('certificates.export', { id, format: 'pem' })),
    );
    return Buffer.concat(files.map(({ base64 }) => Buffer.from(base64, 'base64')));
  };
  return { root: await exportCas(true), below: await exportCas(false) };
}
