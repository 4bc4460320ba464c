/** The worker pool of `protect`, and the dispatcher that feeds it from the spool. */
import assert from 'node:assert/strict';
import fs, { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it, mock } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { SpooledJob } from '#node/mail/pipeline/contracts/ports.ts';
import { ReplyOrder } from '#node/mail/pipeline/requests/reply-order.ts';
import { Dispatcher, isSmallMessage } from '#node/mail/protect/spool/dispatcher.ts';
import { openInFlight } from '#node/mail/protect/spool/in-flight.ts';
import { createWorkerPool } from '#node/mail/workers/worker-pool.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

process.env.SEALGATE_LOG_LEVEL = 'silent';
const markerFolder = mkdtempSync(join(tmpdir(), 'sealgate-dispatch-'));
const stops: (() => Promise<void>)[] = [];
after(async () => {
  for (const stop of stops) await stop();
  rmSync(markerFolder, { recursive: true });
});

const MISBEHAVING_WORKER = new URL('../../workers/rough-worker.ts', import.meta.url);

function createPool({
  timeoutMs = 20_000,
  entry = MISBEHAVING_WORKER,
  isSmall = (_: SpooledJob): boolean => false,
} = {}) {
  const workerPool = createWorkerPool<SpooledJob, string>({
    entry,
    workers: 2,
    perWorkerMax: 4,
    isSmall,
    memoryMb: 48,
    timeoutMs,
    workerData: null,
    onRequest: async (request) => {
      if (request !== 'facts') throw new Error(`unexpected request ${request}`);
      return 'answered';
    },
  });
  stops.push(() => workerPool.stop());
  return workerPool;
}

let isWaiting = false;

function setUpDispatcher({
  timeoutMs = 20_000,
  suspects = new Set<string>(),
  isInLocalSpool = (): boolean => true,
  entry = MISBEHAVING_WORKER,
  onWait = (): void => {},
} = {}) {
  const settled: string[] = [];
  const quarantined: string[] = [];
  const reasons: string[] = [];
  const dispatch = new Dispatcher<string>(
    {
      pool: createPool({ timeoutMs, entry }),
      settle: async (job, report) => void settled.push(`${job.spoolId}: ${report}`),
      async quarantine(job, reason) {
        quarantined.push(job.spoolId);
        reasons.push(reason);
      },
      isInLocalSpool,
      onWait(_, reason) {
        isWaiting = reason !== null;
        onWait();
      },
      log: createProcessLog('test'),
    },
    markerFolder,
    suspects,
  );
  return { settled, quarantined, reasons, dispatch };
}

/** The clock advances only while a message waits, so that no job ever times out. */
async function submitSkippingWaits(dispatch: Dispatcher, job: SpooledJob): Promise<void> {
  mock.timers.enable({ apis: ['setTimeout'] });
  dispatch.submit(job);
  while (dispatch.inProgress > 0) {
    if (isWaiting) mock.timers.tick(30_000);
    isWaiting = false;
    await setImmediate();
  }
  mock.timers.reset();
}

