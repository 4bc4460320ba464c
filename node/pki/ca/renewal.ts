/**
 * Automatic renewal: users' certificates and OpenPGP keys (also of users who send nothing, because partners encrypt to them)
 * and the issuing CAs.
 */

import { randomUUID } from 'node:crypto';
import { getDomain } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { CaPurpose } from '#domain/pki/certificates/certificate-authority.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { type CommandMeta, errorCode, isLogUnavailable, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CaPorts } from './ca-ports.ts';
import type { CertificateAuthority } from './certificate-authority.ts';
import { isIssuerRevoked, selectCurrentSmimeKeys } from './certified-keys.ts';
import type { CompanyKeyPorts } from './company-key.ts';
import { countPostQuantum } from './effective-profile.ts';
import { RENEW_BEFORE_MS } from './key-status.ts';
import { renewOpenPgpKey, VALIDITY_MS } from './openpgp-keys.ts';
import { findIssuingCa, readCa } from './own-ca.ts';

/** OpenPGP keys are renewed once a year, which leaves partners another year to replace their copy. */
const OPENPGP_RENEW_BEFORE_MS = VALIDITY_MS / 2;
/** Per run. Each takes some tens of milliseconds; keys that were all created in one week are renewed within days. */
const OPENPGP_KEYS_MAX = 300;

/** Call about hourly, on one gateway. Returns the number of keys renewed. One failure does not block the others. */
export async function renewOpenPgpKeys(
  models: Pick<ReadModels, 'users' | 'ownKeys'>,
  ports: CompanyKeyPorts,
  meta: CommandMeta,
  onFailure: (address: string, reason: string) => void,
): Promise<number> {
  let renewed = 0;
  for (const { address, openPgp } of [...models.users.listEnrolledUsers()]) {
    if (renewed >= OPENPGP_KEYS_MAX) break;
    if (openPgp === null || (openPgp.notAfter ?? Infinity) > meta.atMs + OPENPGP_RENEW_BEFORE_MS) continue;
    const key = models.ownKeys.get(openPgp.keyId);
    if (key?.status !== 'active' || isImported(key.facts) || !models.users.findDomain(address)) continue;
    try {
      if (await renewOpenPgpKey(ports, [openPgp.keyId], metaForStep(meta, address))) renewed += 1;
    } catch (error) {
      if (isLogUnavailable(error)) throw error; // This affects every key.
      onFailure(address, (error as Error).message);
    }
  }
  return renewed;
}

/** Per hourly run, so 10,000 certificates that expire on the same day are renewed within a day. */
const USERS_MAX = 500;
/** Longer than a user certificate's validity, so that none is cut short by its CA's expiry. */
const CA_RENEW_BEFORE_MS = 855 * DAY_MS;

/**
 * Returns the number of users who got new certificates. One failure does not block the others. Also adds post-quantum
 * keys for users whose profile requires them.
 */
export async function renewUserCertificates(
  ports: Pick<CaPorts, 'ledger'>,
  ca: Pick<CertificateAuthority, 'enrol'>,
  models: ReadModels,
  meta: CommandMeta,
  onFailure: (address: string, reason: string) => void,
): Promise<number> {
  const at = meta.atMs;
  let renewed = 0;
  const postQuantumCountByDomain = new Map<string, number>();
  for (const { domain } of models.users.domains()) {
    postQuantumCountByDomain.set(domain, await countPostQuantum(ports, domain));
  }
  for (const { address, name, smime } of [...models.users.listEnrolledUsers()]) {
    if (renewed >= USERS_MAX) break;
    const requiredCount = postQuantumCountByDomain.get(getDomain(address)) ?? 0;
    if (!smime) continue;
    const signingCertificate = models.certificates.get(smime.signature.certificate);
    const isDue =
      smime.notAfter < at + RENEW_BEFORE_MS ||
      (signingCertificate && isIssuerRevoked(models, signingCertificate));
    if (!isDue && requiredCount === 0) continue;
    const current = selectCurrentSmimeKeys(models, address, at, RENEW_BEFORE_MS);
    if (current && (current.postQuantum?.length ?? 0) >= requiredCount) continue; // An imported certificate also counts.
    const request = { address, name, isOnDemand: true };
    const reason = await ca.enrol(request, { ...meta, requestId: randomUUID() }).then(
      (result) => (result.kind === 'done' ? null : result.refusal),
      (error: Error) => error.message,
    );
    if (reason === null) renewed += 1;
    else onFailure(address, reason);
  }
  return renewed;
}

/** Creates the next intermediate CA in good time. If the root is offline or external, an alert is raised instead. */
export async function renewIntermediateCas(
  ports: CaPorts,
  ca: Pick<CertificateAuthority, 'createIssuingCa'>,
  meta: CommandMeta,
): Promise<readonly CaPurpose[]> {
  const root = await readCa(ports);
  if (!root || root.state.isKeyOffline) return [];
  const renewed: CaPurpose[] = [];
  for (const purpose of ['people', 'servers'] as const) {
    const issuer = await findIssuingCa(ports, purpose);
    if (!issuer?.facts.purpose || issuer.certificate.issuer.key !== root.certificate.subject.key) continue;
    const { notAfter } = issuer.facts;
    // A root that expires no later cannot issue a longer-lived CA.
    if (notAfter >= meta.atMs + CA_RENEW_BEFORE_MS || notAfter >= root.facts.notAfter) continue;
    try {
      await ca.createIssuingCa(purpose, { ...meta, requestId: randomUUID() });
      renewed.push(purpose);
    } catch (error) {
      if (errorCode(error) !== 'version-conflict') throw error; // Another gateway was first.
    }
  }
  return renewed;
}
