/** What waits for an operator's word, beside what is in use meanwhile. */
import { matches, type PortParts, page } from '#node/admin/server/api/service-deps.ts';
import { undecidedKeys } from '#projections/pending-keys.ts';
import { certificateRow, partnerKeyRow, type RowParts } from './certificate-rows.ts';
import type { CertificateRow, CertificatesPort, Conflict } from './certificates-types.ts';

export async function listConflicts(
  parts: PortParts,
  request: Parameters<CertificatesPort['conflicts']>[0],
  rows: RowParts,
): ReturnType<CertificatesPort['conflicts']> {
  const all = undecidedKeys(parts.models, rows.nowMs).filter(({ address }) =>
    matches(request.search, address),
  );
  const shown = page(all.reverse(), request); // The newest first.
  const conflicts = await Promise.all(
    shown.rows.map(async ({ address, id, inUse }): Promise<Conflict[]> => {
      const came = await rowOf(parts, id, rows);
      return came ? [{ address, came, inUse: inUse === null ? null : await rowOf(parts, inUse, rows) }] : [];
    }),
  );
  return { rows: conflicts.flat(), total: shown.total };
}

async function rowOf({ models }: PortParts, id: string, rows: RowParts): Promise<CertificateRow | null> {
  const fingerprint = id.slice(id.indexOf('/') + 1);
  const certificate = models.certificates.get(fingerprint);
  if (certificate) return certificateRow(certificate, rows);
  const key = models.partnerKeys.get(fingerprint);
  return key ? partnerKeyRow(key, rows) : null;
}
