/**
 * Decrypts an OpenPGP message and verifies the signature inside. The `keys` process decrypts the session key.
 *
 * Only integrity-protected data is released (EFAIL), only within the message's decompression budget, and only with the
 * keys that the caller names. All failures look the same to outsiders; the reason in the report is for the trace. The
 * whole message is held in memory, up to MESSAGE_BYTES_MAX.
 */
import { type Key, LiteralDataPacket, type Message, OnePassSignaturePacket, readMessage } from 'openpgp';
import type { LayerReport } from '#domain/mail/verdict.ts';
import type { OpenPgpSessionKey, PrivateKeyOperations } from '../key-operations/port.ts';
import { decryptAead, hasNativeAead } from './aead-data.ts';
import {
  cipherOfNumber,
  contentCipherName,
  type NamedAlgorithm,
  postQuantumName,
  publicKeyName,
} from './algorithms.ts';
import { isArmoured, readArmour } from './armour.ts';
import {
  DECRYPT_CONFIG,
  type DecompressionBudget,
  decompress,
  parseDecryptedPackets,
  RawCompressedPacket,
} from './compressed.ts';
import { MESSAGE_BYTES_MAX } from './encrypt.ts';
import { parsedKey } from './key-cache.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { allPackets, plainOctets } from './packet-list.ts';
import { bodyOf, type PacketRange, packetsOf, TAG } from './packets.ts';
import { type FindSigners, verifySignatures } from './verify.ts';

// What an encrypted OpenPGP message reveals without a key: its recipients and how its data is protected.

const RECIPIENTS_MAX = 1_000; // As many as an SMTP envelope may have.

interface EncryptedRecipient {
  /** Hex, lower case; null for an anonymous one. */
  readonly keyId: string | null;
  /** The public key algorithm id (RFC 9580 §9.1). */
  readonly algorithm: number;
  /** The raw session key packet. */
  readonly pkesk: Uint8Array;
}

export interface EncryptedParts {
  readonly recipients: readonly EncryptedRecipient[];
  /** `none`: modifications cannot be detected (RFC 9580 §5.7). */
  readonly integrity: 'mdc' | 'aead' | 'none';
  /** SEIPDv2 only: numbers of cipher and AEAD mode. */
  readonly cipher: number | null;
  readonly aead: number | null;
  /** The packet with the encrypted data, the last one of the message. */
  readonly data: PacketRange;
}

/** Null when the message is not encrypted. Throws `malformed` when it is not an OpenPGP message at all. */
function encryptedParts(binary: Uint8Array): EncryptedParts | null {
  const sessionKeys: PacketRange[] = [];
  let onlySessionKeys = true;
  for (const span of packetsOf(binary)) {
    switch (span.tag) {
      case TAG.pkesk:
        if (sessionKeys.length >= RECIPIENTS_MAX) throw new OpenPgpError('too-large', 'too many recipients');
        sessionKeys.push(span);
        break;
      case TAG.seipd:
      case TAG.aeadEncrypted:
      case TAG.symmetricallyEncrypted:
        if (!onlySessionKeys || span.end !== binary.length) {
          throw new OpenPgpError('malformed', 'other packets beside the encrypted ones'); // RFC 9580 §10.3
        }
        return {
          data: span,
          recipients: sessionKeys.map((item) => ({
            ...recipientOf(binary, item),
            pkesk: binary.subarray(item.start, item.end),
          })),
          ...protectionOf(binary, span),
        };
      case TAG.skesk:
      case TAG.marker:
      case TAG.padding:
        break;
      default:
        onlySessionKeys = false;
    }
  }
  return null;
}

function protectionOf(
  binary: Uint8Array,
  { tag, body }: PacketRange,
): Pick<EncryptedParts, 'integrity' | 'cipher' | 'aead'> {
  if (tag === TAG.symmetricallyEncrypted) return { integrity: 'none', cipher: null, aead: null };
  if (tag === TAG.seipd && binary[body] === 1) return { integrity: 'mdc', cipher: null, aead: null };
  // Version, cipher, mode: the same fields in SEIPDv2 and in GnuPG's older AEAD packet.
  return { integrity: 'aead', cipher: binary[body + 1] ?? 0, aead: binary[body + 2] ?? 0 };
}

/** RFC 9580 §5.1.1 (version 3: key id) and §5.1.2 (version 6: key version and fingerprint, or nothing). */
function recipientOf(binary: Uint8Array, { body, end }: PacketRange): Omit<EncryptedRecipient, 'pkesk'> {
  const fields = Buffer.from(binary.subarray(body, end));
  if (fields[0] !== 6) {
    const keyId = fields.toString('hex', 1, 9);
    return { keyId: keyId === '0000000000000000' ? null : keyId, algorithm: fields[9] ?? 0 };
  }
  const length = fields[1] ?? 0;
  const algorithm = fields[2 + length] ?? 0;
  if (length === 0) return { keyId: null, algorithm };
  const fingerprint = fields.subarray(3, 2 + length);
  const isV5OrLater = (fields[2] ?? 0) >= 5;
  const keyId = isV5OrLater
    ? fingerprint.toString('hex', 0, 8)
    : fingerprint.toString('hex', length - 9, length - 1);
  return { keyId, algorithm };
}

