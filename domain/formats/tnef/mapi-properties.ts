/** Reads the MAPI property lists in `winmail.dat` ([MS-OXTNEF] §2.1.3.4). Property IDs are those of [MS-OXPROPS]. */
import type { Buffer } from 'node:buffer';
import { type ByteCursor, TnefError } from './byte-cursor.ts';
import { decodeCodePage, isCharsetGuessed } from './code-page.ts';

const TYPE = { boolean: 0x000b, object: 0x000d, string8: 0x001e, unicode: 0x001f, binary: 0x0102 } as const;
/** [MS-OXCDATA] §2.11.1: the size of each fixed-length type, padded to four octets. */
const FIXED_BYTES: Readonly<Record<number, number>> = {
  2: 4, // PtypInteger16
  3: 4, // PtypInteger32
  4: 4, // PtypFloating32
  5: 8, // PtypFloating64
  6: 8, // PtypCurrency
  7: 8, // PtypFloatingTime
  10: 4, // PtypErrorCode
  11: 4, // PtypBoolean
  20: 8, // PtypInteger64
  64: 8, // PtypTime
  72: 16, // PtypGuid
};
const VARIABLE_LENGTH_TYPES: ReadonlySet<number> = new Set([
  TYPE.object,
  TYPE.string8,
  TYPE.unicode,
  TYPE.binary,
]);
const MULTI_VALUE_FLAG = 0x1000;
/** IDs from here on are named properties, followed by their property set and name. */
const FIRST_NAMED_ID = 0x8000;
const GUID_BYTES = 16;

interface Property {
  readonly type: number;
  readonly value: Buffer;
}

export class MapiProperties {
  readonly #byId = new Map<string, Property>();
  /** The code page of non-Unicode strings. */
  readonly #codePage: number;

  constructor(codePage: number) {
    this.#codePage = codePage;
  }

  /** Reads one list, keeping the first value of each property. Throws TnefError. */
  read(cursor: ByteCursor): this {
    for (let remaining = cursor.u32(); remaining > 0; remaining -= 1) {
      const tag = cursor.u32(); // The ID in the upper half, and the type in the lower.
      const type = tag & 0xffff & ~MULTI_VALUE_FLAG;
      const id = tag >>> 16;
      const key = id >= FIRST_NAMED_ID ? readNamedKey(cursor) : `${id}`;
      const fixedBytes = FIXED_BYTES[type];
      const isVariable = VARIABLE_LENGTH_TYPES.has(type);
      if (!isVariable && fixedBytes === undefined)
        throw new TnefError('it contains an unknown MAPI property type');
      const count = isVariable || (tag & MULTI_VALUE_FLAG) !== 0 ? cursor.u32() : 1;
      for (let i = 0; i < count; i += 1) {
        const value = fixedBytes === undefined ? readSizedValue(cursor) : cursor.take(fixedBytes);
        if (i === 0 && !this.#byId.has(key)) this.#byId.set(key, { type, value });
      }
    }
    return this;
  }

  /** Whether a string is in an unknown code page. */
  get hasGuessedText(): boolean {
    return [...this.#byId.values()].some(
      ({ type, value }) => type === TYPE.string8 && isCharsetGuessed(this.#codePage, value),
    );
  }

  /** Empty if the property is absent. */
  text(id: number | string): string {
    const property = this.#byId.get(`${id}`);
    if (property === undefined) return '';
    const { type, value } = property;
    if (type !== TYPE.unicode && type !== TYPE.string8) return '';
    const text = type === TYPE.unicode ? value.toString('utf16le') : decodeCodePage(this.#codePage, value);
    return truncateAtNul(text);
  }

  /** The raw value of a binary or 8-bit string property. */
  octets(id: number | string): Buffer | null {
    const property = this.#byId.get(`${id}`);
    return property === undefined || property.type === TYPE.object || property.type === TYPE.unicode
      ? null
      : property.value;
  }

  /** An embedded object's interface ID and data. */
  object(id: number): { readonly kind: string; readonly octets: Buffer } | null {
    const property = this.#byId.get(`${id}`);
    if (property?.type !== TYPE.object || property.value.length < GUID_BYTES) return null;
    const { value } = property;
    return { kind: value.toString('hex', 0, GUID_BYTES), octets: value.subarray(GUID_BYTES) };
  }

  number(id: number | string): number | null {
    const value = this.#byId.get(`${id}`)?.value;
    return value === undefined || value.length !== 4 ? null : value.readInt32LE(0);
  }

  isTrue(id: number | string): boolean {
    const property = this.#byId.get(`${id}`);
    return property?.type === TYPE.boolean && property.value.readUInt16LE(0) !== 0;
  }

  /** Reads a FILETIME (units of 100 ns since 1601). Null if it is absent or implausible. */
  timeMs(id: number | string): number | null {
    const value = this.#byId.get(`${id}`)?.value;
    if (value?.length !== 8) return null;
    const ms = Number(value.readBigUInt64LE(0) / 10_000n) - EPOCH_MS;
    return ms >= 0 && ms < YEAR_3000_MS ? ms : null;
  }
}

const EPOCH_MS = 11_644_473_600_000; // From 1601 to 1970.
const YEAR_3000_MS = 32_503_680_000_000;

/** Cuts a string at its terminating NUL. */
export const truncateAtNul = (text: string): string => {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
};

/** The key of a named property in `MapiProperties`. `set` is the property set's GUID in hex, in stored byte order. */
export const namedPropertyKey = (set: string, id: number): string => `${set}/${id}`;

function readNamedKey(cursor: ByteCursor): string {
  const set = cursor.take(GUID_BYTES).toString('hex');
  if (cursor.u32() === 0) return namedPropertyKey(set, cursor.u32());
  return `${set}/"${truncateAtNul(readSizedValue(cursor).toString('utf16le'))}"`;
}

function readSizedValue(cursor: ByteCursor): Buffer {
  const sizeBytes = cursor.u32();
  const value = cursor.take(sizeBytes);
  const paddingBytes = -sizeBytes & 3; // To a multiple of four.
  cursor.take(Math.min(paddingBytes, cursor.remaining)); // The last value may lack its padding.
  return value;
}
