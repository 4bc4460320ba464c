/**
 * Stores records fetched from other gateways' logs. Each must follow the local head and be signed by a gateway
 * authorised at its position. Stops at the first that does not follow and keeps the earlier ones.
 *
 * A redacted record is stored before its content is proved. The store reports damage unless the redaction event that it
 * names confirms it, so that event must be one that will arrive.
 */
import type { SealedEvent } from '#consensus/event-group.ts';
import { LogError, type Position, type StoredEvent } from '#consensus/event-log.ts';
import type { Applier } from './applier.ts';
import type { NextEventDecoder, ReplicaStore } from './replica-store.ts';

const CHUNK_EVENTS = 500; // Events per write.

export interface SegmentPorts {
  readonly store: Pick<ReplicaStore, 'head'>;
  readonly applier: Pick<Applier, 'apply'>;
  readonly decodeNext: NextEventDecoder;
  /** True for an event that may change the key ring. It is stored before the next event is verified. */
  readonly changesKeys: (event: Pick<StoredEvent, 'stream'>) => boolean;
  /** Whether the event is signed by a gateway authorised at its position. */
  readonly verify: (event: StoredEvent) => boolean | Promise<boolean>;
  /** The last position known to be committed. Null if the records include the redaction events that they name. */
  readonly committed: Position | null;
  /** Called with each accepted event. Returns whether to continue. */
  shouldContinue(last: StoredEvent): boolean;
}

/** Rejects with `log-damaged` on an invalid signature, with the store's LogError, or with the source's error. */
export async function importSegments(ports: SegmentPorts, records: AsyncIterable<Uint8Array>): Promise<void> {
  let last: Pick<StoredEvent, 'position' | 'hash'> = ports.store.head;
  let chunk: SealedEvent[] = [];
  const flush = async (): Promise<void> => {
    const verified = await verifiedPrefix(chunk, ports.verify);
    if (verified.length > 0) await ports.applier.apply(verified);
    if (verified.length < chunk.length)
      throw new LogError('log-damaged', 'a gateway sent an event without a valid signature');
    chunk = [];
  };
  for await (const record of records) {
    const sealed = ports.decodeNext(Buffer.from(record), last.position + 1n, last.hash);
    if (!sealed) break;
    if (ports.committed !== null && (sealed.event.redacted ?? 0n) > ports.committed) break;
    chunk.push(sealed);
    last = sealed.event;
    if (chunk.length >= CHUNK_EVENTS || ports.changesKeys(sealed.event)) await flush();
    if (!ports.shouldContinue(sealed.event)) break;
  }
  await flush();
}

/** The longest prefix of the events whose signatures are valid. */
export async function verifiedPrefix(
  chainedEvents: readonly SealedEvent[],
  verify: (event: StoredEvent) => boolean | Promise<boolean>,
): Promise<SealedEvent[]> {
  const valid = await Promise.all(chainedEvents.map(({ event }) => verify(event)));
  const firstInvalidIndex = valid.indexOf(false);
  return firstInvalidIndex < 0 ? [...chainedEvents] : chainedEvents.slice(0, firstInvalidIndex);
}
