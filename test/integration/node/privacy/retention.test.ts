/** Retention on disk, in both directions: what has expired is in no file, and everything else survives a restore. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  utimesSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { ClassicLevel } from 'classic-level';
import pino from 'pino';
import { Lock } from '#domain/kernel/lock.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { encryptBackup, generateAgeKey } from '#node/admin/backup/format/age-file.ts';
import { restoreBackup } from '#node/admin/backup/restore-backup.ts';
import { writeBackup } from '#node/admin/backup/write-backup.ts';
import { createAlertMonitor } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { openReportTally } from '#node/admin/features/monitoring/reports/report-tally.ts';
import { retentionAlerts } from '#node/admin/features/monitoring/status/history-alerts.ts';
import { importJournals } from '#node/admin/features/pki/imports/import-journal.ts';
import { createAlert } from '#node/admin/server/api/alert-source.ts';
import { spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import { openLocalTraces } from '#node/history/traces/queries/local-traces.ts';
import { pruneConversationsJob } from '#node/mail/pipeline/requests/conversations.ts';
import type { ClockUncertainty } from '#node/platform/clock/clock-watch.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { createRetention } from '#node/privacy/retention/retention.ts';
import { openMarkStore } from '#node/storage/conversations/mark-store.ts';
import { newRecordFileName } from '#node/storage/decisions/record-file.ts';
import { journalPath } from '#node/storage/queue/queue-state.ts';
import { tlsResultsFile } from '#node/storage/queue/tls-results.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { NO_INCIDENTS } from '#test/support/node/admin/server/no-incidents.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { journals } from '#test/support/node/history/trace-fixture.ts';

const NOW = Date.now();
/** Shares no text with anything else, so that compression cannot hide it. */
const MARKER = 'qzjxkvwq';
const log = pino({ level: 'silent' });
const isInternal = (address: string): boolean => address.endsWith('@example.org');
const daysAgo = (days: number): number => NOW - days * DAY_MS;
const daysAhead = (days: number): number => NOW + days * DAY_MS;

let stage: RealParts;
let layout: Layout;
let cleanups: (() => unknown)[];
beforeEach(async () => {
  stage = await realParts();
  layout = stage.parts.layout;
  cleanups = [() => stage.stop()];
});
afterEach(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

function append(path: string, ...records: object[]): void {
  mkdirSync(dirname(path), { recursive: true });
  appendFileSync(path, records.map((record) => `${JSON.stringify(record)}\n`).join(''));
}

function traceMessage(folder: string, name: string, atMs: number, sentAtMs = atMs): string {
  const spoolId = newSpoolId('gw', 1, atMs);
  const sender = `${name}@example.org`;
  append(join(folder, 'receive.jsonl'), { ...journals.receive[0], spoolId, sender, atMs });
  append(join(folder, 'protect.jsonl'), { ...journals.protect[0], spoolId, sender, atMs: sentAtMs });
  append(
    join(folder, 'send.jsonl'),
    ...journals.send.map((sent) => ({ ...sent, traceId: spoolId, atMs: sentAtMs })),
  );
  return spoolId;
}

const filesWith = (text: string, root = layout.root): string[] =>
  readdirSync(root, { recursive: true, withFileTypes: true })
    .flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []))
    .filter((path) => readFileSync(path).includes(text))
    .map((path) => relative(root, path));

async function openGateway(folders = layout) {
  const traces = await openLocalTraces(folders, log, {} as never, isInternal);
  const tally = await openReportTally(folders, log, { isInternal, getTimeZone: () => 'UTC' });
  const alertMonitor = createAlertMonitor({
    ...stage.parts,
    layout: folders,
    log,
    incidents: NO_INCIDENTS,
  } as never);
  cleanups.push(traces.close, tally.close);
  return {
    traces,
    /** One pass, as after a start. Returns the alerts. */
    async expire(
      days: number,
      { nowMs = NOW, uncertainty = null as ClockUncertainty | null, freeBytesMin = 0 } = {},
    ) {
      const retention = createRetention({
        layout: folders,
        settings: {
          protect: { tracesKeptDays: days, decisionsKeptDays: days },
          receive: { freeBytesMin },
        } as never,
        nowMs: () => nowMs,
        clock: { uncertainty: () => uncertainty },
        traces,
        tally,
        alertMonitor,
        imports: importJournals(folders),
        removalLock: new Lock(),
      });
      await retention
        .poll(new AbortController().signal)
        .catch((error: Error) => assert.match(error.message, /free space/));
      return retentionAlerts(retention.status()).map(({ code }) => code);
    },
    async findSpoolIds(search = ''): Promise<string[]> {
      const { sources } = await traces.handleQuery({
        ask: 'find',
        matchesAnyPart: true,
        search,
        state: null,
        before: null,
        limit: 100,
      });
      return sources.flatMap(({ moments }) => moments.map(spoolIdFromTimeKey));
    },
    async countDeliveries(): Promise<number> {
      let total = 0;
      await tally.scanHours(0, NOW / HOUR_MS + 1, (_hour, _kind, counts) => {
        total += counts.smime ?? 0;
      });
      return total;
    },
  };
}

