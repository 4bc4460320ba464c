/** State that the browser's Back and Forward buttons restore, such as a table's search. A link to the page starts afresh. */
import { useState } from 'react';

const saved = new Map<string, unknown>();

/** The router gives each history entry a key. */
const storageKey = (name: string): string => `${history.state?.key} ${name}`;

/** `name` must be unique on the page. */
export function useRestoredState<Value>(name: string, initial: Value): [Value, (value: Value) => void] {
  const [value, setValue] = useState(() => (saved.get(storageKey(name)) as Value | undefined) ?? initial);
  const save = (next: Value): void => {
    saved.set(storageKey(name), next);
    setValue(next);
  };
  return [value, save];
}
