/** Trust on first use: the setting of each external domain, and the keys that were accepted. */

import { canonicalDomain } from '#domain/formats/address/address.ts';
import { EVERY_DOMAIN } from '#domain/pki/partners/first-use.ts';
import { keyAssignmentDecider, keyAssignmentStream } from '#domain/pki/partners/key-assignments.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import { matchesSearch, paginate } from '#node/admin/server/api/list-rows.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { findRowById } from './certificate-list.ts';
import type { RowDeps } from './certificate-rows.ts';
import type { CertificateRow } from './certificates-types.ts';

export interface FirstUseSetting {
  /** An external domain, or `*` for all domains that are not listed. */
  readonly domain: string;
  readonly enabled: boolean;
}

export interface FirstUseKey {
  readonly address: string;
  readonly sinceMs: number;
  readonly key: CertificateRow;
}

/** The default for all domains comes first, and is always present. */
export function listFirstUseSettings({ models: { keyAssignments } }: ServiceDeps): FirstUseSetting[] {
  const domains = [...keyAssignments.all()].flatMap(({ target: domain, firstUse: enabled = null }) =>
    enabled === null || domain === EVERY_DOMAIN ? [] : [{ domain, enabled }],
  );
  const defaultSetting = { domain: EVERY_DOMAIN, enabled: keyAssignments.trustsFirstUse(EVERY_DOMAIN) };
  return [defaultSetting, ...domains.sort((a, b) => a.domain.localeCompare(b.domain))];
}

export async function setFirstUse(
  deps: ServiceDeps,
  { domain, enabled }: { domain: string; enabled: boolean | null },
  actor: Actor,
): Promise<void> {
  const target = domain === EVERY_DOMAIN ? domain : canonicalDomain(domain.replace(/^@/, ''));
  if (target === null) throw new AdminRefusal('malformed', 'input.invalidDomain', { value: domain });
  if (enabled && deps.models.users.findDomain(`@${target}`) !== null)
    throw new AdminRefusal('not-allowed', 'certificates.ownDomain', { domain: target });
  // The default for all domains is off, so turning it off is the same as making no choice.
  const choice = target === EVERY_DOMAIN && !enabled ? null : enabled;
  const command = { type: 'ChooseFirstUse', target, enabled: choice } as const;
  await perform(deps, keyAssignmentDecider, keyAssignmentStream(target), command, actor);
}

/** Newest first. */
export async function listFirstUseKeys(
  deps: ServiceDeps,
  request: PageRequest,
  rowDeps: RowDeps,
): Promise<Page<FirstUseKey>> {
  const pinnedKeys: { address: string; sinceMs: number; id: string }[] = [];
  for (const { address, pinned } of deps.models.partners.all())
    if (address !== null && pinned && matchesSearch(request.search, address))
      pinnedKeys.push({ address, sinceMs: pinned.since, id: pinned.key });
  const page = paginate(
    pinnedKeys.sort((a, b) => b.sinceMs - a.sinceMs),
    request,
  );
  const keyRows = await Promise.all(
    page.rows.map(async ({ id, ...row }) => {
      const key = await findRowById(deps, id, rowDeps);
      return key ? [{ ...row, key }] : [];
    }),
  );
  return { rows: keyRows.flat(), total: page.total };
}
