/** Where keys of partners are looked for. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  KEY_SEARCH_STREAM,
  type KeySearch,
  type KeySearchSet,
  keySearchDecider,
} from '#domain/pki/partners/key-search.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

export class KeySearchProjection implements Projection<KeySearch> {
  search: KeySearch = keySearchDecider.zero;

  apply(event: RecordedEvent): void {
    if (event.stream !== KEY_SEARCH_STREAM) return;
    this.search = keySearchDecider.evolve(this.search, decodeEvent<KeySearchSet>(keySearchDecider, event));
  }

  save(): KeySearch {
    return this.search;
  }

  restore(saved: KeySearch): void {
    this.search = saved;
  }
}
