/** Our private keys by id, owner and fingerprint. Holds only their public data. */

import { COMPANY_KEY_STREAM, companyKeyDecider } from '#domain/pki/keys/company-key.ts';
import {
  hasSuccessor,
  type KeyDetails,
  type KeyRecord,
  keyRecordDecider,
} from '#domain/pki/keys/key-record.ts';
import { evolve } from './folds.ts';
import { IdIndex } from './id-index.ts';
import { type Projection, type RecordedEvent, streamId } from './recorded-event.ts';

export type OwnKey = Exclude<KeyRecord, { status: 'absent' }>;

export const ownerName = ({ owner }: KeyDetails): string =>
  owner.kind === 'person' ? owner.address : owner.id;

/** The record of a user's OpenPGP key from before a renewal. Its successor has all its parts. */
export const isSuperseded = (key: OwnKey): boolean => key.facts.owner.kind === 'person' && hasSuccessor(key);

interface SavedOwnKeys {
  readonly all: ReadonlyMap<string, OwnKey>;
  readonly companyKeyId: string | null;
}

export class OwnKeysProjection implements Projection<SavedOwnKeys> {
  readonly #keys = new Map<string, OwnKey>();
  readonly #byAddress = new IdIndex();
  readonly #byFingerprint = new IdIndex();
  #companyKeyId: string | null = null;

  apply(event: RecordedEvent): void {
    if (event.stream === COMPANY_KEY_STREAM) {
      this.#companyKeyId = evolve(companyKeyDecider, this.#companyKeyId, event);
      return;
    }
    const keyId = streamId(event, 'key');
    if (keyId === null) return;
    const before = this.#keys.get(keyId) ?? keyRecordDecider.initialState;
    const after = evolve(keyRecordDecider, before, event);
    // An erasure blanks the public key in the log.
    if (after.status === 'absent' || after.facts.publicKey === '') this.#remove(keyId);
    else if (before.status === 'absent') this.#add(keyId, after);
    else this.#keys.set(keyId, after);
  }

  #remove(keyId: string): void {
    const { owner, fingerprint } = this.#keys.get(keyId)?.facts ?? {};
    this.#keys.delete(keyId);
    if (owner?.kind === 'person') this.#byAddress.remove(owner.address.toLowerCase(), keyId);
    if (fingerprint !== undefined) this.#byFingerprint.remove(fingerprint, keyId);
  }

  #add(keyId: string, key: OwnKey): void {
    this.#keys.set(keyId, key);
    const { owner, fingerprint } = key.facts;
    if (owner.kind === 'person') this.#byAddress.add(owner.address.toLowerCase(), keyId);
    if (fingerprint !== undefined) this.#byFingerprint.add(fingerprint, keyId);
  }

  save(): SavedOwnKeys {
    return { all: this.#keys, companyKeyId: this.#companyKeyId };
  }

  restore(saved: SavedOwnKeys): void {
    this.#keys.clear();
    this.#byAddress.clear();
    this.#byFingerprint.clear();
    for (const [keyId, key] of saved.all) this.#add(keyId, key);
    this.#companyKeyId = saved.companyKeyId;
  }

  /** The key that certifies the others, or null until it is created. */
  companyKey(): OwnKey | null {
    return this.#companyKeyId === null ? null : this.get(this.#companyKeyId);
  }

  get(keyId: string): OwnKey | null {
    return this.#keys.get(keyId) ?? null;
  }

  /**
   * In the order they became known, including retired and revoked keys, which still decrypt old mail. The superseded
   * record of a renewed OpenPGP key is omitted, since its successor has all its secrets.
   */
  listByAddress(address: string): OwnKey[] {
    const keys = this.#byAddress.get(address.toLowerCase()).map((id) => this.#keys.get(id)!);
    return keys.filter((key) => !hasSuccessor(key));
  }

  /** All records for an OpenPGP primary key: one per owner and per renewal. */
  listByFingerprint(fingerprint: string): OwnKey[] {
    return this.#byFingerprint.get(fingerprint).map((id) => this.#keys.get(id)!);
  }

  /** The key's current record. */
  findByFingerprint(fingerprint: string): OwnKey | null {
    const records = this.listByFingerprint(fingerprint);
    return records.findLast(({ status }) => status !== 'retired') ?? records.at(-1) ?? null;
  }

  all(): Iterable<OwnKey> {
    return this.#keys.values();
  }
}