describe('the worker pool', () => {
  it('runs jobs concurrently and answers their calls', async () => {
    const workers = createPool();
    const outcomes = await Promise.all(
      ['a', 'ask', 'slow', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].map((path) =>
        workers.run({ spoolId: path, path }, 'shared'),
      ),
    );
    assert.deepEqual(outcomes[0], { kind: 'done', report: 'did a' });
    assert.deepEqual(outcomes[1], { kind: 'done', report: 'answered' });
    assert.ok(outcomes.every((e) => e.kind === 'done'));
    assert.equal(workers.runningJobs, 0);
  });

  for (const [blocking, passing, blockingBytes, passingBytes] of [
    ['large', 'small', 20e6, 20e3],
    ['small', 'large', 20e3, 20e6],
  ] as const)
    it(`completes ${passing} messages while ${blocking} ones block their workers and more are waiting`, async () => {
      const workers = createPool({ isSmall: isSmallMessage });
      let ended = 0;
      for (let n = 0; n < 12; n++)
        void workers
          .run({ spoolId: 'x', path: 'block', sizeBytes: blockingBytes }, 'shared')
          .then(() => ended++);
      const job = { spoolId: 'a', path: 'a', sizeBytes: passingBytes };
      for (const outcome of await Promise.all([1, 2, 3].map(() => workers.run(job, 'shared'))))
        assert.deepEqual(outcome, { kind: 'done', report: 'did a' });
      assert.equal(ended, 0);
      workers.drain();
      await workers.stop();
    });

  it('does not give a waiting message to a worker that is being terminated', async () => {
    const workers = createPool();
    mock.timers.enable({ apis: ['setTimeout'] });
    const hanging = Array.from({ length: 8 }, () => workers.run({ spoolId: 'x', path: 'hang' }, 'shared'));
    const waiting = workers.run({ spoolId: 'a', path: 'a' }, 'shared');
    while (workers.runningJobs < hanging.length) await setImmediate();
    mock.timers.tick(20_000);
    mock.timers.reset();
    assert.ok((await Promise.all(hanging)).every(({ kind }) => kind === 'crashed'));
    assert.deepEqual(await waiting, { kind: 'done', report: 'did a' });
  });
});

describe('a message that needs something that is unavailable', () => {
  it('waits and is retried, without using up an attempt', async () => {
    const { settled, quarantined, dispatch } = setUpDispatcher();
    dispatch.submit({ spoolId: 'l', path: 'later' });
    await dispatch.idle();
    assert.deepEqual(quarantined, []);
    assert.equal(settled.length, 1);
  });
});

describe('a message that arrives while an upgrade replaces the program', () => {
  it('waits until the program is back, and is not quarantined', async () => {
    const file = join(markerFolder, 'worker.ts');
    const onWait = (): void => {
      if (!existsSync(file)) symlinkSync(fileURLToPath(MISBEHAVING_WORKER), file);
    };

    const { settled, quarantined, dispatch } = setUpDispatcher({ entry: pathToFileURL(file), onWait });
    dispatch.submit({ spoolId: 'u', path: 'a' });
    await dispatch.idle();
    assert.deepEqual(settled, ['u: did a']);
    assert.deepEqual(quarantined, []);
  });
});

describe('a message that another gateway took over', () => {
  it('is not waited for, and nothing is settled or quarantined', async () => {
    const { settled, quarantined, dispatch } = setUpDispatcher({ isInLocalSpool: () => false });
    dispatch.submit({ spoolId: 't', path: 'later' });
    await dispatch.idle();
    assert.deepEqual(settled, []);
    assert.deepEqual(quarantined, []);
  });
});

describe('the messages that were in progress at an unclean exit', () => {
  it('run one after the other in the same worker, until one of them crashes it', async () => {
    const paths = { u1: 'thread', u2: 'thread', u3: 'die', u4: 'thread', u5: 'thread' };
    const { settled, quarantined, dispatch } = setUpDispatcher({ suspects: new Set(Object.keys(paths)) });
    for (const [spoolId, path] of Object.entries(paths)) dispatch.submit({ spoolId, path });
    await dispatch.idle();
    const threads = settled.map((line) => line.split(': ')[1]);
    assert.deepEqual(quarantined, ['u3']);
    assert.deepEqual(
      threads.map((thread) => threads.indexOf(thread)),
      [0, 0, 2, 2],
      'u1 and u2 share a thread, and so do u4 and u5',
    );
  });
});

describe('a suspect message that has to wait', () => {
  it('has not used up an attempt', async () => {
    const marker = join(markerFolder, 's.attempt');
    const deferred = Promise.withResolvers<void>();
    const { quarantined, dispatch } = setUpDispatcher({ suspects: new Set(['s']), onWait: deferred.resolve });
    dispatch.submit({ spoolId: 's', path: 'later' });
    await setImmediate();
    assert.ok(existsSync(marker));
    await deferred.promise;
    dispatch.stop();
    await dispatch.idle();
    assert.deepEqual(quarantined, []);
    assert.equal(existsSync(marker), false);
  });
});

