/**
 * The parts of the Protocol Buffers wire format that etcd's messages need: varints, bytes and nested messages.
 *
 * Hand-written because general libraries silently drop a misspelt field and encode an unknown enum name as 0, and
 * because we need int64 as bigint. A message is built as a tree of known sizes and copied once, as in `der-writer.ts`.
 */
const VARINT = 0;
const FIXED64 = 1;
const LENGTH_DELIMITED = 2;
const FIXED32 = 5;

const VARINT_BYTES_MAX = 10;

interface Node {
  readonly sizeBytes: number;
  readonly tag: number;
  readonly contentBytes: number;
  readonly content: bigint | Uint8Array | readonly Field[];
}

/** Null for a field with its default value, which proto3 omits. */
export type Field = Node | null;

export type MessageFields = readonly Field[];

/** int64, uint64, enum or bool; left out when 0. */
export const integer = (fieldNumber: number, value: bigint | number): Field =>
  BigInt(value) === 0n ? null : oneofInteger(fieldNumber, value);

/** A member of a oneof: written even when it is 0. */
export function oneofInteger(fieldNumber: number, value: bigint | number): Field {
  const content = BigInt.asUintN(64, BigInt(value));
  const tag = (fieldNumber << 3) | VARINT;
  const contentBytes = varintBytes(content);
  return { tag, content, contentBytes, sizeBytes: varintBytes(tag) + contentBytes };
}

export const flag = (fieldNumber: number, value: boolean): Field => integer(fieldNumber, value ? 1 : 0);

export const bytes = (fieldNumber: number, value: Uint8Array): Field =>
  value.length === 0 ? null : delimited(fieldNumber, value.length, value);

export const text = (fieldNumber: number, value: string): Field =>
  bytes(fieldNumber, Buffer.from(value, 'utf8'));

/** Written even if empty, because an empty message differs from an absent one. */
export function message(fieldNumber: number, fields: MessageFields): Field {
  return delimited(fieldNumber, contentBytes(fields), fields);
}

function delimited(fieldNumber: number, contentBytes: number, content: Uint8Array | MessageFields): Node {
  const tag = (fieldNumber << 3) | LENGTH_DELIMITED;
  const sizeBytes = varintBytes(tag) + varintBytes(contentBytes) + contentBytes;
  return { tag, content, contentBytes, sizeBytes };
}

export function encode(fields: MessageFields): Buffer {
  const target = Buffer.allocUnsafe(contentBytes(fields));
  writeFields(target, 0, fields);
  return target;
}

function contentBytes(fields: MessageFields): number {
  let size = 0;
  for (const field of fields) size += field?.sizeBytes ?? 0;
  return size;
}

function writeFields(target: Buffer, start: number, fields: MessageFields): number {
  let offset = start;
  for (const field of fields) {
    if (!field) continue;
    offset = writeVarint(target, offset, field.tag);
    const { content } = field;
    if (typeof content === 'bigint') {
      offset = writeVarint(target, offset, content);
      continue;
    }
    offset = writeVarint(target, offset, field.contentBytes);
    if (content instanceof Uint8Array) {
      target.set(content, offset);
      offset += content.length;
    } else offset = writeFields(target, offset, content);
  }
  return offset;
}

function varintBytes(value: number | bigint): number {
  let size = 1;
  for (let rest = BigInt(value); rest > 0x7fn; rest >>= 7n) size += 1;
  return size;
}

function writeVarint(target: Buffer, start: number, value: number | bigint): number {
  let offset = start;
  let rest = BigInt(value);
  for (; rest > 0x7fn; rest >>= 7n) target[offset++] = Number(rest & 0x7fn) | 0x80;
  target[offset++] = Number(rest);
  return offset;
}

/** A malformed message: either side has a bug, or the server is not etcd. */
export class ProtobufError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'ProtobufError';
  }
}

/**
 * Reads a message field by field: `while (reader.next()) switch (reader.number) …`. Fields that are not read are
 * skipped, so newer servers may send fields we do not know.
 */
export class FieldReader {
  number = 0;
  readonly #bytes: Uint8Array;
  #offset = 0;
  #wireType = VARINT;
  #valueConsumed = true;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  next(): boolean {
    if (!this.#valueConsumed) this.#skip();
    if (this.#offset >= this.#bytes.length) return false;
    const tag = Number(this.#varint());
    this.number = Math.floor(tag / 8);
    this.#wireType = tag % 8;
    this.#valueConsumed = false;
    return true;
  }

  /** int64. */
  integer(): bigint {
    return BigInt.asIntN(64, this.#value());
  }

  unsigned(): bigint {
    return BigInt.asUintN(64, this.#value());
  }

  flag(): boolean {
    return this.#value() !== 0n;
  }

  /** A view, not a copy. */
  bytes(): Uint8Array {
    this.#expect(LENGTH_DELIMITED);
    return this.#take(Number(this.#varint()));
  }

  text(): string {
    const { buffer, byteOffset, length } = this.bytes();
    return Buffer.from(buffer, byteOffset, length).toString('utf8');
  }

  message(): FieldReader {
    return new FieldReader(this.bytes());
  }

  #value(): bigint {
    this.#expect(VARINT);
    return this.#varint();
  }

  #expect(wireType: number): void {
    if (this.#wireType !== wireType)
      throw new ProtobufError(`field ${this.number} has wire type ${this.#wireType}, not ${wireType}`);
    this.#valueConsumed = true;
  }

  #skip(): void {
    this.#valueConsumed = true;
    if (this.#wireType === VARINT) this.#varint();
    else if (this.#wireType === LENGTH_DELIMITED) this.#take(Number(this.#varint()));
    else if (this.#wireType === FIXED64) this.#take(8);
    else if (this.#wireType === FIXED32) this.#take(4);
    else throw new ProtobufError(`field ${this.number} has the unknown wire type ${this.#wireType}`);
  }

  #take(length: number): Uint8Array {
    const end = this.#offset + length;
    if (end > this.#bytes.length) throw new ProtobufError('a field extends past the end of the message');
    const taken = this.#bytes.subarray(this.#offset, end);
    this.#offset = end;
    return taken;
  }

  #varint(): bigint {
    // Up to seven bytes fit a number exactly. Revisions and lengths are that short; lease and member ids are not.
    let low = 0;
    let scale = 1;
    let high = 0n;
    for (let count = 0; count < VARINT_BYTES_MAX; count += 1) {
      const byte = this.#bytes[this.#offset++];
      if (byte === undefined) throw new ProtobufError('a number extends past the end of the message');
      if (count < 7) {
        low += (byte & 0x7f) * scale;
        scale *= 128;
      } else high |= BigInt(byte & 0x7f) << BigInt(7 * count);
      if (byte < 0x80) return count < 7 ? BigInt(low) : BigInt(low) | high;
    }
    throw new ProtobufError('a number is longer than ten bytes');
  }
}
