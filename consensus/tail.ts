/**
 * Subscriptions that tail the local log from any position, in order and without gaps. The handler's promise provides
 * back-pressure, and at most one chunk is read ahead.
 */
import type { Position, StoredEvent, Subscription } from './event-log.ts';
import { readVerifiedChunks } from './level-read.ts';
import type { LevelStore } from './level-store.ts';

export function followTail(
  store: LevelStore,
  from: Position,
  handler: (event: StoredEvent) => Promise<void> | void,
  closed: AbortSignal,
): Subscription {
  const stopping = new AbortController();
  const stop = AbortSignal.any([closed, stopping.signal]);

  async function follow(): Promise<void> {
    let next = from < 1n ? 1n : from;
    while (!stop.aborted) {
      const changed = store.waitForChange(stop); // Register before reading the head, so that no change is missed.
      const head = store.state.position;
      for await (const events of readVerifiedChunks(store, next, head)) {
        for (const event of events) {
          if (stop.aborted) return;
          await handler(event);
          next = event.position + 1n;
        }
      }
      if (store.state.position < next) await changed;
    }
  }
  return { done: follow(), stop: () => stopping.abort() };
}
