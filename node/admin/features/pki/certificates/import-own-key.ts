/**
 * Records a user's imported private key, once for each of its addresses.
 *
 * The key is passed unchanged to the `keys` process and comes back sealed; nothing of it is kept here. Its owner is
 * named in data that only `keys` can extract, so the secret gets its own subject. Each user has a separate record of
 * the key, so renewing or revoking one does not affect the others.
 */

import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  importSubject,
  type KeyCommand,
  type KeyFacts,
  keyRecordDecider,
  keyStream,
} from '#domain/pki/keys/key-record.ts';
import { recordSecret, type SealedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { type PersonCommand, personDecider, personStream } from '#domain/users/person.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { refusal, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { fingerprintsOf } from '#node/formats/crypto/openpgp/fingerprint.ts';
import type { SecretEventRef } from '#node/pki/keys/port.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import { errorNote, keyNote, type Note } from './import-notes.ts';

export interface SealTarget {
  readonly subject: string;
  readonly eventRef: SecretEventRef;
}

export interface OwnKeySource {
  readonly technology: 'smime' | 'openpgp';
  readonly usage: 'sign' | 'encrypt' | 'both';
  readonly origin: 'pkcs12' | 'pkcs8' | 'openpgp';
  /** SubjectPublicKeyInfo (DER) or the binary OpenPGP public key. */
  readonly publicKey: Uint8Array;
  readonly fingerprint?: string;
  /** For OpenPGP, the fingerprints of the keys and subkeys whose secret is in the file. */
  readonly secretParts?: readonly string[];
  /** Extracts the private key from the file and seals it for one event. */
  seal(destination: SealTarget): Promise<{ readonly secret: SealedSecret }>;
}

/** `problem` says why nothing was recorded for an address. It is null if the key is recorded, now or earlier. */
interface RecordResult {
  readonly keyId: string | null;
  readonly isNew: boolean;
  readonly problem: Note | null;
}

export function newSealTarget(): SealTarget & { readonly keyId: string } {
  const keyId = randomUUID();
  const eventRef = { stream: keyStream(keyId), version: 1, kind: 'KeyImported' };
  return { keyId, subject: importSubject(keyId), eventRef };
}

export async function recordOwnKey(
  deps: ServiceDeps,
  source: OwnKeySource,
  address: string,
  by: Actor,
): Promise<RecordResult> {
  const problem = await ensureUser(deps, address, by);
  if (problem) return { keyId: null, isNew: false, problem };
  const publicKey = toBase64Url(source.publicKey);
  const known = deps.models.ownKeys
    .ofAddress(addressKey(address))
    // Compare OpenPGP keys by fingerprint, which survives extension and certification.
    .filter(({ facts }) =>
      source.fingerprint === undefined
        ? facts.publicKey === publicKey
        : facts.fingerprint === source.fingerprint,
    );
  const active = known.find((key) => key.status === 'active');
  const addedScope = active ? addedSecrets(source, active.facts) : 'all';
  if (active && addedScope === 'none') return { keyId: active.facts.keyId, isNew: false, problem: null };
  if (addedScope === 'some') return { keyId: null, isNew: false, problem: keyNote('incomplete') };
  if (!active && known.some((key) => key.status === 'revoked')) {
    return { keyId: null, isNew: false, problem: errorNote(refusal('revoked')) };
  }
  const { keyId, ...destination } = newSealTarget();
  const { technology, usage, origin, fingerprint } = source;
  const { secret } = await source.seal(destination);
  const command: KeyCommand = {
    type: 'RecordImportedKey',
    keyId,
    technology,
    usage,
    owner: { kind: 'person', address: addressKey(address) },
    publicKey,
    ...(fingerprint === undefined ? {} : { fingerprint }),
    secret: recordSecret(secret),
    origin,
    at: by.atMs,
  };
  const meta = metaForStep(by, `key|${keyId}`);
  const done = await execute(deps.ledger, keyRecordDecider, keyStream(keyId), command, meta);
  if (done.kind === 'refused') throw refusal(done.refusal);
  if (active) {
    const retire = { type: 'RetireKey', at: by.atMs } as const;
    const retireMeta = metaForStep(meta, 'retire');
    await execute(deps.ledger, keyRecordDecider, keyStream(active.facts.keyId), retire, retireMeta);
  }
  return { keyId, isNew: true, problem: null };
}

/** What a file adds to a known OpenPGP key, whose owner may have added a subkey since. */
function addedSecrets({ secretParts = [], usage }: OwnKeySource, known: KeyFacts): 'none' | 'some' | 'all' {
  if (secretParts.length === 0) return 'none';
  const knownFingerprints = fingerprintsOf(fromBase64Url(known.publicKey));
  const addsUsage = usage === 'both' && known.usage !== 'both';
  if (!addsUsage && secretParts.every((part) => knownFingerprints.includes(part))) return 'none';
  return knownFingerprints.every((part) => secretParts.includes(part)) ? 'all' : 'some';
}

/** Enrols the address as a user if necessary. Returns null on success, otherwise the reason. */
async function ensureUser(deps: ServiceDeps, address: string, by: Actor): Promise<Note | null> {
  const domain = deps.models.people.domainOf(address);
  if (!domain) return notInMailDomains([address]);
  const key = addressKey(address);
  const { language } = domain.settings;
  const command: PersonCommand = { type: 'EnrolPerson', address: key, name: '', language, at: by.atMs };
  const meta = metaForStep(by, `person|${key}`);
  const done = await execute(deps.ledger, personDecider, personStream(key), command, meta);
  return done.kind === 'refused' ? errorNote(refusal(done.refusal)) : null;
}

export const notInMailDomains = (addresses: readonly string[]): Note =>
  addresses.length === 1
    ? keyNote('addressOutside', { address: addresses })
    : keyNote('addressesOutside', { addresses });
