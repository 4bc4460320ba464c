/** The sources of the public root lists: the snapshot that ships with the program, a file and a download. */

import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { PublicRoot, RootList, RootPurpose } from '#domain/pki/certificates/public-roots.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { decodeFileText } from '#node/admin/server/api/read-table.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { readCcadbReport } from './ccadb-report.ts';
import { isCertdata, type ListEntry, malformedAt, readCertdata } from './certdata.ts';

export const LIST_BYTES_MAX = 8 * 1024 * 1024; // certdata.txt has 1.4 MB.
const ROOTS_CHARS_MAX = 800_000; // An update is one event. Mozilla's lists take about 200,000.

/** Reads certdata.txt or a CCADB report. Throws AdminRefusal, also for an empty list. */
export function readRoots(bytes: Uint8Array, purpose: RootPurpose = 'smime'): PublicRoot[] {
  const text = decodeFileText(bytes);
  return parseRoots(isCertdata(text) ? readCertdata(text, purpose) : readCcadbReport(text, purpose), purpose);
}

export function parseRoots(entries: readonly ListEntry[], purpose: RootPurpose): PublicRoot[] {
  const roots = new Map<string, PublicRoot>();
  for (const { line, der, distrustAfter } of entries) {
    const certificate = tryParse(() => readCertificate(der));
    if (certificate instanceof X509Error) throw malformedAt(line, certificate.message);
    const { sha256, publicKeySha256, extensions, notBeforeMs: notBefore, notAfterMs: notAfter } = certificate;
    const isVersion1Root = certificate.isSelfIssued && !extensions.basicConstraints && !extensions.keyUsage;
    if (!isCa(certificate) && !isVersion1Root) throw malformedAt(line, refusalText('roots.notCa'));
    if (roots.has(sha256) && roots.get(sha256)?.distrustAfter !== distrustAfter)
      throw malformedAt(line, refusalText('roots.listedTwice'));
    const identity = { sha256, subject: formatDn(certificate.subject), publicKeySha256 };
    roots.set(sha256, { ...identity, der: toBase64Url(der), notBefore, notAfter, distrustAfter });
  }
  const uniqueRoots = [...roots.values()];
  if (uniqueRoots.length === 0)
    throw new AdminRefusal('malformed', purpose === 'tls' ? 'roots.noTlsRoot' : 'roots.noEmailRoot');
  if (JSON.stringify(uniqueRoots).length > ROOTS_CHARS_MAX)
    throw new AdminRefusal('malformed', 'roots.tooMany');
  return uniqueRoots;
}

/** Regenerate them with deploy/public-roots.ts. */
const SNAPSHOTS = {
  smime: () => import('./snapshot.json', { with: { type: 'json' } }),
  tls: () => import('./tls-snapshot.json', { with: { type: 'json' } }),
};

/** The date of the shipped list, and the fingerprints of roots that Mozilla has removed. Parses no certificate. */
export async function loadShippedSummary(
  purpose: RootPurpose,
): Promise<{ asOf: number; removed: readonly string[] }> {
  const { default: snapshot } = await SNAPSHOTS[purpose]();
  return { asOf: Date.parse(snapshot.date), removed: Object.keys(snapshot.removed) };
}

export async function loadShippedList(purpose: RootPurpose = 'smime'): Promise<RootList> {
  const { default: snapshot } = await SNAPSHOTS[purpose]();
  const asOf = Date.parse(snapshot.date);
  const entries = snapshot.roots.map(({ der, distrustAfter }: SnapshotRoot, index) => ({
    line: index + 1,
    der: Buffer.from(der, 'base64'),
    distrustAfter: distrustAfter === null ? null : Date.parse(distrustAfter),
  }));
  return {
    origin: { kind: 'snapshot', name: `NSS ${snapshot.version}`, asOf },
    roots: parseRoots(entries, purpose),
  };
}

interface SnapshotRoot {
  readonly der: string;
  readonly distrustAfter: string | null;
}

/** Rejects with AdminRefusal. */
export async function downloadList(
  fetch: Pick<FetchPort, 'get'>,
  url: string,
  purpose: RootPurpose,
  nowMs: number,
): Promise<RootList> {
  // The list is not signed, so TLS is its only protection.
  const limits = { timeoutMs: MINUTE_MS, bytesMax: LIST_BYTES_MAX };
  const result = await fetch.get({ url, redirects: 'no-downgrade', ...limits });
  if (result.kind !== 'ok')
    throw new AdminRefusal('not-allowed', 'roots.downloadFailed', { detail: result.detail });
  return { origin: { kind: 'download', name: url, asOf: nowMs }, roots: readRoots(result.bytes, purpose) };
}
