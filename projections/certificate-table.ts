/**
 * Stores certificates in a few blocks of memory, at about 300 bytes each instead of 1,000 as objects, so that a
 * snapshot is written and read in bulk. Rows become objects on demand.
 */

import { Buffer } from 'node:buffer';
import { memoised } from '#domain/kernel/memoised.ts';
import type { Certificate, CertificateDetails } from '#domain/pki/certificates/certificate.ts';
import { StoredCertificate, type TextStore } from './text-store.ts';

// Rows of short strings are packed into one buffer: there is no per-string overhead, and hex fingerprints take half the
// space.

const BYTES_MIN = 64 * 1024;
const NUMBER_BYTES = 3; // Enough for the length of any string in an event.
const HEX = /^(?:[0-9a-f]{2})*$/;

/**
 * Row layout: the number of strings; the fingerprints' size in bytes (doubled, plus one if they are hex-decoded); the
 * other strings' size; each string's length; then the fingerprints and the other strings, concatenated.
 */
class PackedStrings {
  #bytes = Buffer.alloc(BYTES_MIN);
  #used = 0;

  /** Returns the row's offset. */
  add(fingerprints: readonly string[], otherStrings: readonly string[]): number {
    const fingerprintText = fingerprints.join('');
    const otherText = otherStrings.join('');
    const isHex = fingerprints.every((item) => HEX.test(item));
    const fingerprintBytes = isHex ? fingerprintText.length / 2 : Buffer.byteLength(fingerprintText);
    const otherBytes = Buffer.byteLength(otherText);
    const lengths = [...fingerprints, ...otherStrings].map((text) => text.length);
    const header = [lengths.length, fingerprintBytes * 2 + Number(isHex), otherBytes, ...lengths];
    const offset = this.#used;
    this.#used += header.length * NUMBER_BYTES + fingerprintBytes + otherBytes;
    if (this.#used > this.#bytes.length) {
      const grown = Buffer.alloc(Math.max(this.#bytes.length * 2, this.#used));
      grown.set(this.#bytes);
      this.#bytes = grown;
    }
    let position = offset;
    for (const number of header) position = this.#bytes.writeUIntLE(number, position, NUMBER_BYTES);
    position += this.#bytes.write(fingerprintText, position, isHex ? 'hex' : 'utf8');
    this.#bytes.write(otherText, position);
    return offset;
  }

  /** The row's fingerprints, followed by its other strings. */
  at(offset: number): string[] {
    const count = this.#readNumber(offset, 0);
    const fingerprintHeader = this.#readNumber(offset, 1);
    const fingerprintsStart = offset + (3 + count) * NUMBER_BYTES;
    const othersStart = fingerprintsStart + (fingerprintHeader >> 1);
    const joined =
      this.#bytes.toString(fingerprintHeader & 1 ? 'hex' : 'utf8', fingerprintsStart, othersStart) +
      this.#bytes.toString('utf8', othersStart, othersStart + this.#readNumber(offset, 2));
    const texts: string[] = [];
    for (let index = 0, start = 0; index < count; index++) {
      const end = start + this.#readNumber(offset, 3 + index);
      texts.push(joined.slice(start, end));
      start = end;
    }
    return texts;
  }

  save(): Uint8Array {
    return this.#bytes.subarray(0, this.#used);
  }

  restore(saved: Uint8Array): void {
    this.#bytes = Buffer.alloc(Math.max(saved.length, BYTES_MIN));
    this.#bytes.set(saved);
    this.#used = saved.length;
  }

  #readNumber(offset: number, index: number): number {
    const position = offset + index * NUMBER_BYTES;
    return this.#bytes[position]! | (this.#bytes[position + 1]! << 8) | (this.#bytes[position + 2]! << 16);
  }
}

export type CertificateRow = Exclude<Certificate, { status: 'absent' }> & {
  readonly firstPosition: bigint;
  readonly importedBy: string;
};

/** The fields that thousands of rows share, stored once. */
type SharedFields = Pick<CertificateRow, 'status' | 'origin' | 'authorityId' | 'trust' | 'importedBy'> &
  Pick<CertificateDetails, 'issuer' | 'usages'>;

/** The fields that few rows have. */
interface SparseFields extends Pick<CertificateRow, 'revocation'>, Pick<CertificateDetails, 'keyId'> {
  /** Kept in memory for CAs, because path building reads them all. */
  readonly der: string | null;
}

const NO_SPARSE_FIELDS: SparseFields = { revocation: null, keyId: null, der: null };

export interface SavedTable {
  readonly names: Uint8Array;
  readonly numbers: Float64Array;
  /** The distinct combinations of shared fields. */
  readonly sharedFields: readonly SharedFields[];
  /** The sparse fields, by row. */
  readonly sparseFields: ReadonlyMap<number, SparseFields>;
}

const ROWS_MIN = 256;
/** The offset of each number within a row. */
const OFFSETS = {
  firstPosition: 0,
  trustSince: 1,
  notBefore: 2,
  notAfter: 3,
  names: 4,
  text: 5,
  sharedFields: 6,
} as const;
const NUMBERS_PER_ROW = 7;

export class CertificateTable {
  #texts: TextStore;
  /** Per row: fingerprint, public key digest, serial number, subject, addresses. */
  readonly #names = new PackedStrings();
  #numbers = new Float64Array(NUMBERS_PER_ROW * ROWS_MIN);
  #sharedFields: SharedFields[] = [];
  readonly #sharedFieldIndexes = new Map<string, number>();
  #sparseFields = new Map<number, SparseFields>();
  #size = 0;

  constructor(texts: TextStore) {
    this.#texts = texts;
  }

  setTextStore(texts: TextStore): void {
    this.#texts = texts;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns the new row's index. */
  add(certificate: CertificateRow): number {
    const { sha256, publicKeySha256, serial, subject, addresses, usages, keyId, der } = certificate.facts;
    const row = this.#size++;
    if (this.#numbers.length < this.#size * NUMBERS_PER_ROW) {
      const grown = new Float64Array(this.#numbers.length * 2);
      grown.set(this.#numbers);
      this.#numbers = grown;
    }
    const isCa = usages.includes('ca');
    this.#set(row, 'notBefore', certificate.facts.notBefore);
    this.#set(row, 'notAfter', certificate.facts.notAfter);
    this.#set(row, 'names', this.#names.add([sha256, publicKeySha256, serial], [subject, ...addresses]));
    this.#set(row, 'text', isCa ? -1 : this.#texts.put(der));
    if (keyId !== null || isCa)
      this.#sparseFields.set(row, { revocation: null, keyId, der: isCa ? der : null });
    this.update(row, certificate);
    return row;
  }

  /** Updates a row's state. The certificate's contents never change. */
  update(row: number, certificate: CertificateRow): void {
    this.#set(row, 'firstPosition', Number(certificate.firstPosition));
    this.#set(row, 'trustSince', certificate.trustSince);
    this.#set(row, 'sharedFields', this.#internSharedFields(certificate));
    const { revocation } = certificate;
    if (revocation !== null)
      this.#sparseFields.set(row, { ...(this.#sparseFields.get(row) ?? NO_SPARSE_FIELDS), revocation });
  }

  at(row: number): CertificateRow {
    const { issuer, usages, ...shared } = this.#sharedFields[this.#get(row, 'sharedFields')]!;
    const { revocation, keyId, der } = this.#sparseFields.get(row) ?? NO_SPARSE_FIELDS;
    const names = this.#names.at(this.#get(row, 'names'));
    const [sha256, publicKeySha256, serial, subject] = names as [string, string, string, string];
    const facts = {
      sha256,
      addresses: names.slice(4),
      subject,
      issuer,
      serial,
      notBefore: this.#get(row, 'notBefore'),
      notAfter: this.#get(row, 'notAfter'),
      usages,
      publicKeySha256,
      keyId,
    };
    return {
      ...shared,
      facts:
        der === null ? new StoredCertificate(facts, this.#texts, this.#get(row, 'text')) : { ...facts, der },
      trustSince: this.#get(row, 'trustSince'),
      revocation,
      firstPosition: BigInt(this.#get(row, 'firstPosition')),
    };
  }

  /** Excludes the certificates' DER, which is in the text store. */
  save(): SavedTable {
    const numbers = this.#numbers.subarray(0, this.#size * NUMBERS_PER_ROW);
    return {
      names: this.#names.save(),
      numbers,
      sharedFields: this.#sharedFields,
      sparseFields: this.#sparseFields,
    };
  }

  restore({ names, numbers, sharedFields, sparseFields }: SavedTable): void {
    this.#names.restore(names);
    this.#numbers = new Float64Array(Math.max(numbers.length, NUMBERS_PER_ROW * ROWS_MIN));
    this.#numbers.set(numbers);
    this.#size = numbers.length / NUMBERS_PER_ROW;
    this.#sharedFields = [...sharedFields];
    this.#sharedFieldIndexes.clear();
    for (const [index, shared] of sharedFields.entries())
      this.#sharedFieldIndexes.set(JSON.stringify(shared), index);
    this.#sparseFields = new Map(sparseFields);
  }

  #get(row: number, field: keyof typeof OFFSETS): number {
    return this.#numbers[row * NUMBERS_PER_ROW + OFFSETS[field]]!;
  }

  #set(row: number, field: keyof typeof OFFSETS, value: number): void {
    this.#numbers[row * NUMBERS_PER_ROW + OFFSETS[field]] = value;
  }

  #internSharedFields({ status, origin, authorityId, trust, importedBy, facts }: CertificateRow): number {
    const { issuer, usages } = facts;
    const shared = { status, origin, authorityId, trust, importedBy, issuer, usages };
    return memoised(
      this.#sharedFieldIndexes,
      JSON.stringify(shared),
      () => this.#sharedFields.push(shared) - 1,
    );
  }
}
