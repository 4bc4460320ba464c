/** Parses the parts of an OpenPGP message that need no key: its recipients and how its data is protected. */
import { concatChunks, totalByteLength } from '#domain/formats/mime/text.ts';
import { dearmour, dearmourChunks, IrregularArmourError } from './armoured-message.ts';
import { IN_MEMORY_BYTES_MAX, type Source, toChunks } from './chunks.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { packetBodies, splitPackets } from './packet-splitter.ts';
import { packet, TAG } from './packets.ts';

const RECIPIENTS_MAX = 1_000; // As many as an SMTP envelope may have.
const BUFFERED_CHUNKS_MAX = 10_000;
/** Version, cipher, mode: the same fields in SEIPDv2 and in GnuPG's older AEAD packet. */
const HEAD_BYTES = 3;

export const ENCRYPTED_TAGS: readonly number[] = [TAG.seipd, TAG.aeadEncrypted, TAG.symmetricallyEncrypted];
const TAGS_BEFORE_DATA: readonly number[] = [TAG.pkesk, TAG.skesk, TAG.marker, TAG.padding];

interface EncryptedRecipient {
  /** Hex, lower case; null for an anonymous one. */
  readonly keyId: string | null;
  /** The public key algorithm id (RFC 9580 §9.1). */
  readonly algorithm: number;
  /** The session key packet. */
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
  readonly data: { readonly tag: number; readonly sizeBytes: number; body(): Iterable<Uint8Array> };
}

export interface ParsedMessage {
  /** The message without its armour. */
  binary(): Iterable<Uint8Array>;
  /** Null when the message is not encrypted. */
  readonly parts: EncryptedParts | null;
}

const parsedMessages = new WeakMap<Source, ParsedMessage>();

/** Reads the message to its end. Throws `OpenPgpError` if it is too large or not an OpenPGP message at all. */
export function parseOpenPgpMessage(message: Source): ParsedMessage {
  const parsed = parsedMessages.get(message) ?? parse(message);
  parsedMessages.set(message, parsed);
  return parsed;
}

function parse(message: Source): ParsedMessage {
  const fromBinary = (binary: ParsedMessage['binary']): ParsedMessage => ({
    binary,
    parts: readEncryptedParts(binary),
  });
  try {
    return fromBinary(() => dearmourChunks(toChunks(message)));
  } catch (error) {
    if (!(error instanceof IrregularArmourError)) throw error;
    const dearmoured = dearmour(concatChunks(toChunks(message)));
    return fromBinary(() => [dearmoured]);
  }
}

/** Measures the body of the data packet, and keeps its chunks as far as the limits allow. */
class BodyBuffer {
  readonly chunks: Uint8Array[] = [];
  sizeBytes = 0;

  add(chunk: Uint8Array): void {
    if (this.sizeBytes <= IN_MEMORY_BYTES_MAX && this.chunks.length < BUFFERED_CHUNKS_MAX)
      this.chunks.push(chunk);
    this.sizeBytes += chunk.length;
  }

  get isComplete(): boolean {
    return totalByteLength(this.chunks) === this.sizeBytes;
  }
}

/** The chunks of `binary` are retained. */
function readEncryptedParts(binary: ParsedMessage['binary']): EncryptedParts | null {
  const sessionKeys: Uint8Array[][] = [];
  const body = new BodyBuffer();
  let mayDataFollow = true;
  let dataTag: number | null = null;
  for (const { tag, isStart, octets } of splitPackets(binary())) {
    if (isStart) {
      const isData = ENCRYPTED_TAGS.includes(tag);
      if (dataTag !== null || (isData && !mayDataFollow))
        throw new OpenPgpError('malformed', 'unexpected packets alongside the encrypted data'); // RFC 9580 §10.3
      if (tag === TAG.pkesk) sessionKeys.push([]);
      if (sessionKeys.length > RECIPIENTS_MAX) throw new OpenPgpError('too-large', 'too many recipients');
      if (isData) dataTag = tag;
      mayDataFollow &&= TAGS_BEFORE_DATA.includes(tag);
    } else if (tag === TAG.pkesk) sessionKeys.at(-1)?.push(octets);
    else if (tag === dataTag) body.add(octets);
  }
  if (dataTag === null) return null;
  return {
    recipients: sessionKeys.map((chunks) => ({
      ...readRecipient(Buffer.concat(chunks)),
      pkesk: packet(TAG.pkesk, ...chunks),
    })),
    ...readProtection(dataTag, Buffer.concat(body.chunks.slice(0, HEAD_BYTES), HEAD_BYTES)),
    data: {
      tag: dataTag,
      sizeBytes: body.sizeBytes,
      body: body.isComplete ? replay(body.chunks) : reread(binary, dataTag),
    },
  };
}

const replay = (chunks: readonly Uint8Array[]) => (): Iterable<Uint8Array> => chunks;

const reread = (binary: ParsedMessage['binary'], dataTag: number) => (): Iterable<Uint8Array> =>
  packetBodies(binary(), dataTag);

function readProtection(
  tag: number,
  [version, cipher = 0, aead = 0]: Uint8Array,
): Pick<EncryptedParts, 'integrity' | 'cipher' | 'aead'> {
  if (tag === TAG.symmetricallyEncrypted) return { integrity: 'none', cipher: null, aead: null };
  if (tag === TAG.seipd && version === 1) return { integrity: 'mdc', cipher: null, aead: null };
  return { integrity: 'aead', cipher, aead };
}

/** RFC 9580 §5.1.1 (version 3: key id) and §5.1.2 (version 6: key version and fingerprint, or nothing). */
function readRecipient(fields: Buffer): Omit<EncryptedRecipient, 'pkesk'> {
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
