/**
 * Enrols a user and provisions their keys and certificates in one batch of events.
 *
 * The batch expects the user's stream at the version that was read, so the loser of a race (a message on another
 * gateway, an operator) uses the winner's keys. The loser's keys are never recorded and are discarded.
 */

import type { NewEvent } from '#consensus/event-log.ts';
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { foldStream, type Instant } from '#domain/kernel/decider.ts';
import {
  externalRequestDecider,
  externalRequestStream,
  lastIssuedCertificate,
} from '#domain/pki/certificates/external-request.ts';
import { isImported, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import {
  listSmimeKeys,
  type SmimeKeys,
  type User,
  type UserCommand,
  type UserEvent,
  type UserRefusal,
  userDecider,
  userStream,
} from '#domain/users/user.ts';
import {
  type CommandMeta,
  loadState,
  metaForStep,
  toNewEvent,
  tryAppend,
} from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { type CertifiedUser, certifyUser } from './certify-user.ts';
import { resolveProfile } from './effective-profile.ts';
import { areKeysUsable, hasPostQuantumKeys, isCompromised } from './key-status.ts';
import type { OwnCa } from './own-ca.ts';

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
  { address: rawAddress, name, isOnDemand = false, reissue }: EnrolRequest,
  meta: CommandMeta,
): Promise<EnrolResult> {
  const address = addressKey(rawAddress);
  const domain = await loadState(ports.ledger, mailDomainDecider, mailDomainStream(getDomain(address)));
  if (domain.status !== 'active') return { kind: 'refused', refusal: 'not-our-domain' };
  const { language } = domain.settings;
  const profile = await resolveProfile(ports, settings, domain.domain, domain.settings);
  const enrol: UserCommand = { type: 'EnrolPerson', address, name, language, isOnDemand, at: meta.atMs };
  const replacedKeyIds = reissue?.replacedKeyIds ?? [];
  let created: CertifiedUser | null = null;
  for (let attempt = 0; ; attempt++) {
    const { user, version } = await readUser(ports, address);
    const smime = user.status === 'enrolled' ? user.smime : null;
    const validKeys = smime && (await canKeepKeys(ports, smime, reissue, meta.atMs)) ? smime : null;
    if (validKeys && (await hasPostQuantumKeys(ports, validKeys, profile.postQuantum.length, meta.atMs))) {
      return { kind: 'done', smime: validKeys };
    }
    const enrolled = userDecider.decide(enrol, user);
    if (enrolled.kind === 'refused') return enrolled;
    // The same request may recur at the next renewal, and its events then need different ids.
    const batchMeta = metaForStep(meta, version);
    const keysToRecertify = reissue?.keepKeys && smime && !(await isCompromised(ports, smime)) ? smime : null;
    const { ocspUrl } = settings;
    const toCertify = { ca, profile, ocspUrl, address, keysToRecertify, replacedKeyIds, validKeys };
    created ??= await certifyUser(ports, toCertify, batchMeta);
    const enrolment = { address, user, userEvents: enrolled.events, created, reissue };
    const newEvents = await buildEnrolmentEvents(ports, enrolment, batchMeta);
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

async function canKeepKeys(
  ports: CaPorts,
  smime: SmimeKeys,
  reissue: ReissueOptions | undefined,
  atMs: number,
): Promise<boolean> {
  const isReplaced = listSmimeKeys(smime).some(({ keyId }) => reissue?.replacedKeyIds?.includes(keyId));
  return !isReplaced && areKeysUsable(ports, smime, atMs, reissue?.before);
}

interface Enrolment {
  readonly address: string;
  /** The state before the enrolment. */
  readonly user: User;
  /** The events that enrol the user, if any. */
  readonly userEvents: readonly UserEvent[];
  readonly created: CertifiedUser;
  readonly reissue: ReissueOptions | undefined;
}

async function buildEnrolmentEvents(
  ports: CaPorts,
  enrolment: Enrolment,
  meta: CommandMeta,
): Promise<NewEvent[]> {
  const { address, userEvents, created } = enrolment;
  const assigned: UserEvent = { type: 'PersonEquippedWithSmime', smime: created.smime, at: meta.atMs };
  const events = [...userEvents, assigned];
  const newEvents = events.map((event, i) => toNewEvent(userDecider, userStream(address), event, meta, i));
  newEvents.push(...created.buildEvents(newEvents.length));
  for (const keyId of await findReplacedKeyIds(ports, enrolment))
    newEvents.push(...(await retireKey(ports, keyId, meta, newEvents.length)));
  return newEvents;
}

async function findReplacedKeyIds(
  ports: CaPorts,
  { address, user, created, reissue }: Enrolment,
): Promise<Set<string>> {
  const oldKeys = user.status === 'enrolled' && user.smime ? listSmimeKeys(user.smime) : [];
  const request = await loadState(ports.ledger, externalRequestDecider, externalRequestStream(address));
  // The new keys only supplement a certificate from an external CA, unless they are meant to replace it.
  const keptCertificate = reissue && !reissue.keepExternalCertificate ? null : lastIssuedCertificate(request);
  const replaced = oldKeys.filter(({ certificate }) => certificate !== keptCertificate);
  const keyIds = new Set(replaced.map(({ keyId }) => keyId));
  for (const { keyId } of listSmimeKeys(created.smime)) keyIds.delete(keyId);
  return keyIds;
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
