/** Certificates of our people in the directory of the company, where Outlook and other mail programs find them. */
import {
  DIRECTORY_CERTIFICATES_STREAM,
  directoryCertificatesDecider,
} from '#domain/users/directory-certificates.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { type PortParts, perform } from '#node/admin/server/api/service-deps.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { CertificatesPreview, CertificatesRequest, Some } from './directory-types.ts';
import { CERTIFICATE_ATTRIBUTES, type CertificatesPlan, planCertificates } from './plan-certificates.ts';
import { noAnswer, searchServer, serverOf } from './read-server.ts';

type Parts = PortParts & { readonly fetch: Pick<FetchPort, 'searchDirectory' | 'changeDirectory'> };

const FIRST = 20; // Enough to see what it is about.
const ENTRIES_AT_ONCE = 200; // What was written is recorded, even if the server goes away then.

export async function previewCertificates(
  parts: Parts,
  request: CertificatesRequest,
  atMs: number,
): Promise<CertificatesPreview> {
  return publishingPreview(await planned(parts, request, atMs), []);
}

export async function writeCertificates(
  parts: Parts,
  request: CertificatesRequest,
  by: Actor,
): Promise<CertificatesPreview> {
  return writePlanned(parts, request, await planned(parts, request, by.atMs), by);
}

export async function writePlanned(
  parts: Parts,
  request: Parameters<typeof serverOf>[0],
  plan: CertificatesPlan,
  by: Actor,
): Promise<CertificatesPreview> {
  const refused: string[] = [];
  for (let at = 0; at < plan.entries.length; at += ENTRIES_AT_ONCE) {
    const some = plan.entries.slice(at, at + ENTRIES_AT_ONCE);
    const end = await parts.fetch.changeDirectory({
      ...serverOf(request),
      changes: some.map(({ change }) => change),
    });
    if (end.kind !== 'ok') throw noAnswer(end);
    const not = new Map(end.refused.map(({ dn, detail }) => [dn, detail]));
    for (const { name, change } of some)
      if (not.has(change.dn)) refused.push(`${name}: ${not.get(change.dn)}`);
    const entries = some
      .filter(({ change }) => !not.has(change.dn))
      .map(({ name, added, removed }) => ({ name, added, removed }));
    const command = {
      type: 'RecordWrittenCertificates',
      server: request.server,
      entries,
      at: by.atMs,
    } as const;
    const own = { ...by, requestId: `${by.requestId}|${at}` };
    await perform(parts, directoryCertificatesDecider, DIRECTORY_CERTIFICATES_STREAM, command, own);
  }
  return publishingPreview(plan, refused);
}

async function planned(parts: Parts, request: CertificatesRequest, atMs: number): Promise<CertificatesPlan> {
  const wanted = { ...request, what: 'people', columns: [], follow: [] } as const;
  const end = await searchServer(parts.fetch, wanted, CERTIFICATE_ATTRIBUTES);
  if (end.kind !== 'ok') throw noAnswer(end);
  return planCertificates(parts.models, end.entries, request.alsoSmime, atMs);
}

const some = <T>(all: readonly T[]): Some<T> => ({ count: all.length, first: all.slice(0, FIRST) });

export function publishingPreview(
  { entries, absent, hidden }: CertificatesPlan,
  refused: readonly string[],
): CertificatesPreview {
  return {
    added: some(entries.filter(({ added }) => added.length > 0).map(({ name }) => name)),
    removed: some(entries.filter(({ removed }) => removed.length > 0).map(({ name }) => name)),
    absent: some(absent),
    hidden: some(hidden),
    refused: some(refused),
  };
}
