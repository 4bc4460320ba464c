/**
 * Provisions and renews users' OpenPGP keys. A key is generated in the `keys` process, certified by the company key, and
 * recorded with its user in one batch.
 *
 * The loser of a race (a message on another gateway) uses the winner's key. Its own is never recorded and is discarded.
 */

import { randomUUID } from 'node:crypto';
import type { NewEvent } from '#consensus/event-log.ts';
import { addressKey } from '#domain/formats/address/address.ts';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  importSubject,
  isImported,
  type KeyCommand,
  type KeyDetails,
  type KeyEvent,
  keyRecordDecider,
  keyStream,
  ownerSubject,
} from '#domain/pki/keys/key-record.ts';
import { toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { type UserEvent, type UserRefusal, userDecider, userStream } from '#domain/users/user.ts';
import {
  certifyKey,
  describeKey,
  replaceEncryptionSubkey,
  withExtendedExpiry,
} from '#node/formats/crypto/openpgp/lazy-keys.ts';
import type { SecretEventRef } from '#node/pki/keys/port.ts';
import {
  type CommandMeta,
  errorCode,
  loadState,
  toNewEvent,
  tryAppend,
} from '#node/storage/ledger/execute.ts';
import { type CompanyKeyPorts, getCompanyCertifier } from './company-key.ts';
import { generateOpenPgpKey, type KeyStorage } from './generate-key.ts';

export const VALIDITY_MS = 2 * 365 * DAY_MS; // The same as for certificates from the built-in CA.
const RENEW_BEFORE_MS = 30 * DAY_MS; // Recipients get the next key while the old one still works.

export type ProvisionResult =
  | { readonly kind: 'done'; readonly fingerprint: string }
  | { readonly kind: 'refused'; readonly refusal: UserRefusal };

/** The caller must have checked that the address is in one of our mail domains. */
export async function provisionOpenPgpKey(
  ports: CompanyKeyPorts,
  request: {
    readonly address: string;
    readonly name: string;
    readonly language: 'en' | 'de' | 'nl' | 'fr';
    readonly isOnDemand?: boolean;
    /** This key gets a successor even if it is valid. It stays active, and decrypts what partners still encrypt to it. */
    readonly replacedKeyId?: string;
  },
  meta: CommandMeta,
): Promise<ProvisionResult> {
  const address = addressKey(request.address);
  const { name, language, isOnDemand = false } = request;
  for (let attempt = 0; ; attempt++) {
    const stored = await ports.ledger.readStream(userStream(address));
    const user = foldStream(userDecider, stored);
    const current = user.status === 'enrolled' ? user.openPgp : null;
    const isLongLived = (current?.notAfter ?? Infinity) > meta.atMs + RENEW_BEFORE_MS;
    const key = current && (await loadState(ports.ledger, keyRecordDecider, keyStream(current.keyId)));
    // A revoked key stays assigned to its user until it is replaced.
    if (current && key?.status === 'active' && current.keyId !== request.replacedKeyId) {
      if (isLongLived) return { kind: 'done', fingerprint: current.fingerprint };
      // An imported key's expiry was its owner's choice, so it is not extended.
      if (!isImported(key.facts)) {
        const isRenewed = await renewIfPossible(ports, current, meta);
        if (isRenewed) return { kind: 'done', fingerprint: current.fingerprint };
        continue; // Revoked meanwhile, or another gateway has renewed it.
      }
    }
    const enrol = { type: 'EnrolPerson', address, name, language, isOnDemand, at: meta.atMs } as const;
    const enrolled = userDecider.decide(enrol, user);
    if (enrolled.kind === 'refused') return enrolled;
    const newEvents = await buildProvisionEvents(ports, { address, name }, enrolled.events, meta);
    await tryAppend(
      ports.ledger,
      newEvents,
      { stream: userStream(address), version: stored.length },
      attempt,
    );
    // The next iteration finds this key, or the one that another gateway recorded.
  }
}

/** Without a quorum, the key counts as renewed, and stays in use until it expires. */
function renewIfPossible(
  ports: CompanyKeyPorts,
  { keyId, notAfter }: { readonly keyId: string; readonly notAfter: number | null },
  meta: CommandMeta,
): Promise<boolean> {
  return renewOpenPgpKey(ports, [keyId], meta).catch((error) => {
    if (errorCode(error) === 'no-quorum' && (notAfter ?? Infinity) > meta.atMs) return true;
    throw error;
  });
}

/** Generates and certifies a key, and returns the events that enrol the user, assign the key and record it. */
async function buildProvisionEvents(
  ports: CompanyKeyPorts,
  { address, name }: { readonly address: string; readonly name: string },
  enrolmentEvents: readonly UserEvent[],
  meta: CommandMeta,
): Promise<NewEvent[]> {
  const keyId = randomUUID();
  const eventRef = { stream: keyStream(keyId), version: 1, kind: 'KeyGenerated' };
  const created = await generateOpenPgpKey(ports, {
    userId: { name, address },
    subject: `person/${address}`,
    eventRef,
    expiresInSeconds: VALIDITY_MS / 1000,
  });
  const publicKey = await certifyWithCompanyKey(ports, created.publicKey, meta);
  const generated: KeyEvent = {
    type: 'KeyGenerated',
    keyId,
    technology: 'openpgp',
    usage: 'both',
    owner: { kind: 'person', address },
    publicKey: toBase64Url(publicKey),
    fingerprint: created.fingerprint,
    ...created.storage,
    at: meta.atMs,
  };
  const notAfter = meta.atMs + VALIDITY_MS;
  const assigned: UserEvent = {
    type: 'PersonEquippedWithOpenPgp',
    openPgp: { keyId, fingerprint: created.fingerprint, notAfter },
    at: meta.atMs,
  };
  const userEvents = [...enrolmentEvents, assigned];
  return [
    ...userEvents.map((event, i) => toNewEvent(userDecider, userStream(address), event, meta, i)),
    toNewEvent(keyRecordDecider, eventRef.stream, generated, meta, userEvents.length),
  ];
}

/**
 * Gives a key a new encryption subkey and two more years. It keeps the fingerprint that partners have verified.
 *
 * The renewed key gets a new record that also holds the earlier subkeys, and the previous record is retired. Each
 * gateway thus finds the new secret by the id that accompanies the new public key.
 *
 * `keyIds` are the key's records, one per owner. Returns false if the key has been retired or revoked meanwhile.
 * Rejects with `no-such-key` if the primary secret key is stored elsewhere.
 */
export async function renewOpenPgpKey(
  ports: CompanyKeyPorts,
  keyIds: readonly string[],
  meta: CommandMeta,
): Promise<boolean> {
  for (let attempt = 0; ; attempt++) {
    const streams = await Promise.all(keyIds.map((keyId) => ports.ledger.readStream(keyStream(keyId))));
    const current = streams.flatMap((stored) => {
      const key = foldStream(keyRecordDecider, stored);
      return key.status === 'active' ? [{ facts: key.facts, version: stored.length }] : [];
    });
    // A key that is in an HSM for one owner is never sealed in the log again.
    const first = current.find(({ facts }) => facts.resident) ?? current[0];
    if (!first) return false;
    const records = current.map(({ facts }) => facts);
    const newEvents = await buildRenewalEvents(ports, first.facts, records, meta);
    // The expected version detects a concurrent revocation or renewal.
    const expected = { stream: keyStream(first.facts.keyId), version: first.version };
    if (await tryAppend(ports.ledger, newEvents, expected, attempt)) return true;
  }
}

async function buildRenewalEvents(
  ports: CompanyKeyPorts,
  key: KeyDetails,
  records: readonly KeyDetails[],
  meta: CommandMeta,
): Promise<NewEvent[]> {
  const kind = isImported(key) && !key.resident ? 'KeyImported' : 'KeyGenerated';
  const renewed = records.map((facts) => {
    const keyId = randomUUID();
    const subject = isImported(facts) ? importSubject(keyId) : ownerSubject(facts.owner);
    return { facts, keyId, subject, eventRef: { stream: keyStream(keyId), version: 1, kind } };
  });
  const destinations = renewed.map(({ subject, eventRef }) => ({ subject, eventRef }));
  const { subkey, storages } = await addSubkey(ports, key, destinations);
  const { publicKey, notAfter } = await renewPublicKey(ports, key, subkey, meta);
  const newEvents: NewEvent[] = [];
  for (const [i, { facts, keyId, eventRef }] of renewed.entries()) {
    const { secret: _, resident: __, hsmParts: ___, ...unchanged } = facts;
    const recorded = {
      ...unchanged,
      keyId,
      usage: facts.usage === 'sign' ? 'both' : facts.usage,
      publicKey: toBase64Url(publicKey),
      ...storages[i],
      at: meta.atMs,
    } as const;
    const command: KeyCommand =
      kind === 'KeyImported'
        ? { type: 'RecordImportedKey', origin: 'openpgp', ...recorded }
        : { type: 'RecordGeneratedKey', ...recorded };
    for (const event of decideNewRecord(command))
      newEvents.push(toNewEvent(keyRecordDecider, eventRef.stream, event, meta, newEvents.length));
    const assigned = await reassignKey(ports, facts, { keyId, notAfter, at: meta.atMs });
    if (assigned) {
      const owner = userStream(assigned.address);
      newEvents.push(toNewEvent(userDecider, owner, assigned.event, meta, newEvents.length));
    }
    const retired = { type: 'KeyRetired', at: meta.atMs } as const;
    newEvents.push(toNewEvent(keyRecordDecider, keyStream(facts.keyId), retired, meta, newEvents.length));
  }
  return newEvents;
}

function decideNewRecord(command: KeyCommand): readonly KeyEvent[] {
  const decision = keyRecordDecider.decide(command, keyRecordDecider.initialState);
  if (decision.kind === 'refused') throw new Error('a renewed key was refused');
  return decision.events;
}

/** The subkey is generated where the key is. Returns the storage fields of each renewed record. */
async function addSubkey(
  { keys }: CompanyKeyPorts,
  key: KeyDetails,
  destinations: readonly { subject: string; eventRef: SecretEventRef }[],
): Promise<{ subkey: Uint8Array; storages: KeyStorage[] }> {
  const { keyId } = key;
  if (!key.resident) {
    const { subkey, secrets } = await keys.extendOpenPgp({ keyId, destinations });
    return { subkey, storages: secrets.map((secret) => ({ secret: toRecordedSecret(secret) })) };
  }
  const { subkey, ...location } = await keys.extendOpenPgpInHsm({
    keyId,
    eventRef: destinations[0]!.eventRef,
  });
  const hsmStorage = { ...location, wrappable: key.wrappable && location.wrappable };
  const storage: KeyStorage = isImported(key) ? { ...hsmStorage, imported: true } : hsmStorage;
  return { subkey, storages: destinations.map(() => storage) };
}

/** The event that switches the owner to the new record, or null if they use another key or have left. */
async function reassignKey(
  { ledger }: CompanyKeyPorts,
  { owner, keyId: previousKeyId }: KeyDetails,
  { keyId, notAfter, at }: { readonly keyId: string; readonly notAfter: number | null; readonly at: number },
): Promise<{ readonly address: string; readonly event: UserEvent } | null> {
  if (owner.kind !== 'person') return null;
  const { address } = owner;
  const user = await loadState(ledger, userDecider, userStream(address));
  if (user.status !== 'enrolled' || user.openPgp?.keyId !== previousKeyId) return null;
  const openPgp = { ...user.openPgp, keyId, notAfter };
  return { address, event: { type: 'PersonEquippedWithOpenPgp', openPgp, at } };
}

async function renewPublicKey(
  ports: CompanyKeyPorts,
  key: KeyDetails,
  subkey: Uint8Array,
  meta: CommandMeta,
): Promise<{ publicKey: Uint8Array; notAfter: number | null }> {
  const signer = { keyId: key.keyId, publicKey: fromBase64Url(key.publicKey), keys: ports.keys };
  // An imported key's expiry was its owner's choice, so it is not extended.
  const notAfter = isImported(key) ? null : meta.atMs + VALIDITY_MS;
  const withNewExpiry =
    notAfter === null ? signer.publicKey : await withExtendedExpiry(signer, notAfter, meta.atMs);
  const extended = await replaceEncryptionSubkey({ ...signer, publicKey: withNewExpiry }, subkey, meta.atMs);
  const publicKey = await certifyWithCompanyKey(ports, extended, meta);
  return { publicKey, notAfter: notAfter ?? (await describeKey(publicKey, meta.atMs)).expiresAtMs };
}

/** Returns the key unchanged if there is no company key. */
async function certifyWithCompanyKey(
  ports: CompanyKeyPorts,
  publicKey: Uint8Array,
  meta: CommandMeta,
): Promise<Uint8Array> {
  const certifier = await getCompanyCertifier(ports, meta);
  return certifier ? certifyKey(publicKey, certifier, 'public', meta.atMs) : publicKey;
}
