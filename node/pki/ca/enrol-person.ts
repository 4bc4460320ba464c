/**
 * Enrols a user and provisions their keys and certificates in one batch of events.
 *
 * The batch expects the user's stream at the version that was read, so the loser of a race (a message on another
 * gateway, an operator) uses the winner's keys. Its own are never recorded and are discarded.
 *
 * A draft is an event that has not been appended to the log yet.
 */

import type { NewEvent } from '#consensus/event-log.ts';
import { addressKey, domainOf } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream, type Instant } from '#domain/kernel/decider.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import {
  certificateOf,
  externalRequestDecider,
  externalRequestStream,
} from '#domain/pki/certificates/external-request.ts';
import { isImported, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { domainOfKeys, domainSignerAddress } from '#domain/users/domain-keys.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import {
  type CertifiedKey,
  keysOf,
  type Person,
  type PersonCommand,
  type PersonEvent,
  type PersonRefusal,
  personDecider,
  personStream,
  type SmimeKeys,
} from '#domain/users/person.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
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
import { type EffectiveProfile, profileFor } from './effective-profile.ts';
import { generateKey, joinDrafts } from './generate-key.ts';
import { areKeysUsable, hasPostQuantum, isCompromised } from './key-status.ts';
import { authoritySigner, issuerUrls, type OwnAuthority } from './own-authority.ts';

export interface EnrolRequest {
  /** Canonical. It is converted to lower case. */
  readonly address: string;
  /** The display name, or empty if unknown. */
  readonly name: string;
  /** Triggered by a message, not by an operator. Refused with `withdrawn` if an operator removed the user. */
  readonly atFirstNeed?: boolean;
  /** Replaces certificates issued before a given time, even if they are valid. */
  readonly reissue?: ReissueOptions;
}

export interface ReissueOptions {
  readonly before: Instant;
  /** Certify the existing keys, for when only the old certificates were at fault. */
  readonly keepKeys: boolean;
  /** The user's certificate from an external CA is new, and stays in use. */
  readonly keepsOrdered?: boolean;
}

export type EnrolResult =
  | { readonly kind: 'done'; readonly smime: SmimeKeys }
  | { readonly kind: 'refused'; readonly refusal: PersonRefusal | 'not-our-domain' };

export async function enrolPerson(
  ports: CaPorts,
  settings: CaSettings,
  authority: OwnAuthority,
  { address: rawAddress, name, atFirstNeed = false, reissue: reissueOptions }: EnrolRequest,
  meta: CommandMeta,
): Promise<EnrolResult> {
  const address = addressKey(rawAddress);
  const domain = await loadState(ports.ledger, mailDomainDecider, mailDomainStream(domainOf(address)));
  if (domain.status !== 'ours') return { kind: 'refused', refusal: 'not-our-domain' };
  const { language } = domain.settings;
  const profile = await profileFor(ports, settings, domain.domain, domain.settings);
  const enrol: PersonCommand = { type: 'EnrolPerson', address, name, language, atFirstNeed, at: meta.atMs };
  let created: CertifiedPerson | null = null;
  for (let attempt = 0; ; attempt++) {
    const { person, version } = await readPerson(ports, address);
    const smime = person.status === 'enrolled' ? person.smime : null;
    const isUsable = smime !== null && (await areKeysUsable(ports, smime, meta.atMs, reissueOptions?.before));
    const validKeys = isUsable ? smime : null;
    if (validKeys && (await hasPostQuantum(ports, validKeys, profile.postQuantum.length, meta.atMs))) {
      return { kind: 'done', smime: validKeys };
    }
    const enrolled = personDecider.decide(enrol, person);
    if (enrolled.kind === 'refused') return enrolled;
    // The same request may recur at the next renewal, and its events then need different ids.
    const batchMeta = metaForStep(meta, version);
    const keys = reissueOptions?.keepKeys && smime && !(await isCompromised(ports, smime)) ? smime : null;
    const { ocspUrl } = settings;
    const toCertify = { authority, profile, ocspUrl, address, keys, validKeys };
    created ??= await certifyPerson(ports, toCertify, batchMeta);
    const drafts = await draftsFor(
      ports,
      created,
      person,
      enrolled.events,
      address,
      batchMeta,
      reissueOptions,
    );
    if (!(await tryAppend(ports.ledger, drafts, { stream: personStream(address), version }, attempt))) {
      if (validKeys) created = null; // The keys that these were meant to supplement may have changed.
      continue;
    }
    // Read again: the same request on another gateway may have recorded its own keys under the same ids.
    const after = (await readPerson(ports, address)).person;
    if (after.status === 'enrolled' && after.smime) return { kind: 'done', smime: after.smime };
  }
}

async function readPerson(ports: CaPorts, address: string): Promise<{ person: Person; version: number }> {
  const stored = await ports.ledger.readStream(personStream(address));
  return { person: foldStream(personDecider, stored), version: stored.length };
}

