/** Publishes our users' certificates to the company directory, where Outlook and other mail clients find them. */
import {
  DIRECTORY_CERTIFICATES_STREAM,
  directoryCertificatesDecider,
} from '#domain/users/directory-certificates.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { type CertificatesPreview, type CertificatesRequest, sample } from './directory-types.ts';
import { CERTIFICATE_ATTRIBUTES, type CertificatesPlan, planCertificates } from './plan-certificates.ts';
import { directoryRefusal, searchServer, toDirectoryServer } from './read-server.ts';

type Deps = ServiceDeps & { readonly fetch: Pick<FetchPort, 'searchDirectory' | 'modifyDirectory'> };

const ENTRIES_PER_BATCH = 200; // Each batch is recorded, even if the server fails afterwards.

export async function previewCertificates(
  deps: Deps,
  request: CertificatesRequest,
  atMs: number,
): Promise<CertificatesPreview> {
  return toPublishingPreview(await loadPlan(deps, request, atMs), []);
}

export async function writeCertificates(
  deps: Deps,
  request: CertificatesRequest,
  actor: Actor,
): Promise<CertificatesPreview> {
  return writeCertificatesPlan(deps, request, await loadPlan(deps, request, actor.atMs), actor);
}

export async function writeCertificatesPlan(
  deps: Deps,
  request: Parameters<typeof toDirectoryServer>[0],
  plan: CertificatesPlan,
  actor: Actor,
): Promise<CertificatesPreview> {
  const refused: string[] = [];
  for (let offset = 0; offset < plan.entries.length; offset += ENTRIES_PER_BATCH) {
    const batch = plan.entries.slice(offset, offset + ENTRIES_PER_BATCH);
    const result = await deps.fetch.modifyDirectory({
      ...toDirectoryServer(request),
      changes: batch.map(({ change }) => change),
    });
    if (result.kind !== 'ok') throw directoryRefusal(result);
    const rejected = new Map(result.refused.map(({ dn, detail }) => [dn, detail]));
    for (const { name, change } of batch)
      if (rejected.has(change.dn)) refused.push(`${name}: ${rejected.get(change.dn)}`);
    const entries = batch
      .filter(({ change }) => !rejected.has(change.dn))
      .map(({ name, added, removed }) => ({ name, added, removed }));
    const command = { type: 'RecordWrittenCertificates', server: request.server, entries } as const;
    const meta = metaForStep(actor, offset);
    await perform(deps, directoryCertificatesDecider, DIRECTORY_CERTIFICATES_STREAM, command, meta);
  }
  return toPublishingPreview(plan, refused);
}

async function loadPlan(deps: Deps, request: CertificatesRequest, atMs: number): Promise<CertificatesPlan> {
  const searchRequest = { ...request, what: 'people', columns: [], follow: [] } as const;
  const result = await searchServer(deps.fetch, searchRequest, CERTIFICATE_ATTRIBUTES);
  if (result.kind !== 'ok') throw directoryRefusal(result);
  return planCertificates(deps.models, result.entries, { alsoSmime: request.alsoSmime, atMs });
}

export function toPublishingPreview(
  { entries, absent, hidden }: CertificatesPlan,
  refused: readonly string[],
): CertificatesPreview {
  return {
    added: sample(entries.filter(({ added }) => added.length > 0).map(({ name }) => name)),
    removed: sample(entries.filter(({ removed }) => removed.length > 0).map(({ name }) => name)),
    absent: sample(absent),
    hidden: sample(hidden),
    refused: sample(refused),
  };
}
