/**
 * Gives a person an OpenPGP key: made in the `keys` process, certified by the company key, recorded with the person in one
 * batch.
 *
 * Whoever comes second (a mail on another gateway) finds the key of the first one; what was made in vain was never
 * recorded and is gone.
 */

import { randomUUID } from 'node:crypto';
import type { Draft } from '#consensus/event-log.ts';
import { addressKey } from '#domain/formats/address/address.ts';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { KeyEvent } from '#domain/pki/keys/key-record.ts';
import {
  importSubject,
  isImported,
  type KeyCommand,
  type KeyFacts,
  keyRecordDecider,
  keyStream,
  subjectOf,
} from '#domain/pki/keys/key-record.ts';
import { recordSecret } from '#domain/pki/keys/sealed-secret.ts';
import { type PersonEvent, type PersonRefusal, personDecider, personStream } from '#domain/users/person.ts';
import {
  certifiedKey,
  describeKey,
  keyWithSubkey,
  withExtendedExpiry,
} from '#node/formats/crypto/openpgp/lazy-keys.ts';
import { type CommandMeta, draftOf, errorCode, loadState, tryAppend } from '#node/storage/ledger/execute.ts';
import { type CompanyKeyPorts, companyCertifier } from './company-key.ts';

const RENEW_BEFORE_MS = 30 * DAY_MS; // Partners get the next key while the old one still works.

export type ProvisionResult =
  | { readonly kind: 'done'; readonly fingerprint: string }
  | { readonly kind: 'refused'; readonly refusal: PersonRefusal };

/** The address must be in one of our mail domains; the caller has looked. */
export async function provisionOpenPgpKey(
  ports: CompanyKeyPorts,
  request: {
    readonly address: string;
    readonly name: string;
    readonly language: 'en' | 'de' | 'nl' | 'fr';
    readonly atFirstNeed?: boolean;
  },
  meta: CommandMeta,
): Promise<ProvisionResult> {
  const address = addressKey(request.address);
  const { name, language, atFirstNeed = false } = request;
  for (let attempt = 0; ; attempt++) {
    const stored = await ports.ledger.readStream(personStream(address));
    const person = foldStream(personDecider, stored);
    const present = person.status === 'enrolled' ? person.openPgp : null;
    const lasts = (present?.notAfter ?? Infinity) > meta.atMs + RENEW_BEFORE_MS;
    const key = present && (await loadState(ports.ledger, keyRecordDecider, keyStream(present.keyId)));
    // A revoked key stays with its person until there is another one.
    if (present && key?.status === 'active') {
      if (lasts) return { kind: 'done', fingerprint: present.fingerprint };
      // The end of an imported key was its owner's to choose.
      if (!isImported(key.facts)) {
        const isDone = await renewOpenPgpKey(ports, [present.keyId], meta).catch((error) => {
          // No quorum: the key is good until its end.
          if (errorCode(error) === 'no-quorum' && (present.notAfter ?? Infinity) > meta.atMs) return true;
          throw error;
        });
        if (isDone) return { kind: 'done', fingerprint: present.fingerprint };
        continue; // Revoked meanwhile, or another gateway has renewed it.
      }
    }
    const enrolled = personDecider.decide(
      { type: 'EnrolPerson', address, name, language, atFirstNeed, at: meta.atMs },
      person,
    );
    if (enrolled.kind === 'refused') return enrolled;
    const keyId = randomUUID();
    const place = { stream: keyStream(keyId), version: 1, kind: 'KeyGenerated' };
    const created = await ports.keys.generateOpenPgp({
      userId: { name, address },
      algorithm: 'curve25519',
      subject: `person/${address}`,
      place,
      expiresInSeconds: VALIDITY_MS / 1000,
    });
    const company = await companyCertifier(ports, meta);
    const publicKey = company
      ? await certifiedKey(created.publicKey, company, 'public', meta.atMs)
      : created.publicKey;
    const generated: KeyEvent = {
      type: 'KeyGenerated',
      keyId,
      technology: 'openpgp',
      usage: 'both',
      owner: { kind: 'person', address },
      publicKey: toBase64Url(publicKey),
      fingerprint: created.fingerprint,
      secret: recordSecret(created.secret),
      at: meta.atMs,
    };
    const notAfter = meta.atMs + VALIDITY_MS;
    const assigned: PersonEvent = {
      type: 'PersonEquippedWithOpenPgp',
      openPgp: { keyId, fingerprint: created.fingerprint, notAfter },
      at: meta.atMs,
    };
    const personEvents = [...enrolled.events, assigned];
    const drafts = [
      ...personEvents.map((event, i) => draftOf(personDecider, personStream(address), event, meta, i)),
      draftOf(keyRecordDecider, place.stream, generated, meta, personEvents.length),
    ];
    await tryAppend(ports.ledger, drafts, { stream: personStream(address), version: stored.length }, attempt);
    // The next round finds it, or another one's.
  }
}

// Renews one OpenPGP key of ours: a new subkey to encrypt to, and two more years. For partners it stays the same key, with the
// fingerprint that they have compared.
//
// The renewed key has a record of its own, which holds the earlier subkeys, too; the record before it is retired. So each
// gateway finds the new secret by the id that comes with the new public key.

