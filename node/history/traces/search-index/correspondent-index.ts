/**
 * The correspondents of one trace index, in memory: its distinct terms of the field `correspondent` (correspondent-terms.ts). They are
 * read once, without the messages, and then follow every write.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import { KnownAddresses } from '#domain/policy/correspondents/known-addresses.ts';
import { spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import {
  type CorrespondentTerm,
  formatCorrespondentTerm,
  parseCorrespondentTerm,
} from '#node/history/traces/model/correspondent-terms.ts';
import { toTerm } from '#node/history/traces/model/trace-terms.ts';
import { isKnownTerm } from './address-list.ts';
import type { Write } from './trace-keys.ts';
import type { Store } from './trace-postings.ts';

const PREFIX = `term!${toTerm('correspondent', '')}`;
const KEYS_PER_READ = 1000;
const MESSAGES_MAX = 20;

const extractValue = (key: string): string => key.slice(PREFIX.length, key.indexOf('\u0000'));

export class CorrespondentIndex {
  readonly #addressesByScope = new Map<string, KnownAddresses>();
  /** The values of the other kinds of term. */
  readonly #listsAndBounces = new Set<string>();

  /** Nothing may be written meanwhile. */
  static async load(store: Store, closeSignal: AbortSignal): Promise<CorrespondentIndex> {
    const index = new CorrespondentIndex();
    for (let after = PREFIX; ; ) {
      closeSignal.throwIfAborted();
      const keys = await store.keys({ gt: after, lt: `${PREFIX}\uffff`, limit: KEYS_PER_READ }).all();
      if (keys.length === 0) return index;
      for (const value of new Set(keys.map(extractValue))) index.#set(value, 'add');
      after = `${PREFIX}${extractValue(keys.at(-1)!)}\u0001`; // Skips that term's other messages.
    }
  }

  /** Call this after each write to the store, and before the next. */
  async follow(store: Store, writes: readonly Write[]): Promise<void> {
    const deleted = new Set<string>();
    for (const { type, key } of writes) {
      if (!key.startsWith(PREFIX)) continue;
      if (type === 'put') this.#set(extractValue(key), 'add');
      else deleted.add(extractValue(key));
    }
    for (const value of deleted)
      if (!(await isKnownTerm(store, toTerm('correspondent', value)))) this.#set(value, 'delete');
  }

  getAddresses(scope: string): KnownAddresses {
    return memoised(this.#addressesByScope, scope, () => new KnownAddresses());
  }

  hasList(scope: string, digest: string, author: string): boolean {
    return this.#has({ kind: 'list', scope, subject: digest, author });
  }

  hasBounce(address: string): boolean {
    return this.#has({ kind: 'bounce', scope: '', subject: address, author: '' });
  }

  #has(term: CorrespondentTerm): boolean {
    return this.#listsAndBounces.has(formatCorrespondentTerm(term).toLowerCase());
  }

  #set(value: string, change: 'add' | 'delete'): void {
    const { kind, scope, subject, author } = parseCorrespondentTerm(value);
    if (kind === 'address') this.getAddresses(scope)[change](subject, author);
    else this.#listsAndBounces[change](value);
  }
}

/** The spool ids of some of the messages that make the address known. */
export async function findCorrespondence(store: Store, scope: string, address: string): Promise<string[]> {
  const prefix = PREFIX + formatCorrespondentTerm({ kind: 'address', scope, subject: address, author: '' });
  const keys = await store.keys({ gt: prefix, lt: `${prefix}\uffff`, limit: MESSAGES_MAX }).all();
  return keys.map((key) => spoolIdFromTimeKey(key.slice(key.indexOf('\u0000') + 1)));
}
