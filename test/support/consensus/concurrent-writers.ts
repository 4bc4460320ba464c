/**
 * Property: several writers append concurrently to a few streams, each with its own expected version, and some repeat a
 * request with the same IDs. Afterwards every acknowledged event appears once, at the reported position, and every
 * stream is contiguous.
 */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { EventLog, LogError, NewEvent, StoredEvent } from '#consensus/event-log.ts';
import { collect, draft } from './scratch-log.ts';

const SEED = 20_261_123;
const RUNS = 60;
const WRITERS_MAX = 6;

interface Step {
  readonly stream: number;
  readonly count: number;
  /** Repeats the request at once, with the same IDs. */
  readonly twice: boolean;
  /** The version to expect without reading it; null reads it first. */
  readonly assumedVersion: number | null;
}

const step: fc.Arbitrary<Step> = fc.record({
  stream: fc.nat({ max: 2 }),
  count: fc.integer({ min: 1, max: 4 }),
  twice: fc.boolean(),
  assumedVersion: fc.option(fc.nat({ max: 6 }), { nil: null }),
});
const writers = fc.array(fc.array(step, { minLength: 1, maxLength: 8 }), {
  minLength: 2,
  maxLength: WRITERS_MAX,
});

interface Acknowledgement {
  readonly batch: readonly NewEvent[];
  readonly first: bigint;
}

export async function concurrentWriters(log: EventLog, freshStream: () => string): Promise<void> {
  await fc.assert(
    fc.property(writers, async (plans) => {
      const streams = [freshStream(), freshStream(), freshStream()];
      const told: Acknowledgement[] = [];
      const refused = new Set<string>();
      await Promise.all(plans.map((plan) => write(log, plan, { streams, told, refused })));
      const stored = new Map<string, StoredEvent>();
      for (const stream of streams) {
        const events = await collect(log.readStream(stream));
        assert.deepEqual(
          events.map((e) => e.version),
          events.map((_, i) => i + 1),
        );
        for (const event of events) {
          assert.ok(!stored.has(event.id), 'recorded once');
          assert.ok(!refused.has(event.id), 'a rejected event must not be in the log');
          stored.set(event.id, event);
        }
      }
      for (const { batch, first } of told) {
        for (const [i, { id }] of batch.entries()) assert.equal(stored.get(id)?.position, first + BigInt(i));
      }
      const acknowledged = new Set(told.flatMap(({ batch }) => batch.map((d) => d.id)));
      assert.equal(stored.size, acknowledged.size);
    }),
    { seed: SEED, numRuns: RUNS },
  );
}

async function write(
  log: EventLog,
  plan: readonly Step[],
  record: { streams: readonly string[]; told: Acknowledgement[]; refused: Set<string> },
): Promise<void> {
  for (const { stream: index, count, twice, assumedVersion } of plan) {
    const stream = record.streams[index]!;
    const batch = Array.from({ length: count }, () => draft(stream));
    const version = assumedVersion ?? (await collect(log.readStream(stream))).length;
    const attempt = async (): Promise<void> => {
      try {
        const { first } = await log.append(batch, { expect: { stream, version } });
        record.told.push({ batch, first });
      } catch (error) {
        if ((error as LogError).code !== 'version-conflict') throw error;
        for (const { id } of batch) record.refused.add(id);
      }
    };
    await Promise.all(twice ? [attempt(), attempt()] : [attempt()]);
  }
}