describe('retention', () => {
  it('leaves an expired address in no file when the period is shortened, and keeps the rest', async () => {
    const atMs = daysAgo(8);
    const address = `${MARKER}@example.org`;
    const copy = join(layout.traceReplicas, 'gw-2');
    const recent = [layout.trace, copy].map((folder) => traceMessage(folder, 'recent', daysAgo(6)));
    const expired = traceMessage(layout.trace, MARKER, atMs);
    traceMessage(copy, MARKER, atMs);
    renameSync(join(layout.trace, 'receive.jsonl'), join(layout.trace, 'receive.1.jsonl'));
    append(join(layout.trace, 'receive.jsonl'), {
      ...journals.receive[0],
      event: 'refused',
      spoolId: null,
      reply: '550 no',
      sender: address,
      atMs,
    });
    appendFileSync(join(layout.trace, 'send.jsonl'), `{"atMs":${atMs},"recipients":["${address}`);
    append(journalPath(layout), { queueId: 'q', queuedAtMs: atMs, recipients: [{ address }] }, { gone: 'q' });
    append(join(layout.decisions, newRecordFileName(atMs)), { address });
    const alert = createAlert('amber', 'retention-failed', { reason: address });
    append(join(layout.web, 'alarms.json'), [{ alarm: alert, sinceMs: atMs, endedAtMs: atMs, told: {} }]);
    const gateway = await openGateway();
    await gateway.expire(400);
    assert.equal(filesWith(MARKER).length, 11, filesWith(MARKER).join());
    assert.deepEqual(await gateway.expire(7), []);
    assert.deepEqual(filesWith(MARKER), []);
    assert.deepEqual(filesWith(expired!.slice(-16)), []);
    assert.deepEqual(await gateway.findSpoolIds('ecent'), recent);
    assert.equal(await gateway.countDeliveries(), 2);
  });

  it('keeps the records of a waiting message, and counts their period from its delivery', async () => {
    const quarantined = traceMessage(layout.trace, MARKER, daysAgo(20));
    const deliveredLate = traceMessage(layout.trace, 'late', daysAgo(21), daysAgo(1));
    const file = join(layout.spoolQuarantine, `${quarantined}.0.sgf`);
    append(file);
    append(journalPath(layout), {
      queueId: 'q',
      queuedAtMs: daysAgo(20),
      recipients: [{ address: 'on-hold@example.org' }],
    });
    const gateway = await openGateway();
    await gateway.expire(7);
    assert.deepEqual(await gateway.findSpoolIds(), [quarantined, deliveredLate]);
    assert.ok(filesWith(MARKER).includes('trace/receive.jsonl'));
    rmSync(file);
    await gateway.expire(7);
    assert.deepEqual(filesWith(MARKER), []);
    assert.deepEqual(await gateway.findSpoolIds('late@'), [deliveredLate]);
    assert.deepEqual(filesWith('on-hold@'), ['queue/state/journal.jsonl']);
  });

  it("keeps a recent webmail event of another gateway's message", async () => {
    const spoolId = newSpoolId('gw-2', 1, daysAgo(2));
    append(join(layout.trace, 'protect.jsonl'), {
      event: 'mailbox',
      act: 'read',
      atMs: daysAgo(1),
      spoolId,
      recipient: 'bob@partner.example',
    });
    const gateway = await openGateway();
    await gateway.expire(7);
    const { sources } = await gateway.traces.handleQuery({ ask: 'parts', spoolIds: [spoolId] });
    assert.equal(sources[0]?.mails.length, 1);
  });

  it('deletes the copy of a removed gateway when its last trace expires', async () => {
    const copy = join(layout.traceReplicas, 'gone');
    const spoolId = traceMessage(copy, MARKER, daysAgo(8));
    append(join(copy, 'send.at'));
    utimesSync(join(copy, 'send.at'), 0, 0);
    const gateway = await openGateway();
    await gateway.expire(9);
    assert.deepEqual(await gateway.findSpoolIds(), [spoolId]);
    await gateway.expire(7);
    assert.deepEqual([...readdirSync(layout.traceReplicas), ...readdirSync(layout.traceReplicaIndexes)], []);
  });

  it('removes what an earlier release deleted or left behind in the index', async () => {
    const store = new ClassicLevel(layout.traceIndex);
    await store.put('format', '3');
    await store.put(`term!to!${MARKER}@example.org\u0000000000000001!id`, '');
    await store.put('mail!id', MARKER);
    await store.del('mail!id');
    await store.close();
    await (await openGateway()).expire(400);
    assert.deepEqual(filesWith(MARKER), []);
  });

  it('deletes nothing if the clock has jumped, or differs from those of other gateways', async () => {
    const spoolId = traceMessage(layout.trace, MARKER, daysAgo(1));
    const gateway = await openGateway();
    await gateway.expire(7, { nowMs: daysAhead(30), uncertainty: { earlierMs: 30 * DAY_MS, laterMs: 0 } });
    assert.deepEqual(await gateway.expire(7, { nowMs: daysAhead(365) }), ['retention-paused']);
    assert.deepEqual(await gateway.expire(7), []);
    assert.deepEqual(await gateway.findSpoolIds(), [spoolId]);
  });

  it('raises an alert instead of filling the disk, and finishes later', async () => {
    traceMessage(layout.trace, MARKER, daysAgo(8));
    const gateway = await openGateway();
    assert.deepEqual(await gateway.expire(7, { freeBytesMin: 2 ** 60 }), ['retention-failed']);
    assert.deepEqual(filesWith(MARKER, layout.trace), []);
    await gateway.expire(7);
    assert.deepEqual(filesWith(MARKER), []);
  });
});

