/** Imports the OpenPGP private keys in a file, validating each separately. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { Ability, KeyAbilities } from '#node/formats/crypto/openpgp/key-capabilities.ts';
import type { TransferableKey } from '#node/formats/crypto/openpgp/split-keys.ts';
import type { GeneratedOpenPgpKey } from '#node/pki/keys/port.ts';
import type { ImportEntry } from './certificates-types.ts';
import { joinNotes, keyNote, type Note, namedNote, ownKeyNote } from './import-notes.ts';
import { newSealTarget, notInMailDomains, recordOwnKey, type SealTarget } from './import-own-key.ts';
import { refusedKey } from './import-smime-keys.ts';
import { openPgpAbilities, openPgpKeys } from './lazy-openpgp.ts';

/** A private key that has been decrypted with its passphrase. */
export interface OpenedOpenPgpKey {
  readonly secretKey: Uint8Array;
  readonly passphrase: string;
  readonly made: GeneratedOpenPgpKey;
}

export async function openOpenPgpKey(
  { keys }: ServiceDeps,
  { octets: secretKey }: TransferableKey,
  passphrase: string,
): Promise<OpenedOpenPgpKey> {
  const { subject, eventRef } = newSealTarget();
  return {
    secretKey,
    passphrase,
    made: await keys.importOpenPgp({ secretKey, passphrase, subject, eventRef }),
  };
}

/** A domain key is recorded under `holders` instead of its own addresses. */
export async function importOwnOpenPgp(
  deps: ServiceDeps,
  { secretKey, passphrase, made }: OpenedOpenPgpKey,
  by: Actor,
  holders: readonly string[],
): Promise<{ entry: ImportEntry; people: string[] }> {
  const { describeKey } = await openPgpKeys();
  const { abilitiesOfOwnKey } = await openPgpAbilities();
  const key = await describeKey(made.publicKey, by.atMs);
  const name = key.userIds[0] ?? key.fingerprint;
  const refused = (note: Note) => ({ entry: refusedKey(name, note), people: [] });
  const addresses = holders.length > 0 ? holders : key.addresses;
  if (addresses.length === 0) {
    return refused(keyNote('noUserId'));
  }
  const internal = addresses.filter((address) => deps.models.people.domainOf(address) !== null);
  const externalAddresses = addresses.filter((address) => !internal.includes(address));
  if (internal.length === 0) return refused(notInMailDomains(externalAddresses));
  const abilities = await abilitiesOfOwnKey(made.publicKey, made.secretParts, by.atMs);
  const usage = usageOf(abilities);
  if (usage === null) return refused(joinNotes(ownKeyNote(abilities), keyNote('importFromSource')));
  const source = {
    technology: 'openpgp',
    usage,
    origin: 'openpgp',
    publicKey: made.publicKey,
    fingerprint: made.fingerprint,
    secretParts: made.secretParts,
    seal: (destination: SealTarget) => deps.keys.importOpenPgp({ secretKey, passphrase, ...destination }),
  } as const;
  const users: string[] = [];
  const notes: Note[] = [];
  let isNew = false;
  for (const address of internal) {
    // Recipients would reject a signature by a key that does not contain the signer's address.
    const isNamed = key.addresses.some((item) => addressKey(item) === addressKey(address));
    const recorded = await recordOwnKey(
      deps,
      isNamed ? source : { ...source, usage: 'encrypt' },
      address,
      by,
    );
    if (recorded.problem) notes.push(namedNote(address, recorded.problem));
    else users.push(address);
    isNew ||= recorded.isNew;
  }
  if (users.length === 0) return refused(joinNotes(...notes));
  notes.push(ownKeyNote(abilities));
  if (externalAddresses.length > 0) notes.push(keyNote('notForAddresses', { addresses: externalAddresses }));
  const entry: ImportEntry = {
    what: 'private-key',
    name,
    outcome: isNew ? 'imported' : 'already-known',
    ...joinNotes(...notes),
    id: `openpgp/${made.fingerprint}`,
  };
  return { entry, people: users };
}

const lacksSecretKey = (ability: Ability): boolean => !ability.can && ability.why === 'elsewhere';

/** What the included secret keys can be used for; null if they can neither sign nor decrypt. */
function usageOf({ sign, encrypt }: KeyAbilities): 'sign' | 'encrypt' | 'both' | null {
  if (lacksSecretKey(sign)) return lacksSecretKey(encrypt) ? null : 'encrypt';
  return lacksSecretKey(encrypt) ? 'sign' : 'both';
}
