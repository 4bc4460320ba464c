/**
 * Enrols a user and provisions their keys and certificates in one batch of events.
 *
 * The batch expects the user's stream at the version that was read, so the loser of a race (a message on another
 * gateway, an operator) uses the winner's keys. The loser's keys are never recorded and are discarded.
 */

import type { NewEvent } from '#consensus/event-log.ts';
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream, type Instant } from '#domain/kernel/decider.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import {
  externalRequestDecider,
  externalRequestStream,
  lastIssuedCertificate,
} from '#domain/pki/certificates/external-request.ts';
import { isImported, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { domainSignerAddress, parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import {
  type CertifiedKey,
  listSmimeKeys,
  type SmimeKeys,
  type User,
  type UserCommand,
  type UserEvent,
  type UserRefusal,
  userDecider,
  userStream,
} from '#domain/users/user.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { issueMailCertificate } from '#node/formats/crypto/x509/issue-certificate.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import {
  type CommandMeta,
  loadState,
  metaForStep,
  toNewEvent,
  tryAppend,
} from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { type EffectiveProfile, resolveProfile } from './effective-profile.ts';
import { collectEvents, generateKey } from './generate-key.ts';
import { areKeysUsable, hasPostQuantumKeys, isCompromised } from './key-status.ts';
import { createCaSigner, issuerUrls, type OwnCa } from './own-ca.ts';

export interface EnrolRequest {
  /** Canonical. It is converted to lower case. */
  readonly address: string;
  /** The display name, or empty if unknown. */
  readonly name: string;
  /** Triggered by a message, not by an operator. Refused with `withdrawn` if an operator removed the user. */
  readonly isOnDemand?: boolean;
  /** Replaces certificates issued before a given time, even if they are valid. */
  readonly reissue?: ReissueOptions;
}

export interface ReissueOptions {
  readonly before: Instant;
  /** Certify the existing keys, for when only the old certificates were at fault. */
  readonly keepKeys: boolean;
  /** The user's certificate from an external CA is new, and stays in use. */
  readonly keepExternalCertificate?: boolean;
  /** These keys are replaced, whatever `before` and `keepKeys` say. */
  readonly replacedKeyIds?: readonly string[];
}

export type EnrolResult =
  | { readonly kind: 'done'; readonly smime: SmimeKeys }
  | { readonly kind: 'refused'; readonly refusal: UserRefusal | 'not-our-domain' };

export async function enrolUser(
  ports: CaPorts,
  settings: CaSettings,
  ca: OwnCa,
  { address: rawAddress, name, isOnDemand = false, reissue: reissueOptions }: EnrolRequest,
  meta: CommandMeta,
): Promise<EnrolResult> {
  const address = addressKey(rawAddress);
  const domain = await loadState(ports.ledger, mailDomainDecider, mailDomainStream(getDomain(address)));
  if (domain.status !== 'active') return { kind: 'refused', refusal: 'not-our-domain' };
  const { language } = domain.settings;
  const profile = await resolveProfile(ports, settings, domain.domain, domain.settings);
  const enrol: UserCommand = { type: 'EnrolPerson', address, name, language, isOnDemand, at: meta.atMs };
  const replacedKeyIds = reissueOptions?.replacedKeyIds ?? [];
  let created: CertifiedUser | null = null;
  for (let attempt = 0; ; attempt++) {
    const { user, version } = await readUser(ports, address);
    const smime = user.status === 'enrolled' ? user.smime : null;
    const isReplaced =
      smime !== null && listSmimeKeys(smime).some(({ keyId }) => replacedKeyIds.includes(keyId));
    const isUsable =
      smime !== null && !isReplaced && (await areKeysUsable(ports, smime, meta.atMs, reissueOptions?.before));
    const validKeys = isUsable ? smime : null;
    if (validKeys && (await hasPostQuantumKeys(ports, validKeys, profile.postQuantum.length, meta.atMs))) {
      return { kind: 'done', smime: validKeys };
    }
    const enrolled = userDecider.decide(enrol, user);
    if (enrolled.kind === 'refused') return enrolled;
    // The same request may recur at the next renewal, and its events then need different ids.
    const batchMeta = metaForStep(meta, version);
    const keysToRecertify =
      reissueOptions?.keepKeys && smime && !(await isCompromised(ports, smime)) ? smime : null;
    const { ocspUrl } = settings;
    const toCertify = { ca, profile, ocspUrl, address, keysToRecertify, replacedKeyIds, validKeys };
    created ??= await certifyUser(ports, toCertify, batchMeta);
    const newEvents = await buildEnrolmentEvents(
      ports,
      created,
      user,
      enrolled.events,
      address,
      batchMeta,
      reissueOptions,
    );
    if (!(await tryAppend(ports.ledger, newEvents, { stream: userStream(address), version }, attempt))) {
      if (validKeys) created = null; // The keys that these were meant to supplement may have changed.
      continue;
    }
    // Read again: the same request on another gateway may have recorded its own keys under the same ids.
    const updated = (await readUser(ports, address)).user;
    if (updated.status === 'enrolled' && updated.smime) return { kind: 'done', smime: updated.smime };
  }
}

async function readUser(ports: CaPorts, address: string): Promise<{ user: User; version: number }> {
  const stored = await ports.ledger.readStream(userStream(address));
  return { user: foldStream(userDecider, stored), version: stored.length };
}

async function buildEnrolmentEvents(
  ports: CaPorts,
  created: CertifiedUser,
  user: User,
  enrolled: readonly UserEvent[],
  address: string,
  meta: CommandMeta,
  reissue: ReissueOptions | undefined,
): Promise<NewEvent[]> {
  const assigned: UserEvent = { type: 'PersonEquippedWithSmime', smime: created.smime, at: meta.atMs };
  const events = [...enrolled, assigned];
  const newEvents = events.map((event, i) => toNewEvent(userDecider, userStream(address), event, meta, i));
  newEvents.push(...created.buildEvents(newEvents.length));
  const oldSmime = user.status === 'enrolled' && user.smime;
  const request = await loadState(ports.ledger, externalRequestDecider, externalRequestStream(address));
  // The new keys only supplement a certificate from an external CA, unless they are meant to replace it.
  const keptCertificate = reissue && !reissue.keepExternalCertificate ? null : lastIssuedCertificate(request);
  const replaced = oldSmime
    ? listSmimeKeys(oldSmime).filter(({ certificate }) => certificate !== keptCertificate)
    : [];
  const oldKeys = new Set(replaced.map(({ keyId }) => keyId));
  for (const { keyId } of listSmimeKeys(created.smime)) oldKeys.delete(keyId);
  for (const keyId of oldKeys) newEvents.push(...(await retireKey(ports, keyId, meta, newEvents.length)));
  return newEvents;
}

/**
 * Retires a replaced key, which is kept to decrypt old mail. An imported key is not retired: it serves as long as its
 * certificate does.
 */
async function retireKey(
  ports: CaPorts,
  keyId: string,
  meta: CommandMeta,
  index: number,
): Promise<NewEvent[]> {
  const key = await loadState(ports.ledger, keyRecordDecider, keyStream(keyId));
  if (key.status !== 'absent' && isImported(key.facts)) return [];
  const decision = keyRecordDecider.decide({ type: 'RetireKey', at: meta.atMs }, key);
  if (decision.kind === 'refused') return []; // Revoked already.
  return decision.events.map((event, i) =>
    toNewEvent(keyRecordDecider, keyStream(keyId), event, meta, index + i),
  );
}

// A user's new keys and certificates, per the mail domain's profile, with the events that record them.

export interface CertifiedUser {
  readonly smime: SmimeKeys;
  /** The events, numbered from the given index. */
  buildEvents(firstIndex: number): NewEvent[];
}

export interface UserCertificationRequest {
  readonly ca: OwnCa;
  readonly profile: EffectiveProfile;
  readonly ocspUrl: string | undefined;
  /** Canonical. */
  readonly address: string;
  /** The keys to certify again, or null to generate new ones. */
  readonly keysToRecertify: SmimeKeys | null;
  /** The IDs of those `keysToRecertify` that must be replaced instead. */
  readonly replacedKeyIds: readonly string[];
  /** Valid keys to keep. Only the post-quantum keys are added. */
  readonly validKeys: SmimeKeys | null;
}

interface KeyRequest {
  readonly usage: 'sign' | 'encrypt' | 'both';
  /** An existing key. If absent, a new one is generated. */
  readonly keyId?: string | undefined;
  readonly algorithm: KeyAlgorithm;
}

async function certifyUser(
  ports: CaPorts,
  user: UserCertificationRequest,
  meta: CommandMeta,
): Promise<CertifiedUser> {
  const { validKeys, profile } = user;
  const certifyAll = (requests: readonly KeyRequest[]) =>
    Promise.all(requests.map((item) => certify(ports, user, item, meta)));
  const classical = await certifyAll(validKeys ? [] : classicalKeyRequests(user));
  const postQuantumKeys = await certifyAll(
    profile.postQuantum.map((algorithm) => ({
      usage: algorithm.type.startsWith('ml-kem') ? 'encrypt' : 'sign',
      algorithm,
    })),
  );
  const { postQuantum: _, ...smime } = validKeys ?? toSmimeKeys(classical);
  return {
    smime: {
      ...smime,
      ...(postQuantumKeys.length > 0 && { postQuantum: postQuantumKeys.map(({ certified }) => certified) }),
    },
    buildEvents: (firstIndex) => collectEvents([...classical, ...postQuantumKeys], firstIndex),
  };
}

function classicalKeyRequests({
  keysToRecertify,
  replacedKeyIds,
  profile,
  address,
}: UserCertificationRequest): KeyRequest[] {
  const unlessReplaced = (keyId: string | undefined): string | undefined =>
    keyId && replacedKeyIds.includes(keyId) ? undefined : keyId;
  const signingKeyId = unlessReplaced(keysToRecertify?.signature.keyId);
  const decryptionKeyId = unlessReplaced(keysToRecertify?.encryption.keyId);
  const { algorithm, certificates } = profile;
  // Partners must install domain certificates by hand, so a domain gets only one.
  const prefersSeparateKeys = certificates === 'two' && parseDomainKeysAddress(address) === null;
  const hasSeparateKeys =
    (signingKeyId ?? decryptionKeyId) ? signingKeyId !== decryptionKeyId : prefersSeparateKeys;
  const signature = { algorithm, keyId: signingKeyId };
  if (!hasSeparateKeys) return [{ usage: 'both', ...signature }];
  return [
    { usage: 'sign', ...signature },
    { usage: 'encrypt', algorithm, keyId: decryptionKeyId },
  ];
}

function toSmimeKeys(created: readonly IssuedKey[]): SmimeKeys {
  const signature = created[0]!;
  const encryption = created.at(-1)!;
  return {
    signature: signature.certified,
    encryption: encryption.certified,
    notAfter: Math.min(signature.notAfterMs, encryption.notAfterMs),
  };
}

interface IssuedKey {
  readonly certified: CertifiedKey;
  readonly notAfterMs: number;
  buildEvents(firstIndex: number): NewEvent[];
}

async function certify(
  ports: CaPorts,
  { ca, profile, ocspUrl, address }: UserCertificationRequest,
  { usage, keyId, algorithm }: KeyRequest,
  meta: CommandMeta,
): Promise<IssuedKey> {
  const key = keyId
    ? await loadRecordedKey(ports, keyId)
    : await generateKey(ports, algorithm, { kind: 'person', address }, usage, meta);
  const domain = parseDomainKeysAddress(address);
  const certificate = await issueMailCertificate(
    {
      issuer: ca.certificate,
      address,
      aliases: domain === null ? [] : [domainSignerAddress(domain)],
      publicKey: key.publicKey,
      usage,
      organization: profile.organization ?? undefined,
      validityDays: profile.validityDays,
      atMs: meta.atMs,
      ...issuerUrls(ca),
      ocspUrl,
    },
    createCaSigner(ports, ca),
  );
  const { authorityId } = ca.facts;
  const facts = toCertificateDetails(certificate, key.keyId);
  const issued = { type: 'CertificateIssued', authorityId, ...facts, at: meta.atMs } as const;
  const stream = certificateStream(certificate.sha256);
  return {
    certified: { keyId: key.keyId, certificate: certificate.sha256 },
    notAfterMs: certificate.notAfterMs,
    buildEvents(firstIndex) {
      const created = 'buildEvent' in key ? [key.buildEvent(firstIndex)] : [];
      return [...created, toNewEvent(certificateDecider, stream, issued, meta, firstIndex + created.length)];
    },
  };
}

async function loadRecordedKey(
  { ledger }: CaPorts,
  keyId: string,
): Promise<{ keyId: string; publicKey: Uint8Array }> {
  const key = await loadState(ledger, keyRecordDecider, keyStream(keyId));
  if (key.status === 'absent') throw new Error(`no key ${keyId} in the log`);
  return { keyId, publicKey: fromBase64Url(key.facts.publicKey) };
}