export type { DecompressionBudget } from './compressed.ts';

export interface OwnKey {
  readonly keyId: string;
  readonly publicKey: Uint8Array;
}

export interface OpenRequest {
  /** Armoured or binary. The parsed form is cached per array, so it must not change between recipients. */
  readonly message: Uint8Array;
  /** Only the keys of the recipient that the message is decrypted for. A function chooses them by the binary message. */
  readonly ownKeys: readonly OwnKey[] | ((binary: Uint8Array) => Promise<readonly OwnKey[]>);
  readonly keys: Pick<PrivateKeyOperations, 'openPgpSessionKey'>;
  readonly findSigners: FindSigners;
  readonly budget: DecompressionBudget;
  readonly atMs: number;
}

export type DecryptionResult =
  | {
      readonly kind: 'opened';
      readonly content: Uint8Array;
      /** From the literal data packet: untrusted, not covered by a signature, often empty. */
      readonly fileName: string;
      readonly layers: readonly LayerReport[];
    }
  | { readonly kind: 'not-opened'; readonly layers: readonly LayerReport[] };

type EncryptedReport = Extract<LayerReport, { kind: 'encrypted' }>;

/** Never throws because of the message. Rejects if the `keys` process is unavailable. */
export async function openOpenPgp(request: OpenRequest): Promise<DecryptionResult> {
  let read: ParsedMessage;
  try {
    read = parseCached(request.message);
  } catch (error) {
    if (!(error instanceof OpenPgpError)) throw error;
    return notOpened(failedReport(error.message));
  }
  const { binary, parts } = read;
  if (parts === null) return openSigned(binary, request);
  if (parts.integrity === 'none') return notOpened(failedReport('no integrity protection'));
  const ownKeys = typeof request.ownKeys === 'function' ? await request.ownKeys(binary) : request.ownKeys;
  const found = await sessionKeys(parts, ownKeys, request);
  if (found.candidates.length === 0) {
    const [unknownMethod] = parts.recipients.flatMap(({ algorithm }) => postQuantumName(algorithm) ?? []);
    const report = reportOf(parts, found.recipient, null, 'no-key');
    return notOpened({ ...report, ...(unknownMethod && { unknownMethod }) });
  }
  for (const sessionKey of found.candidates) {
    const cipher = parts.cipher === null ? sessionKey.algorithm : cipherOfNumber(parts.cipher);
    const packets = await decrypted(binary, parts, { ...sessionKey, algorithm: cipher });
    if (packets) {
      return readLiteral(packets, request, reportOf(parts, found.recipient, cipher, 'opened'));
    }
  }
  return notOpened({
    ...reportOf(parts, found.recipient, null, 'failed'),
    reason: 'damaged, or not for this key',
    // The library has every other cipher. This is reported only to the recipient, who holds the key.
    ...(found.candidates.some(({ algorithm }) => algorithm === 'idea') && { unknownMethod: 'IDEA' }),
  });
}

interface ParsedMessage {
  readonly binary: Uint8Array;
  readonly parts: EncryptedParts | null;
}

const parsedMessages = new WeakMap<Uint8Array, ParsedMessage>();

function parseCached(message: Uint8Array): ParsedMessage {
  const known = parsedMessages.get(message);
  if (known) return known;
  const binary = binaryOf(message);
  const read = { binary, parts: encryptedParts(binary) };
  parsedMessages.set(message, read);
  return read;
}

/** Removes the armour, if there is any. Throws `OpenPgpError`. */
export function binaryOf(message: Uint8Array): Uint8Array {
  if (message.length > 2 * MESSAGE_BYTES_MAX) throw new OpenPgpError('too-large', 'too large for OpenPGP');
  if (!isArmoured(message)) return message;
  const blocks = readArmour(message);
  if (blocks.length !== 1 || blocks[0]?.type !== 'MESSAGE') {
    throw new OpenPgpError('malformed', 'not exactly one armoured message');
  }
  return blocks[0].binary;
}

interface FoundSessionKeys {
  readonly candidates: readonly OpenPgpSessionKey[];
  /** Algorithm of the key that the message is encrypted to, when it is ours. */
  readonly recipient: NamedAlgorithm | null;
}

async function sessionKeys(
  parts: EncryptedParts,
  ownKeys: readonly OwnKey[],
  request: OpenRequest,
): Promise<FoundSessionKeys> {
  const candidates: OpenPgpSessionKey[] = [];
  let recipient: NamedAlgorithm | null = null;
  for (const ownKey of ownKeys) {
    const key = await parsedKey(ownKey.publicKey);
    const ids = new Set(key.getKeys().map((part) => part.getKeyID().toHex()));
    const entries = parts.recipients.filter(({ keyId }) => keyId === null || ids.has(keyId));
    if (entries.length === 0) continue;
    const addressed = entries.find(({ keyId }) => keyId !== null);
    const pkesk = Buffer.concat(entries.map((entry) => entry.pkesk));
    const sessionKey = await request.keys.openPgpSessionKey({ keyId: ownKey.keyId, pkesk });
    if (!sessionKey) continue;
    candidates.push(sessionKey);
    recipient ??= keyName(key, addressed?.keyId ?? null);
  }
  return { candidates, recipient };
}

