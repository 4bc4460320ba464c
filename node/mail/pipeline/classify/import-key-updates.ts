/** Records what the owner has added to a known OpenPGP key. Other keys in the files are ignored: nothing replaces a key in use. */

import {
  describeKey,
  importPublicKeys,
  mergeKey,
  withRevocation,
} from '#node/formats/crypto/openpgp/lazy-keys.ts';
import { findStandaloneRevocations } from '#node/formats/crypto/openpgp/standalone-revocations.ts';
import type { KeyUpdateJob } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { KEYS_MAX, toDescribedKey } from './find-keys.ts';

export async function importKeyUpdates(
  { fingerprint, address, source, files }: KeyUpdateJob,
  atMs: number,
  callMain: CallMain,
): Promise<void> {
  const storedKey = await callMain('partnerKey', { fingerprint });
  if (!storedKey) return;
  let merged = storedKey;
  for (const file of files.slice(0, KEYS_MAX)) {
    const { keys } = await importPublicKeys(file, { atMs, selfSignaturesOnly: true });
    for (const { publicKey } of keys.filter((key) => key.fingerprint === fingerprint).slice(0, KEYS_MAX))
      merged = (await mergeKey(merged, publicKey, atMs)) ?? merged;
    for (const { packet } of findStandaloneRevocations(file).slice(0, KEYS_MAX))
      merged = (await withRevocation(merged, packet, atMs)) ?? merged;
  }
  if (merged === storedKey) return;
  const openPgp = [toDescribedKey(await describeKey(merged, atMs))];
  await callMain('recordFoundKeys', { address, source, messageRef: null, certificates: [], openPgp });
}