export const VALIDITY_MS = 2 * 365 * DAY_MS; // As long as a certificate of the own CA.

/**
 * `keyIds`: its records, one for each of its owners. False when it is retired or revoked meanwhile, so that there is nothing to
 * renew. Rejects with `no-such-key` when its primary secret is kept elsewhere.
 */
export async function renewOpenPgpKey(
  ports: CompanyKeyPorts,
  keyIds: readonly string[],
  meta: CommandMeta,
): Promise<boolean> {
  for (let attempt = 0; ; attempt++) {
    const streams = await Promise.all(keyIds.map((keyId) => ports.ledger.readStream(keyStream(keyId))));
    const present = streams.flatMap((stored) => {
      const key = foldStream(keyRecordDecider, stored);
      return key.status === 'active' ? [{ facts: key.facts, version: stored.length }] : [];
    });
    const [first] = present;
    if (!first) return false;
    const records = present.map(({ facts }) => facts);
    const drafts = await renewal(ports, first.facts, records, meta);
    // A revocation, or a renewal by another gateway, is recorded in the same stream.
    const expect = { stream: keyStream(first.facts.keyId), version: first.version };
    if (await tryAppend(ports.ledger, drafts, expect, attempt)) return true;
  }
}

async function renewal(
  ports: CompanyKeyPorts,
  key: KeyFacts,
  records: readonly KeyFacts[],
  meta: CommandMeta,
): Promise<Draft[]> {
  const kind = isImported(key) ? 'KeyImported' : 'KeyGenerated';
  const renewed = records.map((facts) => {
    const keyId = randomUUID();
    const subject = isImported(facts) ? importSubject(keyId) : subjectOf(facts.owner);
    return { facts, keyId, subject, place: { stream: keyStream(keyId), version: 1, kind } };
  });
  const destinations = renewed.map(({ subject, place }) => ({ subject, place }));
  const { subkey, secrets } = await ports.keys.extendOpenPgp({ keyId: key.keyId, destinations });
  const { publicKey, notAfter } = await renewedPublicKey(ports, key, subkey, meta);
  const drafts: Draft[] = [];
  for (const [i, { facts, keyId, place }] of renewed.entries()) {
    const recorded = {
      ...facts,
      keyId,
      usage: facts.usage === 'sign' ? 'both' : facts.usage,
      publicKey: toBase64Url(publicKey),
      secret: recordSecret(secrets[i]!),
      at: meta.atMs,
    } as const;
    const command: KeyCommand = isImported(facts)
      ? { type: 'RecordImportedKey', origin: 'openpgp', ...recorded }
      : { type: 'RecordGeneratedKey', ...recorded };
    const decision = keyRecordDecider.decide(command, keyRecordDecider.zero);
    if (decision.kind === 'refused') throw new Error('a renewed key was refused');
    const stream = place.stream;
    for (const event of decision.events)
      drafts.push(draftOf(keyRecordDecider, stream, event, meta, drafts.length));
    const assigned = await reassignKey(ports, facts, { keyId, notAfter, at: meta.atMs });
    if (assigned) {
      const owner = personStream(assigned.address);
      drafts.push(draftOf(personDecider, owner, assigned.event, meta, drafts.length));
    }
    const retired = { type: 'KeyRetired', at: meta.atMs } as const;
    drafts.push(draftOf(keyRecordDecider, keyStream(facts.keyId), retired, meta, drafts.length));
  }
  return drafts;
}

/** Its owner goes on with the new record; null when that person uses another key, or has left. */
async function reassignKey(
  { ledger }: CompanyKeyPorts,
  { owner, keyId: before }: KeyFacts,
  { keyId, notAfter, at }: { readonly keyId: string; readonly notAfter: number | null; readonly at: number },
): Promise<{ readonly address: string; readonly event: PersonEvent } | null> {
  if (owner.kind !== 'person') return null;
  const { address } = owner;
  const person = await loadState(ledger, personDecider, personStream(address));
  if (person.status !== 'enrolled' || person.openPgp?.keyId !== before) return null;
  const openPgp = { ...person.openPgp, keyId, notAfter };
  return { address, event: { type: 'PersonEquippedWithOpenPgp', openPgp, at } };
}

async function renewedPublicKey(
  ports: CompanyKeyPorts,
  key: KeyFacts,
  subkey: Uint8Array,
  meta: CommandMeta,
): Promise<{ publicKey: Uint8Array; notAfter: number | null }> {
  const signer = { keyId: key.keyId, publicKey: fromBase64Url(key.publicKey), keys: ports.keys };
  // The end of an imported key was its owner's to choose.
  const notAfter = isImported(key) ? null : meta.atMs + VALIDITY_MS;
  const longer = notAfter === null ? signer.publicKey : await withExtendedExpiry(signer, notAfter, meta.atMs);
  const extended = await keyWithSubkey({ ...signer, publicKey: longer }, subkey, meta.atMs);
  const company = await companyCertifier(ports, meta);
  const publicKey = company ? await certifiedKey(extended, company, 'public', meta.atMs) : extended;
  return { publicKey, notAfter: notAfter ?? (await describeKey(publicKey, meta.atMs)).expiresAtMs };
}
