/**
 * Generates a private key in the `keys` process and prepares the event that records it, with either its sealed secret
 * or its location in an HSM (`resident`), as the key storage policy requires.
 */

import { randomUUID } from 'node:crypto';
import type { NewEvent } from '#consensus/event-log.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  type KeyDetails,
  type KeyOwner,
  type KeyUsage,
  keyRecordDecider,
  keyStream,
  ownerSubject,
} from '#domain/pki/keys/key-record.ts';
import {
  isGeneratedInHsm,
  type KeyStoragePolicy,
  keyStorageSetting,
} from '#domain/pki/keys/key-storage-policy.ts';
import { toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { type KeyAlgorithm, type KeysPort, listHsmKeyUris } from '#node/pki/keys/port.ts';
import { type CommandMeta, loadSetting, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { CaPorts } from './ca-ports.ts';

export interface KeyToRecord {
  readonly keyId: string;
  readonly publicKey: Uint8Array;
  /** The event, at position `index` of the request's batch. Its stream is new, so it needs no expected version. */
  buildEvent(index: number): NewEvent;
}

export type KeyStorage = Pick<KeyDetails, 'secret' | 'resident' | 'hsmParts' | 'wrappable' | 'imported'>;

/** Most HSMs do not support the other types (Ed25519, post-quantum), so those are sealed in the log. */
const HSM_KEY_TYPES: ReadonlySet<KeyAlgorithm['type']> = new Set(['rsa', 'ec']);

export const readKeyStoragePolicy = async ({
  ledger,
}: {
  readonly ledger: Pick<CaPorts['ledger'], 'readStream'>;
}): Promise<KeyStoragePolicy> => await loadSetting(ledger, keyStorageSetting);

export async function generateKey(
  ports: Pick<CaPorts, 'keys' | 'ledger'>,
  algorithm: KeyAlgorithm,
  owner: KeyOwner,
  usage: KeyUsage,
  meta: CommandMeta,
): Promise<KeyToRecord> {
  const stream = keyStream(randomUUID());
  const eventRef = { stream, version: 1, kind: 'KeyGenerated' };
  const storagePolicy = await readKeyStoragePolicy(ports);
  const inHsm = HSM_KEY_TYPES.has(algorithm.type) && isGeneratedInHsm(storagePolicy, { owner, usage });
  const created = inHsm
    ? await ports.keys.generateInHsm({ algorithm, eventRef })
    : await ports.keys.generate({ algorithm, subject: ownerSubject(owner), eventRef });
  const { keyId, publicKey } = created;
  if (keyStream(keyId) !== stream)
    throw new Error('the key id from the keys process does not match its stream');
  const facts: KeyDetails = {
    technology: 'smime',
    usage,
    owner,
    publicKey: toBase64Url(publicKey),
    keyId,
    ...('secret' in created
      ? { secret: toRecordedSecret(created.secret) }
      : { resident: listHsmKeyUris(created), wrappable: created.wrappable }),
  };
  return {
    keyId,
    publicKey,
    buildEvent: (index) =>
      toNewEvent(keyRecordDecider, stream, { type: 'KeyGenerated', ...facts, at: meta.atMs }, meta, index),
  };
}

/** Generates an OpenPGP key where the key storage policy requires. `storage` holds the fields that record where it is. */
export async function generateOpenPgpKey(
  ports: Pick<CaPorts, 'ledger'> & {
    readonly keys: Pick<KeysPort, 'generateOpenPgp' | 'generateOpenPgpInHsm'>;
  },
  { subject, ...request }: Omit<Parameters<KeysPort['generateOpenPgp']>[0], 'algorithm'>,
): Promise<{ publicKey: Uint8Array; fingerprint: string; storage: KeyStorage }> {
  const { openpgp: algorithm } = await readKeyStoragePolicy(ports);
  if (algorithm) {
    const { publicKey, fingerprint, ...storage } = await ports.keys.generateOpenPgpInHsm({
      ...request,
      algorithm,
    });
    return { publicKey, fingerprint, storage };
  }
  const { publicKey, fingerprint, secret } = await ports.keys.generateOpenPgp({
    ...request,
    subject,
    algorithm: 'curve25519',
  });
  return { publicKey, fingerprint, storage: { secret: toRecordedSecret(secret) } };
}

/** The events of several new keys and certificates, numbered from `firstIndex` within the request's batch. */
export function collectEvents(
  items: readonly { buildEvents(firstIndex: number): NewEvent[] }[],
  firstIndex = 0,
): NewEvent[] {
  const newEvents: NewEvent[] = [];
  for (const item of items) newEvents.push(...item.buildEvents(firstIndex + newEvents.length));
  return newEvents;
}
