/** Seeded typing errors in addresses. */

import { parseMailbox } from '#domain/formats/address/address.ts';
import { seededRandom } from '#test/support/fault/seeded-random.ts';

const KEYS = 'abcdefghijklmnopqrstuvwxyz0123456789.-_';

/**
 * Returns a function that inserts, deletes or replaces a character, or swaps two adjacent ones, anywhere in an address. The result
 * is another valid address, because the gateway rejects an invalid one before any check.
 */
export function createTypist(seed: number): (address: string) => string {
  const random = seededRandom(seed);
  const below = (bound: number): number => Math.floor(random() * bound);
  return (address) => {
    for (;;) {
      const position = below(address.length + 1);
      const rest = address.slice(position);
      const key = KEYS[below(KEYS.length)];
      const endings = [
        key + rest,
        rest.slice(1),
        key + rest.slice(1),
        rest.charAt(1) + rest.charAt(0) + rest.slice(2),
      ];
      const typed = address.slice(0, position) + endings[below(endings.length)];
      if (typed !== address && parseMailbox(typed).ok) return typed;
    }
  };
}
