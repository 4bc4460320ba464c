/**
 * Which part of a key encrypts or signs, found once a minute instead of for each mail: the library goes through all of a
 * key's signatures each time.
 */
import type { Key, Subkey } from 'openpgp';

const REMEMBERED_MS = 60_000;

interface Remembered<T> {
  readonly fromMs: number;
  readonly value: Promise<T>;
}

/**
 * `find` rejects when no part is good at that time. What holds at the beginning of the minute and at its end is remembered for it:
 * nothing is used past its end.
 */
export function oncePerMinute<T extends { readonly part: Key | Subkey }>(
  find: (key: Key, date: Date) => Promise<T>,
): (key: Key, date: Date) => Promise<T> {
  const remembered = new WeakMap<Key, Remembered<T>>();
  return (key, date) => {
    const atMs = date.getTime();
    const known = remembered.get(key);
    if (known && atMs >= known.fromMs && atMs < known.fromMs + REMEMBERED_MS) return known.value;
    const value = find(key, date);
    const holds = async (): Promise<void> => {
      const later = await find(key, new Date(atMs + REMEMBERED_MS));
      if (later.part === (await value).part) remembered.set(key, { fromMs: atMs, value });
    };
    holds().catch(() => {}); // It ends within the minute, or has ended: looked for each time.
    return value;
  };
}
