/** What waits for an operator's word, beside what is in use meanwhile. */

import type { Page, PageRequest } from '#node/admin/server/api/admin-request.ts';
import { matches, paginate, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { undecidedKeys } from '#projections/pending-keys.ts';
import { certificateRow, partnerKeyRow, type RowDeps } from './certificate-rows.ts';
import type { CertificateRow, Conflict } from './certificates-types.ts';

export async function listConflicts(
  deps: ServiceDeps,
  request: PageRequest,
  rows: RowDeps,
): Promise<Page<Conflict>> {
  const all = undecidedKeys(deps.models, rows.nowMs).filter(({ address }) =>
    matches(request.search, address),
  );
  const shown = paginate(all.reverse(), request); // The newest first.
  const conflicts = await Promise.all(
    shown.rows.map(async ({ address, id, inUse }): Promise<Conflict[]> => {
      const came = await rowOf(deps, id, rows);
      return came ? [{ address, came, inUse: inUse === null ? null : await rowOf(deps, inUse, rows) }] : [];
    }),
  );
  return { rows: conflicts.flat(), total: shown.total };
}

async function rowOf({ models }: ServiceDeps, id: string, rows: RowDeps): Promise<CertificateRow | null> {
  const fingerprint = id.slice(id.indexOf('/') + 1);
  const certificate = models.certificates.get(fingerprint);
  if (certificate) return certificateRow(certificate, rows);
  const key = models.partnerKeys.get(fingerprint);
  return key ? partnerKeyRow(key, rows) : null;
}
