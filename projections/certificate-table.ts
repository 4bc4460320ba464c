/**
 * Certificates in a few blocks of memory: some 300 octets each, where objects take a thousand, and a snapshot that is written
 * and read at once. A row becomes an object when somebody asks for it.
 */
import type { Certificate, CertificateFacts } from '#domain/pki/certificates/certificate.ts';
import { PackedTexts } from './packed-texts.ts';
import { StoredCertificate } from './stored-facts.ts';
import type { TextStore } from './text-store.ts';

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