/** `meanwhile` sees the start of each piece of the tar stream. */
async function backUpAndRestore(meanwhile: (start: string) => unknown = () => {}): Promise<Layout> {
  const key = await generateAgeKey();
  const source = encryptBackup([key.publicKey], async (write) => {
    await writeBackup({ settings: stage.parts.settings, name: 'test', madeAtMs: NOW }, async (piece) => {
      await meanwhile(Buffer.from(piece).toString('latin1', 0, 100));
      await write(piece);
    });
  });
  const restored = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-restored-')));
  cleanups.push(() => rmSync(restored.root, { recursive: true }));
  await restoreBackup(
    { source, privateKeys: [key.privateKey], signer: null },
    { layout: restored, settingsFile: join(restored.root, 'sealgate.yaml'), withMail: false },
  );
  return restored;
}

describe('a restored gateway', () => {
  it('has the traces and counts that the journals no longer had, until they expire', async () => {
    const folders = [layout.trace, join(layout.traceReplicas, 'gw-2')];
    const ids = folders.map((folder) => traceMessage(folder, MARKER, daysAgo(20)));
    append(tlsResultsFile(layout, '2030-01-01'), {});
    await (await openGateway()).expire(400);
    for (const folder of folders) rmSync(folder, { recursive: true });
    const restored = await backUpAndRestore();
    const gateway = await openGateway(restored);
    assert.deepEqual(await gateway.findSpoolIds(MARKER), ids);
    assert.equal(await gateway.countDeliveries(), 1);
    assert.ok(existsSync(tlsResultsFile(restored, '2030-01-01')));
    await gateway.expire(30, { nowMs: daysAhead(11) });
    assert.deepEqual(filesWith(MARKER, restored.root), []);
  });

  it('still knows which conversations are protected, even if its clock is years ahead', async () => {
    async function start(folders: Layout, nowMs: () => number) {
      const conversations = openMarkStore(folders.conversations, nowMs);
      cleanups.push(conversations.close);
      await pruneConversationsJob({ layout: folders, conversations, nowMs }).run(
        new AbortController().signal,
      );
      return conversations;
    }
    await (await start(layout, () => NOW)).add(['thread'], 1);
    const restored = await start(await backUpAndRestore(), () => daysAhead(3650));
    assert.deepEqual(await restored.find(['thread']), [1]);
  });

  it('counts each message once, although a journal rotated during the backup', async () => {
    traceMessage(layout.trace, 'released', daysAgo(20), daysAgo(1));
    await (await openGateway()).expire(400);
    traceMessage(layout.trace, 'uncounted', NOW);
    const restored = await backUpAndRestore((start) => {
      if (start.startsWith('data/trace/protect.jsonl'))
        renameSync(join(layout.trace, 'send.jsonl'), join(layout.trace, 'send.1.jsonl'));
    });
    assert.equal(await (await openGateway(restored)).countDeliveries(), 2);
  });

  for (const name of ['web/trace-index', 'web/report-counts', 'webmail/rows'])
    it(`has all of ${name}, although it was compacted during the backup`, async () => {
      const store = new ClassicLevel(join(layout.root, name), { writeBufferSize: 64 * 1024 });
      cleanups.push(() => store.close());
      const fill = async (): Promise<void> => {
        for (let n = 0; n < 300; n++) await store.put(`key-${n}`, randomBytes(500).toString('hex'));
      };
      await fill();
      const expected = await store.iterator().all();
      const restored = await backUpAndRestore(async (start) => {
        if (start.startsWith(`data/${name}/`)) await fill().then(() => store.compactRange('a', 'z'));
      });
      const copy = new ClassicLevel(join(restored.root, name));
      cleanups.push(() => copy.close());
      assert.deepEqual(await copy.iterator().all(), expected);
    });
});
