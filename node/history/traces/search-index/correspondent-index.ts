/**
 * The correspondents of one trace index, in memory: its distinct terms of the field `correspondent` (correspondent-terms.ts). They are
 * read once, from correspondent-list.ts, and then follow every write.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import { KnownAddresses } from '#domain/policy/correspondents/known-addresses.ts';
import { spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import {
  type CorrespondentTerm,
  formatCorrespondentTerm,
  parseCorrespondentTerm,
} from '#node/history/traces/model/correspondent-terms.ts';
import { LIST_PREFIX, TERM_PREFIX } from './correspondent-list.ts';
import type { Store, Write } from './trace-postings.ts';

const KEYS_PER_READ = 1000;
const MESSAGES_MAX = 20;

export class CorrespondentIndex {
  readonly #addressesByScope = new Map<string, KnownAddresses>();
  readonly #otherTerms = new Set<string>();

  /** Nothing may be written meanwhile. */
  static async load(store: Store, closeSignal: AbortSignal): Promise<CorrespondentIndex> {
    const index = new CorrespondentIndex();
    const keys = store.keys({ gt: LIST_PREFIX, lt: `${LIST_PREFIX}\uffff`, highWaterMarkBytes: 256 * 1024 });
    try {
      for (;;) {
        closeSignal.throwIfAborted();
        const batch = await keys.nextv(KEYS_PER_READ);
        if (batch.length === 0) return index;
        for (const key of batch) index.#set(key, 'add');
      }
    } finally {
      await keys.close();
    }
  }

  /** Takes the writes of `buildListWrites`, once they are stored. */
  follow(listWrites: readonly Write[]): void {
    for (const { type, key } of listWrites) this.#set(key, type === 'put' ? 'add' : 'delete');
  }

  getAddresses(scope: string): KnownAddresses {
    return memoised(this.#addressesByScope, scope, () => new KnownAddresses());
  }

  hasList(scope: string, digest: string, author: string): boolean {
    return this.#has({ kind: 'list', scope, subject: digest, author });
  }

  hasFailure(address: string): boolean {
    return this.#has({ kind: 'failure', scope: '', subject: address, author: '' });
  }

  #has(term: CorrespondentTerm): boolean {
    return this.#otherTerms.has(formatCorrespondentTerm(term).toLowerCase());
  }

  #set(key: string, change: 'add' | 'delete'): void {
    const value = key.slice(LIST_PREFIX.length);
    const { kind, scope, subject, author } = parseCorrespondentTerm(value);
    if (kind === 'address') this.getAddresses(scope)[change](subject, author);
    else if (kind === 'confirmed') this.getAddresses(scope).confirmed[change](subject);
    else this.#otherTerms[change](value);
  }
}

/** The spool ids of some of the messages that have this term. An empty author stands for any. */
export async function findCorrespondence(store: Store, term: CorrespondentTerm): Promise<string[]> {
  const prefix = TERM_PREFIX + formatCorrespondentTerm(term);
  const keys = await store.keys({ gt: prefix, lt: `${prefix}\uffff`, limit: MESSAGES_MAX }).all();
  return keys.map((key) => spoolIdFromTimeKey(key.slice(key.indexOf('\u0000') + 1)));
}
