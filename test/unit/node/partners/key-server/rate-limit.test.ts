/** Rate limits of the key server, and that a response without a key reveals nothing. Uses a fake clock. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createRateLimitedLookup, type Lookup } from '#node/partners/key-server/lookup/rate-limit.ts';

const findKey = async (): Promise<string> => 'key';
const findNothing = async (): Promise<null> => null;

/** `delaysMs` collects the delays that the lookup adds. */
function createLimitedLookup(): { lookUp: Lookup; clock: { ms: number }; delaysMs: number[] } {
  const clock = { ms: 0 };
  const delaysMs: number[] = [];
  const wait = async (ms: number): Promise<void> => {
    delaysMs.push(ms);
  };
  return { lookUp: createRateLimitedLookup(() => {}, { nowMs: () => clock.ms, wait }), clock, delaysMs };
}

async function countResults(
  lookUp: Lookup,
  count: number,
  find: () => Promise<string | null>,
  client = '192.0.2.1',
) {
  const results = await Promise.all(Array.from({ length: count }, () => lookUp(client, find)));
  const counted: Record<string, number> = {};
  for (const { kind } of results) counted[kind] = (counted[kind] ?? 0) + 1;
  return counted;
}

describe('a key request', () => {
  it('is served for a partner who writes to many users', async () => {
    const { lookUp } = createLimitedLookup();
    assert.deepEqual(await countResults(lookUp, 90, findKey), { found: 90 });
    assert.deepEqual(await countResults(lookUp, 90, findKey), { found: 90 });
  });

  it('is rejected for a client that guesses addresses, whether or not the key exists', async () => {
    const { lookUp, clock } = createLimitedLookup();
    assert.deepEqual(await countResults(lookUp, 300, findNothing), { 'not-found': 100, 'rate-limited': 200 });
    assert.deepEqual(await lookUp('192.0.2.1', findKey), { kind: 'rate-limited', waitMs: 60_000 });
    assert.deepEqual(await countResults(lookUp, 1, findNothing, '192.0.2.2'), { 'not-found': 1 });
    clock.ms += 60_000;
    assert.deepEqual(await countResults(lookUp, 2, findNothing), { 'not-found': 1, 'rate-limited': 1 });
  });

  it('does not count as a guess if the user exists but lacks that kind of key, and is delayed like any other miss', async () => {
    const { lookUp, delaysMs } = createLimitedLookup();
    const findUser = async () => ({ openPgp: null });
    for (let i = 0; i < 200; i++) {
      const result = await lookUp('192.0.2.1', findUser, ({ openPgp }) => openPgp);
      assert.deepEqual(result, { kind: 'not-found' });
    }
    assert.deepEqual(delaysMs, Array(200).fill(50));
    assert.deepEqual(await countResults(lookUp, 1, findNothing), { 'not-found': 1 });
  });

  it('is counted per IPv6 network, because one client has a whole network', async () => {
    const { lookUp } = createLimitedLookup();
    assert.deepEqual(await countResults(lookUp, 100, findNothing, '2001:db8:1:2::1'), { 'not-found': 100 });
    assert.deepEqual(await countResults(lookUp, 1, findNothing, '2001:db8:1:2::2'), { 'rate-limited': 1 });
  });

  it('is rejected briefly when the global limit is exceeded', async () => {
    const { lookUp, clock } = createLimitedLookup();
    for (let client = 0; client < 20; client++) await countResults(lookUp, 50, findKey, `192.0.2.${client}`);
    assert.deepEqual(await lookUp('198.51.100.1', findKey), { kind: 'rate-limited', waitMs: 10 });
    clock.ms += 10;
    assert.deepEqual(await lookUp('198.51.100.1', findKey), { kind: 'found', value: 'key' });
  });

  it('is delayed to the next multiple of 50 ms if it finds nothing', async () => {
    const { lookUp, clock, delaysMs } = createLimitedLookup();
    for (const tookMs of [0, 3, 49, 50, 72]) {
      await lookUp('192.0.2.1', async () => {
        clock.ms += tookMs;
        return null;
      });
    }
    assert.deepEqual(delaysMs, [50, 47, 1, 50, 28]);
  });

  it('is reported as unavailable if the back end fails, and does not count as a guess', async () => {
    const { lookUp } = createLimitedLookup();
    const failLookup = async (): Promise<null> => Promise.reject(new Error('unreachable'));
    assert.deepEqual(await countResults(lookUp, 100, failLookup), { unavailable: 100 });
    assert.deepEqual(await countResults(lookUp, 100, findNothing), { 'not-found': 100 });
  });
});
