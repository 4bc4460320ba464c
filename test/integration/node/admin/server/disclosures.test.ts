/**
 * Viewing a secret or exporting data is always recorded, even for the auditor and even while the log is read-only.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { findLogFormat, LOG_FORMAT, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import {
  type DisclosurePorts,
  flushPendingDisclosures,
  recordDisclosure,
} from '#node/admin/audit/record-disclosure.ts';
import { ADMIN_PROCEDURES, adminRouter } from '#node/admin/server/admin-router.ts';
import type { AdminContext, AdminServices } from '#node/admin/server/api/context.ts';
import type { LedgerClient } from '#node/storage/ledger/client.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

describe('declared disclosures', () => {
  it('are absent from procedures whose response is stored in the log for replay', () => {
    for (const { name, storesResponse, discloses } of ADMIN_PROCEDURES)
      if (storesResponse) assert.equal(discloses, 'nothing', name);
  });

  it('name existing event types', () => {
    for (const { name, discloses } of ADMIN_PROCEDURES)
      if (typeof discloses === 'object' && 'recordedAs' in discloses)
        assert.ok(findLogFormat({ kind: discloses.recordedAs, schema: 1 }), name);
  });
});

describe('a disclosure', () => {
  let running: RunningLedger;
  let ledger: LedgerClient;
  before(async () => {
    running = await runningLedger();
    ledger = running.client();
  });
  after(() => running.dispose());

  /** The real procedures and the real log, with stubbed services. */
  function createApi(disclose: AdminServices['disclose']) {
    const getSecrets = async ({ name }: { name: string }) =>
      name === 'tenant' ? { inside: 'the secret word' } : assert.fail();
    const ports = {
      disclose,
      guard: { isGuarded: () => false },
      cloud: { getSecrets },
      logExport: { begin: async () => ({ path: '/somewhere' }) },
    };
    const caller = {
      actor: 'operator/ada',
      procedures: new Set(['cloud.words', 'logExport.begin']),
      organisation: null,
      roles: [],
    };
    return adminRouter.createCaller({
      services: ports,
      caller,
      log: pino({ level: 'silent' }),
    } as unknown as AdminContext);
  }
  const discloseTo =
    (log: DisclosurePorts['ledger']): AdminServices['disclose'] =>
    (disclosure, by) =>
      recordDisclosure({ ledger: log, layout: running.layout }, disclosure, by);

  it('does not raise the log format, and is recorded once another change has raised it', async () => {
    const ports = { ledger, layout: running.layout };
    const meta = () => ({ requestId: randomUUID(), actor: 'cli', reason: '', atMs: Date.now() });
    const before = await ledger.head();
    await recordDisclosure(ports, { type: 'SecretShown', what: 'cluster.token', about: '' }, meta());
    await flushPendingDisclosures(ports);
    assert.deepEqual(await ledger.head(), before);
    const raise = { type: 'RaiseLogFormat', format: LOG_FORMAT, at: Date.now() } as const;
    await execute(ledger, logFormatDecider, LOG_FORMAT_STREAM, raise, meta());
    await flushPendingDisclosures(ports);
    assert.equal((await ledger.readStream('disclosure/cluster.token')).length, 1);
  });

  it('is recorded with the operator and the subject, without the secret, and only if something was disclosed', async () => {
    await assert.rejects(createApi(discloseTo(ledger)).cloud.words({ name: 'unknown' }));
    await createApi(discloseTo(ledger)).cloud.words({ name: 'tenant' });
    const events = await ledger.readStream('disclosure/cloud.words');
    assert.deepEqual(
      events.map(({ kind, actor }) => ({ kind, actor })),
      [{ kind: 'SecretShown', actor: 'operator/ada' }],
    );
    const { at: _, ...disclosure } = JSON.parse(Buffer.from(events[0]!.payload).toString());
    assert.deepEqual(disclosure, { about: 'tenant', what: 'cloud.words' });
  });

  it('is refused if it cannot be recorded anywhere', async () => {
    const failWithFullDisk = () => Promise.reject(new Error('the disk is full'));
    await assert.rejects(createApi(failWithFullDisk).cloud.words({ name: 'tenant' }), /disk is full/);
  });

  it('is allowed while the log is read-only, and recorded exactly once when the log is writable again', async () => {
    const readOnlyLedger = {
      ...ledger,
      status: async () => ({ ...(await ledger.status()), writable: false }),
    };
    const responseLost: DisclosurePorts['ledger'] = {
      ...ledger,
      async append(batch, expect) {
        await ledger.append(batch, expect);
        throw Object.assign(new Error('gone'), { code: 'disconnected' });
      },
    };
    const readReasons = async () =>
      (await ledger.readStream('disclosure/logExport.begin')).map(({ reason }) => reason);
    const recordedReason = randomUUID();
    const pendingReason = randomUUID();
    assert.deepEqual(await createApi(discloseTo(readOnlyLedger)).logExport.begin({ reason: pendingReason }), {
      path: '/somewhere',
    });
    await createApi(discloseTo(responseLost)).logExport.begin({ reason: recordedReason });
    await flushPendingDisclosures({ ledger: readOnlyLedger, layout: running.layout });
    assert.deepEqual(await readReasons(), [recordedReason]);
    for (let n = 0; n < 2; n++) await flushPendingDisclosures({ ledger, layout: running.layout });
    assert.deepEqual(await readReasons(), [recordedReason, pendingReason]);
  });
});