describe('a message on which another process always fails', () => {
  it('is quarantined in the end', async () => {
    const { settled, quarantined, dispatch } = setUpDispatcher();
    await submitSkippingWaits(dispatch, { spoolId: 'i', path: 'doubtful' });
    assert.deepEqual(settled, []);
    assert.deepEqual(quarantined, ['i']);
  });

  it('is quarantined with the reason after waiting ten minutes for something that may be lost', async () => {
    let waits = 0;
    const onWait = (): void => void waits++;
    const { reasons, dispatch } = setUpDispatcher({ onWait });
    await submitSkippingWaits(dispatch, { spoolId: 'j', path: 'lost' });
    assert.deepEqual(reasons, ['key lost']);
    assert.ok(waits > 20 && waits < 30, `${waits} waits`);
  });
});

describe('a shutdown', () => {
  it('settles finished messages, so that they are not sent again, and starts no new ones', async () => {
    const { settled, quarantined, dispatch } = setUpDispatcher();
    for (let i = 0; i < 8; i++) dispatch.submit({ spoolId: `s${i}`, path: 'slow' });
    for (let i = 0; i < 50; i++) dispatch.submit({ spoolId: `w${i}`, path: 'slow' });
    await setImmediate();
    dispatch.stop();
    await dispatch.idle();
    assert.deepEqual(
      settled.sort(),
      Array.from({ length: 8 }, (_, i) => `s${i}: slow done`),
    );
    assert.deepEqual(quarantined, []);
  });
});

describe('a message that crashes its worker', () => {
  for (const [path, how] of Object.entries({ die: 'exits', throw: 'throws', eat: 'runs out of memory' })) {
    it(`is tried twice and then quarantined if the worker ${how}, and other messages complete`, async () => {
      const { settled, quarantined, dispatch } = setUpDispatcher();
      for (const id of ['n1', path, 'n2']) dispatch.submit({ spoolId: id, path: id });
      await dispatch.idle();
      assert.deepEqual(quarantined, [path]);
      assert.deepEqual(settled.sort(), ['n1: did n1', 'n2: did n2']);
      assert.equal(existsSync(join(markerFolder, `${path}.attempt`)), false);
    });
  }

  it('is quarantined if it times out, and other messages complete', async () => {
    const { settled, quarantined, dispatch } = setUpDispatcher({ timeoutMs: 2_000 }); // On a busy machine, another message needs part of this time to start.
    for (const id of ['hang', 'n']) dispatch.submit({ spoolId: id, path: id });
    await dispatch.idle();
    assert.deepEqual(quarantined, ['hang']);
    assert.deepEqual(settled, ['n: did n']);
  });

  it('is quarantined at once if its marker shows that it has crashed the whole process twice', async () => {
    writeFileSync(join(markerFolder, 'bad.attempt'), '2');
    const { settled, quarantined, dispatch } = setUpDispatcher({ suspects: new Set(['bad']) });
    dispatch.submit({ spoolId: 'bad', path: 'x' });
    dispatch.submit({ spoolId: 'good', path: 'y' });
    await dispatch.idle();
    assert.deepEqual(quarantined, ['bad']);
    assert.deepEqual(settled, ['good: did y']);
  });
});

describe('the set of messages in progress at a crash', () => {
  const path = join(markerFolder, 'running');

  it('is reported as suspect at the next start, without the messages that had finished', () => {
    const first = openInFlight(path);
    assert.deepEqual([...first.suspects], []);
    const finish = first.begin('a');
    first.begin('b');
    finish();
    first.begin('c');
    assert.deepEqual([...openInFlight(path).suspects].sort(), ['b', 'c']);
  });

  it('does not keep messages from starting on a full disk', () => {
    const full = join(markerFolder, 'full');
    const run = openInFlight(full);
    const write = mock.method(fs, 'writeSync', () => assert.fail('ENOSPC'));
    syncBuiltinESMExports();
    try {
      run.begin('a')();
    } finally {
      write.mock.restore();
      syncBuiltinESMExports();
    }
    assert.equal(write.mock.callCount(), 2);
  });

  it('is empty after a clean shutdown', () => {
    const run = openInFlight(path);
    run.begin('d');
    run.close();
    assert.deepEqual([...openInFlight(path).suspects], []);
  });
});

