/**
 * Builds the Autocrypt-Gossip fields of an OpenPGP message (Autocrypt Level 1 §3.6). They give each recipient the keys of the
 * others, without which a mail client cannot encrypt a reply to all.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { fieldsNamed } from '#domain/formats/mime/header.ts';
import { getHeaderAddresses } from '#domain/mail/author-claim.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import { buildGossipField } from '#domain/mail/headers/autocrypt.ts';
import { getMinimalKey } from '#node/formats/crypto/openpgp/lazy-keys.ts';
import type { RecipientKeys } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';

/** Each key costs signature checks, and a header must stay well below the limits of the recipient's software. */
const ADDRESSES_MAX = 20;

/**
 * Covers only addresses that the copy's own header names, so it reveals no Bcc recipient. Colleagues count even though the
 * mail server has usually delivered their copy itself.
 */
export async function buildGossipFields(
  { copy, version, encryptTo }: CopyGroup,
  author: string,
  recipientKeys: ReadonlyMap<string, RecipientKeys>,
  { callMain }: Pick<PipelinePorts, 'callMain'>,
): Promise<Uint8Array[]> {
  const { header } = version.entity;
  const { encrypt, toClient } = copy.protection;
  // A rule may have deleted the author's key from the header.
  if (encrypt !== 'openpgp' || toClient || fieldsNamed(header, 'autocrypt').length === 0) return [];
  const named = new Set(getHeaderAddresses(header, ['to', 'cc', 'reply-to']).map(addressKey));
  named.delete(addressKey(author));
  const readers = new Map(encryptTo.map((address) => [addressKey(address), recipientKeys.get(address)]));
  // A sole reader needs no copy of their own key.
  if (readers.size === 1) for (const address of readers.keys()) named.delete(address);
  if (named.size === 0 || named.size > ADDRESSES_MAX) return [];

  const others = [...named].filter((address) => !readers.has(address));
  const colleagues =
    others.length > 0 ? await callMain('colleagueKeys', { author, addresses: others }) : null;
  const fields: Uint8Array[] = [];
  for (const address of named) {
    const publicKey = readers.get(address)?.openPgpKey ?? colleagues?.get(address);
    // A domain key does not name the address, and yields no field. Encryption reports an unusable key.
    const minimalKey = publicKey && (await getMinimalKey(publicKey, address, Date.now()).catch(() => null));
    const field = minimalKey && buildGossipField(address, minimalKey);
    if (field) fields.push(field);
  }
  return fields;
}
