/**
 * A whole collection, for the moment after a large piece of work that is done once: V8 lets its garbage lie until new work
 * needs the room, which in a process that rests is never. After the replay of 100,000 events that is a hundred megabytes.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc'); // Under other options V8 refuses compiled code (node/built-main.ts).
  collect();
}