it('retries each message of a conversation when its predecessor leaves, and only the first waiting one on a timer', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const order = new ReplyOrder();
  const ids = Array.from({ length: 50 }, (_, n) => newSpoolId('gw', 1, 1000 + n));
  const settled: string[] = [];
  const attempts: string[] = [];
  const first = Promise.withResolvers<void>();
  async function run({ spoolId }: SpooledJob) {
    attempts.push(spoolId);
    order.enter(spoolId);
    order.identify(spoolId, { messageId: spoolId, keys: ['meeting:1'] });
    const wait = await order.reasonToWait(spoolId, ['meeting:1']);
    if (wait !== null) return { kind: 'deferred', ...wait, isUncertain: false } as const;
    await first.promise;
    return { kind: 'done', report: '' } as const;
  }
  const dispatcher = new Dispatcher<string>(
    {
      pool: { run, drain() {}, dequeue() {} },
      settle: async ({ spoolId }) => void settled.push(spoolId),
      quarantine: async () => assert.fail(),
      isInLocalSpool: () => true,
      onWait: (spoolId, reason) => reason === null && order.remove(spoolId),
      findAwaited: (spoolId) => order.findAwaited(spoolId),
      log: createProcessLog('test'),
    },
    markerFolder,
    new Set(),
  );
  for (const spoolId of ids) dispatcher.submit({ spoolId, path: spoolId });
  await setImmediate();
  t.mock.timers.tick(30_000);
  await setImmediate();
  assert.deepEqual(attempts, [...ids, ids[1]]);
  first.resolve();
  await setImmediate();
  assert.deepEqual(settled, ids);
});

it('retries every message of a conversation on a timer if it was deferred by an outage', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const order = new ReplyOrder();
  const ids = Array.from({ length: 5 }, (_, n) => newSpoolId('gw', 1, 1000 + n));
  const reasons = new Map<string, string | null>();
  let outage: string | null = 'the ledger process is not responding';
  async function run({ spoolId }: SpooledJob) {
    order.enter(spoolId);
    order.identify(spoolId, { messageId: spoolId, keys: ['meeting:1'] });
    const orderWait = await order.reasonToWait(spoolId, ['meeting:1']);
    const wait = outage === null ? (orderWait ?? { reason: 'a key is lost' }) : { reason: outage };
    return { kind: 'deferred', ...wait, isUncertain: false } as const;
  }
  const dispatcher = new Dispatcher<string>(
    {
      pool: { run, drain() {}, dequeue() {} },
      settle: async () => assert.fail(),
      quarantine: async () => assert.fail(),
      isInLocalSpool: () => true,
      onWait(spoolId, reason, subcode) {
        reasons.set(spoolId, reason);
        if (reason !== null) order.defer(spoolId, subcode);
      },
      findAwaited: (spoolId) => order.findAwaited(spoolId),
      log: createProcessLog('test'),
    },
    markerFolder,
    new Set(),
  );
  for (const spoolId of ids) dispatcher.submit({ spoolId, path: spoolId });
  await setImmediate();
  assert.deepEqual(new Set(reasons.values()), new Set([outage]));
  outage = null;
  t.mock.timers.tick(30_000);
  await setImmediate();
  const expected = ['a key is lost', 'an earlier message of the conversation is still waiting'];
  assert.deepEqual(new Set(reasons.values()), new Set(expected));
  dispatcher.stop();
  await dispatcher.idle();
});
