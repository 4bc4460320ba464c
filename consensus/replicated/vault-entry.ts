/**
 * Vault entries as stored in the quorum. Each is signed by the gateway that wrote it, so access to the quorum alone is
 * not enough to replace or erase a key on all gateways. The vault stores wrapped keys next to the event log; unlike
 * events, its entries can be erased.
 *
 *   vault/v/<name>    u8 1 | u32 | node | 64 signature | value
 *   vault/x/<check>   the same without a value: the entry with this checksum was erased and must not be restored
 *
 * `<check>` is the entry's checksum in LevelDB (side-entry.ts), which reveals neither name nor value.
 */
import { vaultKey } from '../level-keys.ts';
import { encodeSideEntry, storedChecksum } from '../side-entry.ts';
import { type KeyRing, type Signer, verifyMessageSignature } from '../signing.ts';

export const VAULT = 'vault/';
const ENTRY = `${VAULT}v/`;
const ERASURE = `${VAULT}x/`;
/** Prefix of erasures in the local vault. Ordinary names may not start with it. */
export const LOCAL_ERASURE_PREFIX = '\0x/';
const FORMAT = 1;
const LENGTH_OFFSET = 1;
const LENGTH_BYTES = 4;
const NODE_OFFSET = LENGTH_OFFSET + LENGTH_BYTES;
const SIGNATURE_BYTES = 64;

export interface VaultContext {
  readonly clusterId: string;
  readonly signer: Signer;
  readonly keys: KeyRing;
}

export function entryKey(name: string): string {
  return ENTRY + name;
}

export function erasureKey(checksum: string): string {
  return ERASURE + checksum;
}

/** Maps a quorum key to its name in the local vault. Returns null for other keys. */
export function localName(key: string): string | null {
  if (key.startsWith(ENTRY)) return key.slice(ENTRY.length);
  return key.startsWith(ERASURE) ? LOCAL_ERASURE_PREFIX + key.slice(ERASURE.length) : null;
}

/** Maps a name in the local vault to its quorum key. */
export function quorumKey(name: string): string {
  return name.startsWith(LOCAL_ERASURE_PREFIX)
    ? erasureKey(name.slice(LOCAL_ERASURE_PREFIX.length))
    : entryKey(name);
}

export function entryChecksum(name: string, value: Uint8Array): string {
  return storedChecksum(encodeSideEntry(vaultKey(name), value)).toString('hex');
}

export function encodeSignedEntry(
  key: string,
  value: Uint8Array,
  { clusterId, signer }: VaultContext,
): Uint8Array {
  const { node } = signer;
  const signature = signer.sign(signedData({ clusterId, node, key, value }));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(Buffer.byteLength(node));
  return Buffer.concat([Buffer.of(FORMAT), length, Buffer.from(node), signature, value]);
}

/** The value of a signed entry; null if it is malformed or not signed by a gateway of this cluster. */
export function decodeSignedEntry(key: string, stored: Uint8Array, context: VaultContext): Buffer | null {
  const bytes = Buffer.from(stored);
  if (bytes[0] !== FORMAT || bytes.length < NODE_OFFSET) return null;
  const nodeEnd = NODE_OFFSET + bytes.readUInt32BE(LENGTH_OFFSET);
  const valueOffset = nodeEnd + SIGNATURE_BYTES;
  if (valueOffset > bytes.length) return null;
  const node = bytes.toString('utf8', NODE_OFFSET, nodeEnd);
  const value = bytes.subarray(valueOffset);
  const message = signedData({ clusterId: context.clusterId, node, key, value });
  const isValid = verifyMessageSignature(node, message, bytes.subarray(nodeEnd, valueOffset), context.keys);
  return isValid ? value : null;
}

function signedData(entry: { clusterId: string; node: string; key: string; value: Uint8Array }): Buffer {
  const { clusterId, node, key, value } = entry;
  const head = `sealgate vault 1\n${clusterId}\n${node}\n${Buffer.byteLength(key)}\n${key}\n`;
  return Buffer.concat([Buffer.from(head), value]);
}
