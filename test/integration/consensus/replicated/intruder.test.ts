/**
 * A client with valid access to the quorum that is not a gateway: every gateway detects it within seconds, and the logs
 * on disk are unharmed.
 */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { buildRecord, encodeCanonical, NO_HASH, sha256Digest } from '#consensus/event-codec.ts';
import type { KeyValueQuorum, Operation } from '#consensus/key-value-quorum.ts';
import { encodeHead, eventKey } from '#consensus/replicated/quorum-keys.ts';
import {
  eventually,
  ScratchCluster,
  SHORT_TIMING,
} from '#test/support/consensus/replicated/scratch-cluster.ts';
import { collect, draft } from '#test/support/consensus/scratch-log.ts';

const EVENT_COUNT = 12n;

describe('an intruder with access to the quorum', () => {
  let cluster: ScratchCluster;
  let intruder: KeyValueQuorum;
  beforeEach(async () => {
    cluster = await ScratchCluster.form();
    const options = { timing: { ...SHORT_TIMING, appendTimeoutMs: 2000 } };
    for (let i = 0; i < 3; i++) await cluster.join(options);
    for (let i = 0n; i < EVENT_COUNT; i++)
      await cluster.gateways[0]!.log.append([draft('a')], { expect: 'any' });
    for (const { log } of cluster.gateways) {
      await eventually('every gateway has all events', () => log.status().localHead === EVENT_COUNT);
    }
    intruder = cluster.client();
  });
  afterEach(() => cluster.dispose());

  const intrude = (...success: Operation[]): Promise<unknown> => intruder.txn({ compare: [], success });
  const storedAt = (key: string): Uint8Array => cluster.quorum.store.range({ key }).values[0]!.value;

  /** Asserts that every gateway reports it, has an unchanged log, and is writable or not, as given. */
  const assertDetected = async (pattern: RegExp, { writable }: { writable: boolean }): Promise<void> => {
    for (const { log } of cluster.gateways) {
      await eventually(`the gateway reports ${pattern}`, () =>
        pattern.test(`${log.status().reason} ${log.status().notice}`),
      );
      assert.equal(log.status().writable, writable);
      assert.equal((await collect(log.read(1n))).length, Number(EVENT_COUNT));
      assert.equal((await log.scrub({ throttled: false })).damage, null);
    }
    const { log } = cluster.gateways[1]!;
    if (!writable) await assert.rejects(log.append([draft('b')], { expect: 'any' }), { code: 'no-quorum' });
    else await log.append([draft('b')], { expect: 'any' });
  };

  const forgeRecord = (prev: Uint8Array, position = EVENT_COUNT + 1n): { record: Buffer; hash: Buffer } => {
    const event = { ...draft('forged'), position, generation: 1, version: 1, node: 'gateway-1', prev };
    const canonical = encodeCanonical(event);
    const hash = sha256Digest(canonical);
    return { record: buildRecord(canonical, hash, Buffer.alloc(64, 9)), hash };
  };

  const appendForged = async (prev: Uint8Array): Promise<void> => {
    const { record, hash } = forgeRecord(prev);
    const head = { position: EVENT_COUNT + 1n, hash, generation: 1 };
    await intrude(
      { type: 'put', key: eventKey(EVENT_COUNT + 1n), value: Buffer.concat([Buffer.of(1), record]) },
      { type: 'put', key: 'head', value: encodeHead(head) },
    );
  };

  it('is detected when appending an event that no gateway signed', async () => {
    const { hash } = await cluster.gateways[0]!.log.head('local');
    await appendForged(hash);
    await assertDetected(/event 13 in the quorum is missing, altered or not signed/, { writable: false });
  });

  it('is detected when appending an event that breaks the chain', async () => {
    await appendForged(NO_HASH);
    await assertDetected(/event 13 in the quorum is missing, altered or not signed/, { writable: false });
  });

  it('is detected when advancing the head', async () => {
    await intrude({
      type: 'put',
      key: 'head',
      value: encodeHead({ position: 20n, hash: NO_HASH, generation: 1 }),
    });
    await assertDetected(/event 13 in the quorum is missing/, { writable: false });
  });

  it('is detected when moving the head back', async () => {
    await intrude({
      type: 'put',
      key: 'head',
      value: encodeHead({ position: 5n, hash: NO_HASH, generation: 1 }),
    });
    await assertDetected(/went back from 12 to 5/, { writable: false });
  });

  it('is detected when deleting the head', async () => {
    await intrude({ type: 'delete', key: 'head' });
    await assertDetected(/head .* gone|head is gone/, { writable: false });
  });

  it('is detected when writing garbage into the head', async () => {
    await intrude({ type: 'put', key: 'head', value: Buffer.from('{"seq":') });
    await assertDetected(/cannot be read/, { writable: false });
  });

  it('is detected when deleting events, which are restored', async () => {
    const original = storedAt(eventKey(7n));
    await intrude({ type: 'delete', key: eventKey(7n), end: eventKey(9n) });
    await assertDetected(/event [78] was deleted( or altered)? in the quorum/, { writable: true });
    await eventually(
      'the events are restored',
      () => cluster.quorum.store.range({ key: eventKey(8n) }).values.length === 1,
    );
    assert.deepEqual(Buffer.from(storedAt(eventKey(7n))), Buffer.from(original));
  });

  it('is detected when altering an event, which is restored', async () => {
    const original = Buffer.from(storedAt(eventKey(7n)));
    const altered = Buffer.from(original);
    altered[60]! ^= 1;
    await intrude({ type: 'put', key: eventKey(7n), value: altered });
    await assertDetected(/event 7 was (deleted or )?altered in the quorum/, { writable: true });
    await eventually('the event is restored', () => original.equals(storedAt(eventKey(7n))));
  });

  it('is detected when deleting all events while no gateway runs, and the first gateway to start restores them', async () => {
    for (const gateway of cluster.gateways) await gateway.log.close();
    await intrude({ type: 'delete', key: 'events/', end: 'events0' });
    const [first] = cluster.gateways;
    for (const gateway of cluster.gateways) {
      gateway.log = await cluster.open(gateway);
      if (gateway === first)
        await eventually('the deletion is reported', () => gateway.log.status().notice.includes('deleted'));
    }
    const { store } = cluster.quorum;
    await eventually(
      'the events are restored',
      () =>
        store.range({ key: 'events/', end: eventKey(EVENT_COUNT + 1n) }).values.length ===
        Number(EVENT_COUNT),
    );
    const newGateway = await cluster.join({
      peers: { segments: () => assert.fail('every event should come from the quorum') },
    });
    await eventually('a new gateway has everything', () => newGateway.log.status().localHead === EVENT_COUNT);
  });
});