async function draftsFor(
  ports: CaPorts,
  created: CertifiedPerson,
  person: Person,
  enrolled: readonly PersonEvent[],
  address: string,
  meta: CommandMeta,
  reissue: ReissueOptions | undefined,
): Promise<NewEvent[]> {
  const assigned: PersonEvent = { type: 'PersonEquippedWithSmime', smime: created.smime, at: meta.atMs };
  const events = [...enrolled, assigned];
  const drafts = events.map((event, i) => toNewEvent(personDecider, personStream(address), event, meta, i));
  drafts.push(...created.drafts(drafts.length));
  const old = person.status === 'enrolled' && person.smime;
  const request = await loadState(ports.ledger, externalRequestDecider, externalRequestStream(address));
  // The new keys only supplement a certificate from an external CA, unless they are meant to replace it.
  const kept = reissue && !reissue.keepsOrdered ? null : certificateOf(request);
  const replaced = old ? keysOf(old).filter(({ certificate }) => certificate !== kept) : [];
  const oldKeys = new Set(replaced.map(({ keyId }) => keyId));
  for (const { keyId } of keysOf(created.smime)) oldKeys.delete(keyId);
  for (const keyId of oldKeys) drafts.push(...(await retireKey(ports, keyId, meta, drafts.length)));
  return drafts;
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

export interface CertifiedPerson {
  readonly smime: SmimeKeys;
  /** The events, numbered from the given index. */
  drafts(firstIndex: number): NewEvent[];
}

export interface PersonToCertify {
  readonly authority: OwnAuthority;
  readonly profile: EffectiveProfile;
  readonly ocspUrl: string | undefined;
  /** Canonical. */
  readonly address: string;
  /** The keys to certify again, or null to generate new ones. */
  readonly keys: SmimeKeys | null;
  /** Valid keys to keep. Only the post-quantum keys are added. */
  readonly validKeys: SmimeKeys | null;
}

interface ToCertify {
  readonly usage: 'sign' | 'encrypt' | 'both';
  /** An existing key. If absent, a new one is generated. */
  readonly keyId?: string | undefined;
  readonly algorithm: KeyAlgorithm;
}

async function certifyPerson(
  ports: CaPorts,
  person: PersonToCertify,
  meta: CommandMeta,
): Promise<CertifiedPerson> {
  const { validKeys, profile } = person;
  const make = (requested: readonly ToCertify[]) =>
    Promise.all(requested.map((item) => certify(ports, person, item, meta)));
  const classical = await make(validKeys ? [] : classicalOf(person));
  const postQuantumKeys = await make(
    profile.postQuantum.map((algorithm) => ({
      usage: algorithm.type.startsWith('ml-kem') ? 'encrypt' : 'sign',
      algorithm,
    })),
  );
  const { postQuantum: _, ...smime } = validKeys ?? smimeKeysOf(classical);
  return {
    smime: {
      ...smime,
      ...(postQuantumKeys.length > 0 && { postQuantum: postQuantumKeys.map(({ certified }) => certified) }),
    },
    drafts: (firstIndex) => joinDrafts([...classical, ...postQuantumKeys], firstIndex),
  };
}

function classicalOf({ keys, profile, address }: PersonToCertify): ToCertify[] {
  const { algorithm, certificates } = profile;
  // Partners must install domain certificates by hand, so a domain gets only one.
  const wantsTwo = certificates === 'two' && domainOfKeys(address) === null;
  const hasTwo = keys ? keys.signature.keyId !== keys.encryption.keyId : wantsTwo;
  const signature = { algorithm, keyId: keys?.signature.keyId };
  if (!hasTwo) return [{ usage: 'both', ...signature }];
  return [
    { usage: 'sign', ...signature },
    { usage: 'encrypt', algorithm, keyId: keys?.encryption.keyId },
  ];
}

function smimeKeysOf(created: readonly Certified[]): SmimeKeys {
  const signature = created[0]!;
  const encryption = created.at(-1)!;
  return {
    signature: signature.certified,
    encryption: encryption.certified,
    notAfter: Math.min(signature.notAfterMs, encryption.notAfterMs),
  };
}

interface Certified {
  readonly certified: CertifiedKey;
  readonly notAfterMs: number;
  drafts(firstIndex: number): NewEvent[];
}

async function certify(
  ports: CaPorts,
  { authority, profile, ocspUrl, address }: PersonToCertify,
  { usage, keyId, algorithm }: ToCertify,
  meta: CommandMeta,
): Promise<Certified> {
  const key = keyId
    ? await recordedKey(ports, keyId)
    : await generateKey(ports, algorithm, { kind: 'person', address }, usage, meta);
  const domain = domainOfKeys(address);
  const certificate = await issueMailCertificate(
    {
      issuer: authority.certificate,
      address,
      alsoNamed: domain === null ? [] : [domainSignerAddress(domain)],
      publicKey: key.publicKey,
      usage,
      organization: profile.organization ?? undefined,
      validityDays: profile.validityDays,
      atMs: meta.atMs,
      ...issuerUrls(authority),
      ocspUrl,
    },
    authoritySigner(ports, authority),
  );
  const { authorityId } = authority.facts;
  const facts = factsOfCertificate(certificate, key.keyId);
  const issued = { type: 'CertificateIssued', authorityId, ...facts, at: meta.atMs } as const;
  const stream = certificateStream(certificate.sha256);
  return {
    certified: { keyId: key.keyId, certificate: certificate.sha256 },
    notAfterMs: certificate.notAfterMs,
    drafts(firstIndex) {
      const created = 'draft' in key ? [key.draft(firstIndex)] : [];
      return [...created, toNewEvent(certificateDecider, stream, issued, meta, firstIndex + created.length)];
    },
  };
}

async function recordedKey(
  { ledger }: CaPorts,
  keyId: string,
): Promise<{ keyId: string; publicKey: Uint8Array }> {
  const key = await loadState(ledger, keyRecordDecider, keyStream(keyId));
  if (key.status === 'absent') throw new Error(`no key ${keyId} in the log`);
  return { keyId, publicKey: fromBase64Url(key.facts.publicKey) };
}
