/** Publishes the gateway's certificates to a directory on each sync, using the same bind user. */
import type { DirectoryCondition, DirectorySettings } from '#domain/users/directories.ts';
import type { CertificatesPreview } from '#node/admin/features/users/directory/directory-types.ts';
import {
  type CertificatesPlan,
  planCertificates,
} from '#node/admin/features/users/directory/plan-certificates.ts';
import {
  toPublishingPreview,
  writeCertificatesPlan,
} from '#node/admin/features/users/directory/write-certificates.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { SyncPreview } from './directories-types.ts';
import {
  buildServerRequest,
  type DirectoryContents,
  type DirectoryReadPorts,
  resolveBindUser,
} from './read-entries.ts';

/** Limits the error text in a directory's condition, which is stored in an event. */
export const CONDITION_CHARS_MAX = 500;

export type PublishingDeps = ServiceDeps &
  DirectoryReadPorts & { readonly fetch: Pick<FetchPort, 'modifyDirectory'> };

export interface PublishingPlan extends CertificatesPlan {
  readonly settings: DirectorySettings;
  /** The server that was read, since another may not have the same entries yet. */
  readonly server: string;
}

/** Returns null if publishing is off. */
export function planPublishing(
  models: ReadModels,
  settings: DirectorySettings,
  { server, users, certificates }: DirectoryContents,
  atMs: number,
): PublishingPlan | null {
  if (settings.publishes === 'no') return null;
  const certificatesByDn = new Map(certificates.map(({ dn, attributes }) => [dn, attributes]));
  const entries = users.map((entry) => {
    const certificateAttributes = certificatesByDn.get(entry.dn);
    return certificateAttributes
      ? { ...entry, attributes: { ...entry.attributes, ...certificateAttributes } }
      : entry;
  });
  const options = { alsoSmime: settings.publishes === 'outlook', atMs };
  return { ...planCertificates(models, entries, options), settings, server };
}

/** Never rejects, because users and seats are already up to date whatever happens here. */
export async function publishCertificates(
  deps: PublishingDeps,
  plan: PublishingPlan,
  actor: Actor,
): Promise<CertificatesPreview> {
  const { settings, server } = plan;
  try {
    const request = buildServerRequest(server, settings, await resolveBindUser(deps, settings));
    return await writeCertificatesPlan(deps, request, plan, metaForStep(actor, 'published'));
  } catch (error) {
    return toPublishingPreview(plan, [(error as Error).message]);
  }
}

/** The condition of a directory after a sync that was not halted. */
export function conditionAfterSync({ published, groups }: SyncPreview): DirectoryCondition {
  const [firstRejection] = published?.refused.first ?? [];
  const problemCount = groups?.problems.count ?? 0;
  return {
    kind: 'well',
    ...(firstRejection !== undefined && { unwritten: firstRejection.slice(0, CONDITION_CHARS_MAX) }),
    ...(problemCount > 0 && { doubts: problemCount }),
  };
}
