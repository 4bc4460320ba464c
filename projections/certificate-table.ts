/**
 * Certificates in a few blocks of memory: some 300 octets each, where objects take a thousand, and a snapshot that is written
 * and read at once. A row becomes an object when somebody asks for it.
 */

import { Buffer } from 'node:buffer';
import type { Certificate, CertificateFacts } from '#domain/pki/certificates/certificate.ts';
import type { TextStore } from './text-store.ts';
import { StoredCertificate } from './text-store.ts';

// Rows of short texts in one block of memory: no text has a head of its own, fingerprints take half, and a snapshot writes and
// reads all at once.

const BYTES_MIN = 64 * 1024;
const NUMBER_BYTES = 3; // Enough for any text of an event.
const HEX = /^(?:[0-9a-f]{2})*$/;

/**
 * Of a row: how many texts, how many octets the fingerprints take (doubled, and one more when they stand there as hex), how many
 * the others; then the length of each text, then the fingerprints and the others without anything in between.
 */
class PackedTexts {
  #bytes = Buffer.alloc(BYTES_MIN);
  #used = 0;

  /** Gives their place. */
  add(fingerprints: readonly string[], others: readonly string[]): number {
    const [first, second] = [fingerprints.join(''), others.join('')];
    const isHex = fingerprints.every((item) => HEX.test(item));
    const firstBytes = isHex ? first.length / 2 : Buffer.byteLength(first);
    const secondBytes = Buffer.byteLength(second);
    const lengths = [...fingerprints, ...others].map((text) => text.length);
    const numbers = [lengths.length, firstBytes * 2 + Number(isHex), secondBytes, ...lengths];
    const place = this.#used;
    this.#used += numbers.length * NUMBER_BYTES + firstBytes + secondBytes;
    if (this.#used > this.#bytes.length) {
      const more = Buffer.alloc(Math.max(this.#bytes.length * 2, this.#used));
      more.set(this.#bytes);
      this.#bytes = more;
    }
    let at = place;
    for (const number of numbers) at = this.#bytes.writeUIntLE(number, at, NUMBER_BYTES);
    at += this.#bytes.write(first, at, isHex ? 'hex' : 'utf8');
    this.#bytes.write(second, at);
    return place;
  }

  /** Fingerprints and others. */
  at(place: number): string[] {
    const count = this.#number(place, 0);
    const first = this.#number(place, 1);
    const from = place + (3 + count) * NUMBER_BYTES;
    const middle = from + (first >> 1);
    const all =
      this.#bytes.toString(first & 1 ? 'hex' : 'utf8', from, middle) +
      this.#bytes.toString('utf8', middle, middle + this.#number(place, 2));
    const texts: string[] = [];
    for (let index = 0, begin = 0; index < count; index++) {
      const end = begin + this.#number(place, 3 + index);
      texts.push(all.slice(begin, end));
      begin = end;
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

  #number(place: number, index: number): number {
    const at = place + index * NUMBER_BYTES;
    return this.#bytes[at]! | (this.#bytes[at + 1]! << 8) | (this.#bytes[at + 2]! << 16);
  }
}

export type CertificateRow = Exclude<Certificate, { status: 'absent' }> & {
  readonly firstPosition: bigint;
  readonly importedBy: string;
};

/** What is the same for thousands: it stands in memory once. */
type Kind = Pick<CertificateRow, 'status' | 'origin' | 'authorityId' | 'trust' | 'importedBy'> &
  Pick<CertificateFacts, 'issuer' | 'usages'>;

/** What few have. */
interface Rare extends Pick<CertificateRow, 'revocation'>, Pick<CertificateFacts, 'keyId'> {
  /** Of a CA: each path looks at all of them. */
  readonly der: string | null;
}

const NOTHING_RARE: Rare = { revocation: null, keyId: null, der: null };

export interface SavedTable {
  readonly names: Uint8Array;
  readonly numbers: Float64Array;
  readonly kinds: readonly Kind[];
  readonly rare: ReadonlyMap<number, Rare>;
}

const ROWS_MIN = 256;
/** Where each number of a row stands. */
const AT = {
  firstPosition: 0,
  trustSince: 1,
  notBefore: 2,
  notAfter: 3,
  names: 4,
  text: 5,
  kind: 6,
} as const;
const NUMBERS = 7;

export class CertificateTable {
  readonly #texts: TextStore;
  /** Of each row: fingerprint, that of the public key, serial number, subject, addresses. */
  readonly #names = new PackedTexts();
  #numbers = new Float64Array(NUMBERS * ROWS_MIN);
  #kinds: Kind[] = [];
  readonly #kindNumbers = new Map<string, number>();
  #rare = new Map<number, Rare>();
  #size = 0;

  constructor(texts: TextStore) {
    this.#texts = texts;
  }

  get size(): number {
    return this.#size;
  }

  /** Gives its row. */
  add(known: CertificateRow): number {
    const { sha256, publicKeySha256, serial, subject, addresses, usages, keyId, der } = known.facts;
    const row = this.#size++;
    if (this.#numbers.length < this.#size * NUMBERS) {
      const more = new Float64Array(this.#numbers.length * 2);
      more.set(this.#numbers);
      this.#numbers = more;
    }
    const isAuthority = usages.includes('ca');
    this.#set(row, 'notBefore', known.facts.notBefore);
    this.#set(row, 'notAfter', known.facts.notAfter);
    this.#set(row, 'names', this.#names.add([sha256, publicKeySha256, serial], [subject, ...addresses]));
    this.#set(row, 'text', isAuthority ? -1 : this.#texts.put(der));
    if (keyId !== null || isAuthority)
      this.#rare.set(row, { revocation: null, keyId, der: isAuthority ? der : null });
    this.change(row, known);
    return row;
  }

  /** After an event about it; what is in the certificate never changes. */
  change(row: number, known: CertificateRow): void {
    this.#set(row, 'firstPosition', Number(known.firstPosition));
    this.#set(row, 'trustSince', known.trustSince);
    this.#set(row, 'kind', this.#kindOf(known));
    const { revocation } = known;
    if (revocation !== null) this.#rare.set(row, { ...(this.#rare.get(row) ?? NOTHING_RARE), revocation });
  }

  at(row: number): CertificateRow {
    const { issuer, usages, ...kind } = this.#kinds[this.#get(row, 'kind')]!;
    const { revocation, keyId, der } = this.#rare.get(row) ?? NOTHING_RARE;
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
      ...kind,
      facts:
        der === null ? new StoredCertificate(facts, this.#texts, this.#get(row, 'text')) : { ...facts, der },
      trustSince: this.#get(row, 'trustSince'),
      revocation,
      firstPosition: BigInt(this.#get(row, 'firstPosition')),
    };
  }

  /** Without the certificates themselves. */
  save(): SavedTable {
    const numbers = this.#numbers.subarray(0, this.#size * NUMBERS);
    return { names: this.#names.save(), numbers, kinds: this.#kinds, rare: this.#rare };
  }

  restore({ names, numbers, kinds, rare }: SavedTable): void {
    this.#names.restore(names);
    this.#numbers = new Float64Array(Math.max(numbers.length, NUMBERS * ROWS_MIN));
    this.#numbers.set(numbers);
    this.#size = numbers.length / NUMBERS;
    this.#kinds = [...kinds];
    this.#kindNumbers.clear();
    for (const [number, kind] of kinds.entries()) this.#kindNumbers.set(JSON.stringify(kind), number);
    this.#rare = new Map(rare);
  }

  #get(row: number, what: keyof typeof AT): number {
    return this.#numbers[row * NUMBERS + AT[what]]!;
  }

  #set(row: number, what: keyof typeof AT, value: number): void {
    this.#numbers[row * NUMBERS + AT[what]] = value;
  }

  #kindOf({ status, origin, authorityId, trust, importedBy, facts }: CertificateRow): number {
    const { issuer, usages } = facts;
    const kind = { status, origin, authorityId, trust, importedBy, issuer, usages };
    const text = JSON.stringify(kind);
    const known = this.#kindNumbers.get(text);
    if (known !== undefined) return known;
    const number = this.#kinds.push(kind) - 1;
    this.#kindNumbers.set(text, number);
    return number;
  }
}
