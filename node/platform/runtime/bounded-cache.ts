import { LRUCache } from 'lru-cache';

/** An LRU cache that grows on demand. The `max` option of lru-cache would allocate room for every entry up front. */
export const boundedCache = <Value extends {}>(entriesMax: number): LRUCache<string, Value> =>
  new LRUCache({ maxSize: entriesMax, sizeCalculation: () => 1 });
