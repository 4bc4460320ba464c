/** Searches of traces, and exports of traces and waiting messages, are recorded: the real procedures and a real log, with no traces. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import pino from 'pino';
import { foldStream } from '#domain/kernel/decider.ts';
import { LOG_FORMAT, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { createDisclosureRecorder, flushPendingDisclosures } from '#node/admin/audit/record-disclosure.ts';
import { createAuditService } from '#node/admin/features/audit/log/audit-service.ts';
import { adminRouter } from '#node/admin/server/admin-router.ts';
import type { AdminContext, AdminServices } from '#node/admin/server/api/context.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { countPendingEvents } from '#node/storage/pending/pending-files.ts';
import { ReadModels } from '#projections/read-models.ts';
import { runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

async function setUp(t: TestContext, format = LOG_FORMAT) {
  const running = await runningLedger();
  t.after(() => running.dispose());
  const client = running.client();
  const meta = { requestId: randomUUID(), actor: 'cli', reason: '', atMs: Date.now() };
  await execute(client, logFormatDecider, LOG_FORMAT_STREAM, { type: 'RaiseLogFormat', format, at: 1 }, meta);
  const state = { writable: true, aheadMs: 0 };
  const ledger = {
    ...client,
    status: async () => ({ ...(await client.status()), writable: state.writable }),
  };
  const ports = { ledger, layout: running.layout };
  const record = createDisclosureRecorder(ports, (address) =>
    address === 'gone@example.org' ? '(erased address)' : null,
  );
  const disclose: AdminServices['disclose'] = (what, by) =>
    record(what, { ...by, atMs: by.atMs + state.aheadMs });
  /** Other gateways would reject a query with an unknown field. */
  const list = async (query: object) => assert.ok(!('isExport' in query));
  const createApi = (name: string) =>
    adminRouter.createCaller({
      services: { disclose, queue: { listQueuedEverywhere: list, listQuarantinedEverywhere: list } },
      trace: { search: async () => ({ rows: [], next: null, silent: [] }), get: async () => ({ mail: {} }) },
      caller: {
        actor: name,
        procedures: new Set(['mails.list', 'mails.get', 'queue.queuedEverywhere', 'queue.heldEverywhere']),
        organisation: null,
      },
      log: pino({ level: 'silent' }),
    } as unknown as AdminContext);
  const createMessagesCaller = (name: string) => createApi(name).mails;
  const readRecorded = async (what = 'mails.list'): Promise<string[]> =>
    (await client.readStream(`disclosure/${what}`)).map(
      ({ kind, actor, payload }) => `${kind} ${actor} ${JSON.parse(Buffer.from(payload).toString()).about}`,
    );
  return { state, ports, createApi, createMessagesCaller, readRecorded };
}

describe('a search of traces', () => {
  it('is recorded with its operator and filters, once an hour however often it is paged or refreshed', async (t) => {
    const { state, createMessagesCaller, readRecorded } = await setUp(t);
    const anna = createMessagesCaller('anna');
    const ben = createMessagesCaller('ben');
    const filters = { address: 'eva@example.org', search: 'two\nwords', sinceMs: Date.UTC(2026, 0, 2) };
    await Promise.all([anna.list(filters), anna.list(filters)]);
    await anna.list({ ...filters, before: 'next page', limit: 100, sinceMs: filters.sinceMs + 5_000 });
    await ben.list(filters);
    await anna.list({});
    await anna.list({ from: 'gone@example.org', untilMs: Number.MAX_SAFE_INTEGER });
    state.aheadMs = 3_600_000;
    await anna.list({});
    const about = 'search="two words" address=eva@example.org since=2026-01-02T00:00:00.000Z';
    assert.deepEqual(await readRecorded(), [
      `TracesSearched anna ${about}`,
      `TracesSearched ben ${about}`,
      'TracesSearched anna all messages',
      'TracesSearched anna from=(erased address) until=+275760-09-13T00:00:00.000Z',
      'TracesSearched anna all messages',
    ]);
    await anna.get({ spoolId: 'abc' });
    assert.deepEqual(await readRecorded('mails.get'), ['TracesSearched anna spoolId=abc']);
  });

  it('is found in the audit log by the address that was looked up', async (t) => {
    const { ports, createMessagesCaller } = await setUp(t);
    await createMessagesCaller('anna').list({ address: 'eva@example.org' });
    await createMessagesCaller('ben').list({ address: 'tom@example.org' });
    const request = { before: null, limit: 10, actor: '', fromMs: null, toMs: null, search: 'EVA@example' };
    const audit = createAuditService(ports.ledger, new ReadModels());
    const { rows } = await audit.events({ ...request, category: 'searches' });
    assert.deepEqual(
      rows.map(({ actor, name }) => ({ actor, name })),
      [{ actor: 'anna', name: 'address=eva@example.org' }],
    );
  });

  it('is recorded for each export, but not for each of its pages', async (t) => {
    const { createMessagesCaller, readRecorded } = await setUp(t);
    for (const before of [null, 'page 2', null])
      await createMessagesCaller('anna').list({ to: 'eva@example.org', isExport: true, before });
    assert.deepEqual(await readRecorded(), Array(2).fill('DataExported anna export: to=eva@example.org'));
  });

  it('waits on disk while the log is read-only', async (t) => {
    const { state, ports, createMessagesCaller, readRecorded } = await setUp(t);
    state.writable = false;
    await createMessagesCaller('anna').list({});
    assert.deepEqual(await readRecorded(), []);
    assert.equal(countPendingEvents(ports.layout), 1);
    state.writable = true;
    await flushPendingDisclosures(ports);
    assert.deepEqual(await readRecorded(), ['TracesSearched anna all messages']);
  });

  it('is recorded as an export after an upgrade, so that it does not prevent a downgrade', async (t) => {
    const { ports, createMessagesCaller, readRecorded } = await setUp(t, 3);
    await createMessagesCaller('anna').list({});
    assert.deepEqual(await readRecorded(), ['DataExported anna all messages']);
    assert.equal(foldStream(logFormatDecider, await ports.ledger.readStream(LOG_FORMAT_STREAM)), 3);
  });
});

it('records each export of the queue and the quarantine, but not viewing them', async (t) => {
  const { createApi, readRecorded } = await setUp(t);
  for (const list of ['queuedEverywhere', 'heldEverywhere'] as const) {
    await createApi('ben').queue[list]({});
    for (const after of [null, 'page 2', null])
      await createApi('anna').queue[list]({ sender: 'eva@example.org', isExport: true, after });
    assert.deepEqual(
      await readRecorded(`queue.${list}`),
      Array(2).fill('DataExported anna export: sender=eva@example.org'),
    );
  }
});
