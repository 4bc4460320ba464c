/**
 * Edits that the operator has not saved yet. They are kept in the browser, so that they survive navigation, a reload and an
 * expired session, and all tabs share them. Signing out deletes them.
 */
import { useMemo, useSyncExternalStore } from 'react';

const PREFIX = 'sealgate-edits:';

/** Takes over if storage is disabled or full. The edits then last until the page is reloaded. */
const inMemory = new Map<string, string>();
const listeners = new Set<() => void>();

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  addEventListener('storage', listener);
  return () => {
    listeners.delete(listener);
    removeEventListener('storage', listener);
  };
}

function read(key: string): string | null {
  try {
    return inMemory.get(key) ?? localStorage.getItem(key);
  } catch {
    return null;
  }
}

function write(key: string, text: string | null): void {
  inMemory.delete(key);
  try {
    localStorage.removeItem(key);
    if (text !== null) localStorage.setItem(key, text);
  } catch {
    if (text !== null) inMemory.set(key, text);
  }
  for (const listener of listeners) listener();
}

function parse<Edits>(text: string | null): Edits | null {
  try {
    return JSON.parse(text ?? 'null');
  } catch {
    return null;
  }
}

/** `names` identify the operator and the edited item. Null means that there are no edits. */
export function useUnsavedEdits<Edits>(
  names: readonly string[],
): [Edits | null, (change: (current: Edits | null) => Edits | null) => void] {
  const key = PREFIX + JSON.stringify(names);
  const text = useSyncExternalStore(subscribe, () => read(key));
  return [
    useMemo(() => parse<Edits>(text), [text]),
    (change) => {
      const next = change(parse(read(key)));
      write(key, next === null ? null : JSON.stringify(next));
    },
  ];
}

export function clearUnsavedEdits(): void {
  inMemory.clear();
  try {
    for (const key of Object.keys(localStorage)) if (key.startsWith(PREFIX)) localStorage.removeItem(key);
  } catch {
    // Storage is disabled, so it holds nothing.
  }
}
