/** The signing keys of a user or a mail domain: existing ones that are valid for long enough, otherwise new ones. */

import { getDomain } from '#domain/formats/address/address.ts';
import type { DomainSigningMode } from '#domain/policy/planning/plan.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import type { CertifiedKey } from '#domain/users/user.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { RENEW_BEFORE_MS } from '#node/pki/ca/key-status.ts';
import { type ClockMonitor, clockUncertainError, timeBounds } from '#node/platform/clock/clock-watch.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type OwnCertificate, type OwnOpenPgpKey, toOwnCertificate, toOwnOpenPgpKey } from './own-keys.ts';

/** Signing keys, provisioned on demand. */
export interface SigningKeys {
  readonly smime: OwnCertificate | null;
  /** For recipients who support ML-DSA and ML-KEM. If absent, they get `smime` too. */
  readonly postQuantum?: OwnCertificate | undefined;
  readonly openpgp: OwnOpenPgpKey | null;
}

/** Provisions a user's signing keys. Resolves once they are in the log and the read models. */
export type ProvisionKeys = (address: string, method: 'smime' | 'openpgp') => Promise<void>;

const NONE: SigningKeys = { smime: null, openpgp: null };

export interface SigningKeysRequest {
  readonly address: string;
  readonly method: 'smime' | 'openpgp';
  readonly signAs?: DomainSigningMode | undefined;
  /** An external sender supplied the address: keys are created only in domains that check their recipients. */
  readonly isExternalSender?: boolean;
}

export interface SigningPorts {
  readonly models: ReadModels;
  readonly provision: ProvisionKeys;
  readonly nowMs: () => number;
  readonly clock?: ClockMonitor;
}

/** The keys of the author or of the author's domain, as the rule specifies. */
export async function resolveSigningKeys(
  ports: SigningPorts,
  { address, method, signAs, isExternalSender = false }: SigningKeysRequest,
): Promise<SigningKeys> {
  const user = ports.models.users.findEnrolled(address);
  const domain = ports.models.users.findDomain(address);
  // Every made-up address would count as a licensed user.
  if (isExternalSender && user === null && domain?.recipientCheck === 'none') return NONE;
  const hasOwn = Boolean(user?.[method === 'smime' ? 'smime' : 'openPgp']);
  // Do not provision keys for a user who can use the domain's.
  const usesOwnKey = signAs === undefined || (signAs === 'domain-if-needed' && hasOwn);
  const keys = usesOwnKey ? await ensureSigningKeys(ports, address, method) : NONE;
  if (signAs === undefined || keys[method]) return keys;
  return ensureSigningKeys(ports, domainKeysAddress(getDomain(address)), method);
}

/** Like `resolveSigningKeys`, but never provisions keys. */
export function findExistingSigningKeys(
  models: ReadModels,
  { address, method, signAs }: SigningKeysRequest,
  atMs: number,
): SigningKeys {
  const findKeys = (owner: string): SigningKeys | null =>
    method === 'smime' ? findSmimeKeys(models, owner, atMs, 0) : findOpenPgpKeys(models, owner, atMs);
  const own = signAs === 'domain' ? null : findKeys(address);
  return own ?? (signAs && findKeys(domainKeysAddress(getDomain(address)))) ?? NONE;
}

