/**
 * Records a private key of one of our people that came in a file, once for each of the addresses that it is for.
 *
 * The key goes to the `keys` process as it is and comes back sealed; nothing of it is kept here. Whose it is stands in
 * what comes with it, which only `keys` can take out, so its secret has a subject of its own. Each person has a record of
 * the key: what happens to one of them (renewed, revoked) leaves the others alone.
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
import { recordSecret } from '#domain/pki/keys/sealed-secret.ts';
import { type PersonCommand, personDecider, personStream } from '#domain/users/person.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { metaOf, refusal, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { fingerprintsOf } from '#node/formats/crypto/openpgp/fingerprint.ts';
import type { SealedSecret, SecretPlace } from '#node/pki/keys/port.ts';
import { execute } from '#node/storage/ledger/execute.ts';

export interface Destination {
  readonly subject: string;
  readonly place: SecretPlace;
}

export interface OwnKeySource {
  readonly technology: 'smime' | 'openpgp';
  readonly usage: 'sign' | 'encrypt' | 'both';
  readonly origin: 'pkcs12' | 'pkcs8' | 'openpgp';
  /** SubjectPublicKeyInfo (DER) or the binary OpenPGP public key. */
  readonly publicKey: Uint8Array;
  readonly fingerprint?: string;
  /** OpenPGP: fingerprints of the parts whose secret is in the file. */
  readonly secretParts?: readonly string[];
  /** The private key out of the file, sealed for one event. */
  seal(destination: Destination): Promise<{ readonly secret: SealedSecret }>;
}

/** Why nothing was recorded for an address; null when it is recorded, now or before. */
interface Recorded {
  readonly keyId: string | null;
  readonly isNew: boolean;
  readonly problem: string | null;
}

export function newDestination(): Destination & { readonly keyId: string } {
  const keyId = randomUUID();
  const place = { stream: keyStream(keyId), version: 1, kind: 'KeyImported' };
  return { keyId, subject: importSubject(keyId), place };
}

export async function recordOwnKey(
  deps: ServiceDeps,
  source: OwnKeySource,
  address: string,
  by: Actor,
): Promise<Recorded> {
  const problem = await ensurePerson(deps, address, by);
  if (problem) return { keyId: null, isNew: false, problem };
  const publicKey = toBase64Url(source.publicKey);
  const known = deps.models.ownKeys
    .ofAddress(addressKey(address))
    // An OpenPGP key stays the same when it is prolonged or certified.
    .filter(({ facts }) =>
      source.fingerprint === undefined
        ? facts.publicKey === publicKey
        : facts.fingerprint === source.fingerprint,
    );
  const active = known.find((key) => key.status === 'active');
  const adds = active ? addedSecrets(source, active.facts) : 'all';
  if (active && adds === 'none') return { keyId: active.facts.keyId, isNew: false, problem: null };
  if (adds === 'some') return { keyId: null, isNew: false, problem: INCOMPLETE };
  if (!active && known.some((key) => key.status === 'revoked')) {
    return { keyId: null, isNew: false, problem: refusal('revoked').message };
  }
  const { keyId, ...destination } = newDestination();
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
  const meta = { ...metaOf(by), requestId: `${by.requestId}|key|${keyId}` };
  const done = await execute(deps.ledger, keyRecordDecider, keyStream(keyId), command, meta);
  if (done.kind === 'refused') throw refusal(done.refusal);
  if (active) {
    const retire = { type: 'RetireKey', at: by.atMs } as const;
    const own = { ...meta, requestId: `${meta.requestId}|retire` };
    await execute(deps.ledger, keyRecordDecider, keyStream(active.facts.keyId), retire, own);
  }
  return { keyId, isNew: true, problem: null };
}

const INCOMPLETE =
  'It has a new subkey, but lacks the private keys of some existing ones. Export the whole key (gpg --export-secret-keys).';

/** What a file adds to an OpenPGP key that is here: its owner may have given it another subkey meanwhile. */
function addedSecrets({ secretParts = [], usage }: OwnKeySource, known: KeyFacts): 'none' | 'some' | 'all' {
  if (secretParts.length === 0) return 'none';
  const present = fingerprintsOf(fromBase64Url(known.publicKey));
  const isMore = usage === 'both' && known.usage !== 'both';
  if (!isMore && secretParts.every((part) => present.includes(part))) return 'none';
  return present.every((part) => secretParts.includes(part)) ? 'all' : 'some';
}

/** Null when the address is (now) an enrolled person of ours; else why not. */
async function ensurePerson(deps: ServiceDeps, address: string, by: Actor): Promise<string | null> {
  const domain = deps.models.people.domainOf(address);
  if (!domain) return notOurs([address]);
  const key = addressKey(address);
  const { language } = domain.settings;
  const command: PersonCommand = { type: 'EnrolPerson', address: key, name: '', language, at: by.atMs };
  const meta = { ...metaOf(by), requestId: `${by.requestId}|person|${key}` };
  const done = await execute(deps.ledger, personDecider, personStream(key), command, meta);
  return done.kind === 'refused' ? refusal(done.refusal).message : null;
}

export const notOurs = (addresses: readonly string[]): string =>
  addresses.length === 1
    ? `${addresses[0]} is not in any of your mail domains, so its private key cannot be used here.`
    : `${addresses.join(', ')} are not in any of your mail domains, so their private key cannot be used here.`;