function keyName(key: Key, keyId: string | null): NamedAlgorithm | null {
  const part = key.getKeys().find((p) => p.getKeyID().toHex() === keyId) ?? key.subkeys[0];
  return part ? publicKeyName(part.getAlgorithmInfo()) : null;
}

/** Returns null if decryption fails. The cause is deliberately not reported, even internally. */
async function decrypted(
  binary: Uint8Array,
  parts: EncryptedParts,
  sessionKey: OpenPgpSessionKey,
): Promise<unknown[] | null> {
  try {
    if (parts.data.tag === TAG.seipd && hasNativeAead(parts.cipher ?? 0, parts.aead ?? 0)) {
      return await parseDecryptedPackets(decryptAead(bodyOf(binary, parts.data), sessionKey.key));
    }
    const data = binary.subarray(parts.data.start); // Otherwise the library would parse every recipient's entry.
    const message = await readMessage({ binaryMessage: plainOctets(data), config: DECRYPT_CONFIG });
    const decrypt = message as unknown as DecryptingMessage;
    const key = { data: Uint8Array.from(sessionKey.key), algorithm: sessionKey.algorithm };
    return await packetsOfMessage(
      await decrypt.decrypt(undefined, undefined, [key], undefined, DECRYPT_CONFIG),
    );
  } catch {
    return null;
  }
}

const packetsOfMessage = (message: Message<Uint8Array>): Promise<unknown[]> =>
  allPackets((message as unknown as { packets: unknown }).packets);

/** Message.decrypt of openpgp.js, which its typings omit. */
interface DecryptingMessage {
  decrypt(
    decryptionKeys: undefined,
    passwords: undefined,
    sessionKeys: readonly { data: Uint8Array; algorithm: string | null }[],
    date: undefined,
    config: object,
  ): Promise<Message<Uint8Array>>;
}

/** Reads a message that is only signed or only compressed. */
async function openSigned(binary: Uint8Array, request: OpenRequest): Promise<DecryptionResult> {
  let packets: unknown[];
  try {
    const message = await readMessage({ binaryMessage: plainOctets(binary), config: DECRYPT_CONFIG });
    packets = await packetsOfMessage(message);
  } catch (error) {
    return notOpened(failedReport((error as Error).message));
  }
  return readLiteral(packets, request, null);
}

/** Extracts the literal data from decrypted packets and verifies the signature. */
async function readLiteral(
  outer: unknown[],
  request: OpenRequest,
  encrypted: EncryptedReport | null,
): Promise<DecryptionResult> {
  const layers: LayerReport[] = encrypted ? [encrypted] : [];
  const failed = (reason: string): DecryptionResult =>
    notOpened({ ...(encrypted ?? failedReport('')), outcome: 'failed', reason });
  const [first] = outer;
  const compressed = outer.length === 1 && first instanceof RawCompressedPacket;
  let packets = outer;
  try {
    if (compressed) packets = await decompress(first, request.budget);
  } catch {
    return failed('malformed inside');
  }
  if (compressed) layers.push({ kind: 'compressed', technology: 'openpgp' });
  const literals = packets.filter((packet) => packet instanceof LiteralDataPacket);
  const literal = literals[0];
  if (!literal || literals.length > 1) return failed('not exactly one literal');
  const data = literal as unknown as { getBytes(): Uint8Array; getFilename(): string };
  const signatures = packets.filter(
    (packet) => !(packet instanceof LiteralDataPacket || packet instanceof OnePassSignaturePacket),
  );
  if (signatures.length > 0) {
    const { findSigners, atMs } = request;
    layers.push(
      await verifySignatures({ signatures, literal, detached: false, findSigners, atMs, whole: true }),
    );
  }
  return { kind: 'opened', content: data.getBytes(), fileName: data.getFilename(), layers };
}

const notOpened = (report: LayerReport): DecryptionResult => ({ kind: 'not-opened', layers: [report] });

export function failedReport(reason: string): EncryptedReport {
  return {
    kind: 'encrypted',
    technology: 'openpgp',
    algorithms: [],
    weak: [],
    authenticated: false,
    outcome: 'failed',
    reason,
  };
}

function reportOf(
  parts: EncryptedParts,
  recipient: NamedAlgorithm | null,
  cipher: string | null,
  outcome: 'opened' | 'no-key' | 'failed',
): EncryptedReport {
  const names = [
    ...(cipher === null ? [] : [contentCipherName(cipher, parts.aead)]),
    ...(recipient ? [recipient] : []),
  ];
  return {
    kind: 'encrypted',
    technology: 'openpgp',
    algorithms: names.map(({ name }) => name),
    weak: names.filter(({ weak }) => weak).map(({ name }) => name),
    authenticated: true,
    outcome,
  };
}