/** Returns no keys for an address outside our domains. */
export async function ensureSigningKeys(
  ports: SigningPorts,
  address: string,
  method: 'smime' | 'openpgp',
): Promise<SigningKeys> {
  const { models, provision, nowMs } = ports;
  const findValidKeys = (minRemainingMs: number, atMs = nowMs()): SigningKeys | null =>
    method === 'smime'
      ? findSmimeKeys(models, address, atMs, minRemainingMs)
      : findOpenPgpKeys(models, address, atMs + minRemainingMs);
  const ready = findValidKeys(RENEW_BEFORE_MS);
  if (ready) return ready;
  if (models.users.findDomain(address) === null) return NONE;
  const uncertainty = ports.clock?.uncertainty();
  // Keys that are valid by another gateway's clock are not replaced while ours is unreliable.
  if (
    uncertainty &&
    !findValidKeys(0) &&
    timeBounds(nowMs(), uncertainty).some((atMs) => findValidKeys(0, atMs))
  )
    throw clockUncertainError("the validity of the sender's key");
  try {
    await provision(address, method);
  } catch (error) {
    // The keys are due for renewal but still valid, so do not delay the message. The hourly renewal reports the
    // problem.
    const stillValid = findValidKeys(0);
    if (stillValid) return stillValid;
    throw error;
  }
  return findValidKeys(RENEW_BEFORE_MS) ?? NONE;
}

function findSmimeKeys(
  models: ReadModels,
  address: string,
  atMs: number,
  renewBeforeMs: number,
): SigningKeys | null {
  if (!models.users.findEnrolled(address)) return null;
  const current = selectCurrentSmimeKeys(models, address, atMs, renewBeforeMs);
  if (!current) return null;
  const { encryption, signature, postQuantum = [] } = current;
  const smime = toSigningCertificate(models, signature, encryption);
  const [decryption, signing] = (['encrypt', 'sign'] as const).map((usage) =>
    postQuantum.find((item) => models.certificates.get(item.certificate)?.facts.usages.includes(usage)),
  );
  const postQuantumCertificate =
    postQuantum.length > 0 && toSigningCertificate(models, signing ?? signature, decryption ?? encryption);
  return (
    smime && { smime, ...(postQuantumCertificate && { postQuantum: postQuantumCertificate }), openpgp: null }
  );
}

/** The signing certificate, with the certificate for encrypting replies. */
function toSigningCertificate(
  models: ReadModels,
  signing: CertifiedKey,
  decryption: CertifiedKey,
): OwnCertificate | null {
  const certificate = models.certificates.get(signing.certificate);
  if (!certificate) return null;
  const separate =
    decryption.certificate === signing.certificate ? null : models.certificates.get(decryption.certificate);
  const own = toOwnCertificate(models, certificate, signing.keyId);
  if (!separate) return own;
  const forReplies = toOwnCertificate(models, separate, decryption.keyId);
  // The two certificates may come from different CAs.
  const otherIssuers = forReplies.chain.filter(
    (der) => !own.chain.some((known) => Buffer.compare(known, der) === 0),
  );
  return { ...own, chain: [...own.chain, ...otherIssuers], encryptionCertificate: forReplies.certificate };
}

/** A user's OpenPGP key if it is valid at that time. Never provisions one. */
export function findExistingOpenPgpKey(models: ReadModels, address: string, atMs: number): Uint8Array | null {
  return findOpenPgpKeys(models, address, atMs)?.openpgp?.publicKey ?? null;
}

/** The existing public keys of those addresses that belong to the author's organisation. */
export function findColleagueKeys(
  models: ReadModels,
  author: string,
  addresses: readonly string[],
  atMs: number,
): Map<string, Uint8Array> {
  const organisation = models.users.findOrganisation(author);
  const keys = new Map<string, Uint8Array>();
  for (const address of addresses) {
    const isColleague = organisation !== null && models.users.findOrganisation(address) === organisation;
    const key = isColleague ? findExistingOpenPgpKey(models, address, atMs) : null;
    if (key) keys.set(address, key);
  }
  return keys;
}

function findOpenPgpKeys(models: ReadModels, address: string, untilMs: number): SigningKeys | null {
  const current = models.users.findEnrolled(address)?.openPgp;
  const key = current ? models.ownKeys.get(current.keyId) : null;
  if (key?.status !== 'active' || (current?.notAfter ?? Infinity) < untilMs) return null;
  return { smime: null, openpgp: toOwnOpenPgpKey(key) };
}
