/**
 * Issues, records and renews the certificates that our own processes request in a folder (node/pki/tls/certificate-folder.ts).
 *
 * A compromised process could keep requesting, so each folder gets at most ISSUED_PER_DAY_MAX certificates a day.
 */

import { createPublicKey, X509Certificate as NodeCertificate } from 'node:crypto';
import { rmSync } from 'node:fs';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { certificatePath, parsePemCertificates, publicKeyPath } from '#node/pki/tls/certificate-folder.ts';
import { EXAMPLE_HOSTNAME } from '#node/platform/config/setting-defaults.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CaPorts } from './ca-ports.ts';

const ISSUED_PER_DAY_MAX = 5;
const POLL_MS = 1_000; // A new gateway offers STARTTLS within a second of its CA being created.

/** The certificates that one folder gets. */
export interface CertificateSpec {
  readonly folder: string;
  readonly renewBeforeMs: number;
  /** Whether the existing certificates for the requested key still have the right contents. */
  matches(certificates: readonly X509Certificate[]): boolean;
  /** Issues for this key (SubjectPublicKeyInfo, DER). Returns null if there is no CA yet. */
  issue(publicKey: Uint8Array): Promise<IssuedCertificates | null>;
}

interface IssuedCertificate {
  readonly certificate: X509Certificate;
  readonly authorityId: string;
}

export interface IssuedCertificates {
  readonly certificates: readonly IssuedCertificate[];
  /** Issuer certificates to append to the file. */
  readonly chain: readonly X509Certificate[];
}

export interface IssuerDeps {
  readonly ports: CaPorts;
  readonly models: ReadModels;
  /** `node/<id>` in the log. */
  readonly node: string;
  readonly log: Log;
  readonly nowMs: () => number;
  /** Whether the event log accepts changes. Assumed if absent. */
  readonly isWritable?: () => Promise<boolean>;
}

/** Returns a function that stops the issuer. */
export function startCertificateIssuer(deps: IssuerDeps, specs: readonly CertificateSpec[]): () => void {
  const { log, nowMs } = deps;
  const issueTimesByFolder = new Map<string, number[]>();

  async function poll(): Promise<void> {
    for (const spec of specs) {
      const { folder } = spec;
      const publicKeyPem = readIfExists(publicKeyPath(folder));
      if (!publicKeyPem) continue;
      const state = checkCertificateState(deps, spec, publicKeyPem);
      if (state === 'valid') continue;
      // A key that is replaced now would get no certificate, and its server could not restart.
      if ((await deps.isWritable?.()) === false) return;
      if (state === 'expiring') {
        rmSync(publicKeyPath(folder), { force: true }); // The process then generates a new key and requests a certificate for it.
        continue;
      }
      const recentIssues = (issueTimesByFolder.get(folder) ?? []).filter((at) => at > nowMs() - DAY_MS);
      if (recentIssues.length >= ISSUED_PER_DAY_MAX) continue;
      if (await issueCertificate(deps, spec, publicKeyPem))
        issueTimesByFolder.set(folder, [...recentIssues, nowMs()]);
    }
  }

  return startJobs(log, [{ name: 'process-certificates', intervalMs: POLL_MS, run: poll, detached: true }])
    .stop;
}

/** `none` means that this key has no certificate with the right contents. */
function checkCertificateState(
  { models, nowMs }: IssuerDeps,
  { folder, matches, renewBeforeMs }: CertificateSpec,
  publicKeyPem: Buffer,
): 'valid' | 'expiring' | 'none' {
  const pem = readIfExists(certificatePath(folder));
  const spki = pemToSpki(publicKeyPem);
  const matching = (pem ? parsePemCertificates(pem) : [])
    .map((der) => readCertificate(der))
    .filter((certificate) => spki.equals(certificate.spki));
  if (matching.length === 0 || !matches(matching)) return 'none';
  const isExpiring = ({ sha256, notAfterMs }: X509Certificate): boolean =>
    notAfterMs < nowMs() + renewBeforeMs || models.certificates.get(sha256)?.status === 'revoked';
  return matching.some(isExpiring) ? 'expiring' : 'valid';
}

const pemToSpki = (pem: Buffer): Buffer => createPublicKey(pem).export({ type: 'spki', format: 'der' });

/** Returns false if there is no CA yet. */
async function issueCertificate(
  deps: IssuerDeps,
  { folder, issue }: CertificateSpec,
  publicKeyPem: Buffer,
): Promise<boolean> {
  const issued = await issue(pemToSpki(publicKeyPem));
  if (!issued) return false; // The first start has not finished.
  // Record first, so that no certificate is in use without being in the log.
  for (const certificate of issued.certificates) await recordCertificate(deps, certificate);
  const bundle = [...issued.certificates.map(({ certificate }) => certificate), ...issued.chain];
  const pem = bundle.map(({ der }) => new NodeCertificate(der).toString()).join('');
  const replacedPem = readIfExists(certificatePath(folder));
  replaceFile(certificatePath(folder), pem, WORLD_READABLE_MODE);
  const sampleCertificate = replacedPem && findSampleCertificate(replacedPem);
  if (sampleCertificate && !findSampleCertificate(Buffer.from(pem)))
    await eraseSampleCertificate(deps, sampleCertificate);
  return true;
}

function recordCertificate(
  { ports, node, nowMs }: IssuerDeps,
  { certificate, authorityId }: IssuedCertificate,
) {
  const { sha256 } = certificate;
  const facts = toCertificateDetails(certificate, null);
  const atMs = nowMs();
  const command = { type: 'RecordIssuedCertificate', authorityId, ...facts, at: atMs } as const;
  const meta = { requestId: sha256, actor: `node/${node}`, reason: 'gateway server certificate', atMs };
  return execute(ports.ledger, certificateDecider, certificateStream(sha256), command, meta);
}

/** The file's first certificate (DER), if it is for the example host name. */
function findSampleCertificate(pem: Buffer): Uint8Array | null {
  const [der] = parsePemCertificates(pem);
  return der && new NodeCertificate(der).checkHost(EXAMPLE_HOSTNAME) !== undefined ? der : null;
}

/** It may have been issued moments before the setup changed the host name, too late to be removed with the sample data. */
async function eraseSampleCertificate({ ports, node, nowMs }: IssuerDeps, der: Uint8Array): Promise<void> {
  const { sha256 } = readCertificate(der);
  const meta = {
    requestId: `erase|${sha256}`,
    actor: `node/${node}`,
    reason: 'the host name was set',
    atMs: nowMs(),
  };
  const command = { type: 'EraseCertificate', at: meta.atMs } as const;
  await execute(ports.ledger, certificateDecider, certificateStream(sha256), command, meta);
}
