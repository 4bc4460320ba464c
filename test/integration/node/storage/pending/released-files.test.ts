/** What released versions left pending is counted, and recorded once and in order. The files are as those versions wrote them. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { backupDecider, backupStream } from '#domain/admin/backup/backup-run.ts';
import { LOG_FORMAT, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { flushPendingDisclosures } from '#node/admin/audit/record-disclosure.ts';
import { createSessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import { BackupRunner } from '#node/admin/features/system/backup/backup-runner.ts';
import { recordPendingActions } from '#node/admin/features/system/host/action-record.ts';
import { detectFileEdits, recordFileEdits } from '#node/admin/features/system/settings/file-edits.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { openOutbox } from '#node/storage/pending/outbox.ts';
import { countPendingEvents } from '#node/storage/pending/pending-files.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const TIMEOUT_MS = 30_000;

let stage: RealParts;
beforeEach(async () => {
  stage = await realParts();
  const raise = { type: 'RaiseLogFormat', format: LOG_FORMAT, at: 1 } as const;
  await execute(stage.parts.ledger, logFormatDecider, LOG_FORMAT_STREAM, raise, stage.asActor('cli'));
  await awaitReadModels(stage.parts);
});
afterEach(() => stage.stop());

const metaJson = (reason: string): string =>
  `{"actor":"operator/ada","reason":"${reason}","requestId":"id-${reason}","atMs":1000}`;

function writeDataFile(name: string, text: string): void {
  const path = join(stage.parts.layout.root, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

const waitUntilNonePending = () =>
  until(
    async () => countPendingEvents(stage.parts.layout) === 0,
    TIMEOUT_MS,
    () => 'events are still pending',
  );

/** Upgrades twice, as if a power failure had brought the files back. Returns the kind and reason of each new event. */
async function upgrade(files: Record<string, string>, pendingCount: number, flush: () => Promise<void>) {
  const { ledger, layout } = stage.parts;
  const { position } = await ledger.head();
  for (let start = 0; start < 2; start++) {
    for (const [name, text] of Object.entries(files)) writeDataFile(name, text);
    assert.equal(countPendingEvents(layout), pendingCount);
    await flush();
    assert.equal(countPendingEvents(layout), 0);
  }
  return (await ledger.read(position + 1n, 100)).map(({ kind, reason }) => `${kind}: ${reason}`);
}

it('records pending disclosures as exports or as searches', async () => {
  const disclosure = '{"type":"DataExported","what":"mails.list","about":"","at":1000}';
  const files = {
    'web/unrecorded-0b7c1c0e-52d4-4a0b-9a53-0c1f6f1d2a01.json': `{"disclosure":${disclosure},"meta":${metaJson('export')}}`,
    'web/unrecorded-1b7c1c0e-52d4-4a0b-9a53-0c1f6f1d2a02.json': `{"disclosure":${disclosure},"isSearch":true,"meta":${metaJson('search')}}`,
  };
  const recorded = await upgrade(files, 2, () => flushPendingDisclosures(stage.parts));
  assert.deepEqual(recorded.toSorted(), ['DataExported: export', 'TracesSearched: search']);
});

it('records host actions', async () => {
  const action = (level: string) =>
    `{"act":{"type":"RunLevelSet","level":"${level}"},"by":${metaJson(level)}}`;
  const files = { 'web/machine-acts.json': `[${action('stopped')},${action('running')}]` };
  assert.deepEqual(await upgrade(files, 2, () => recordPendingActions(stage.parts)), [
    'RunLevelSet: stopped',
    'RunLevelSet: running',
  ]);
});

it('records edits of the settings file, and leaves a record that the previous release can read', async () => {
  const edit = (reason: string) =>
    `{"requestId":"id-${reason}","atMs":1000,"reason":"${reason}","entries":[{"name":"hostname","before":"a","after":"b"}]}`;
  const record = (pending: string) =>
    `{"recorded":{"version":"v","entries":{}},"seenStartsMs":{"web":5},"unknownVersion":null,"ownEdit":null,"pending":[${pending}]}`;
  const files = { 'web/settings-file.json': record(`${edit('one')},${edit('two')}`) };
  assert.deepEqual(await upgrade(files, 2, () => recordFileEdits(stage.parts, () => null)), [
    'SettingsChanged: one',
    'SettingsChanged: two',
  ]);
  assert.deepEqual(
    JSON.parse(readFileSync(stage.parts.layout.settingsFileRecord, 'utf8')),
    JSON.parse(record('')),
  );
});

it('still counts a damaged record of the settings file after it has been replaced', () => {
  writeDataFile('web/settings-file.json', '{"recorded":');
  detectFileEdits(stage.parts);
  assert.match(readFileSync(stage.parts.layout.settingsFileRecord, 'utf8'), /"pending":\[\]/);
  assert.equal(countPendingEvents(stage.parts.layout), 1);
});

it('applies sign-ins at once, and records them before a later sign-out', async () => {
  const signIn =
    '{"type":"OperatorSignedIn","operator":"ada","method":"password","address":"192.0.2.1","stamp":"s","generation":0,"provenAt":1000,"at":1000}';
  const use = '{"type":"OperatorSessionUsed","at":1000}';
  const files = {
    'web/sessions.json': `[{"id":"s1","event":${signIn},"by":${metaJson('in')}},{"id":"s2","event":${signIn},"by":${metaJson('cut off')},"isOffline":true},{"id":"s2","event":${use},"by":${metaJson('used')}}]`,
  };
  const recorded = await upgrade(files, 3, async () => {
    const fetch = { exchange: () => Promise.reject(new Error('no provider')) };
    const outbox = createSessionOutbox({ ...stage.parts, fetch }, stage.parts.layout);
    try {
      assert.deepEqual(
        outbox.pendingSessionEvents().map(({ id }) => id),
        ['s1', 's2', 's2'],
      );
      await outbox.add({
        id: 's1',
        event: { type: 'OperatorSessionEnded', at: 2000 },
        by: JSON.parse(metaJson('out')),
      });
    } finally {
      await outbox.stop();
    }
  });
  assert.deepEqual(recorded, [
    'OperatorSignedIn: in',
    `OperatorSignedIn: made offline on ${stage.parts.settings.node}: cut off`,
    'OperatorSessionUsed: used',
    'OperatorSessionEnded: out',
  ]);
});

it('records the outbox of protect, except an erased fact and lines that were cut short', async () => {
  const fact = (session: string) =>
    `{"of":"pdf-session","pair":{"sender":"a@example.org","recipient":"b@partner.example"},"command":{"type":"EndPdfSession","session":"${session}","expiresAt":9000,"at":1000},"meta":${metaJson(session)}}\n`;
  const files = {
    'spool/outbox.jsonl': `${fact('one')}${fact('erased')}{"of":"part\n${fact('two')}{"of":"pdf-`,
  };
  const recorded = await upgrade(files, 3, async () => {
    const outbox = openOutbox({
      ...stage.parts,
      onSizeChange: () => {},
      isErased: ({ meta: { reason } }) => reason === 'erased',
    });
    try {
      assert.ok(outbox.has('id-two'));
      await waitUntilNonePending();
    } finally {
      await outbox.stop();
    }
  });
  assert.deepEqual(recorded, ['PdfSessionEnded: one', 'PdfSessionEnded: two']);
});

it('records a restore', async () => {
  const begin = { type: 'BeginBackup', gateway: 'lost', keys: [], place: '/backups', at: 1 } as const;
  await execute(stage.parts.ledger, backupDecider, backupStream('sealgate-1'), begin, stage.asActor('cli'));
  const files = { 'web/restored.json': '{"name":"sealgate-1","atMs":1000,"withMail":true}' };
  const recorded = await upgrade(files, 1, async () => {
    const runner = new BackupRunner(stage.parts);
    runner.poll();
    await waitUntilNonePending();
    await runner.stop();
  });
  assert.deepEqual(recorded, ['BackupRestored: sealgate restore']);
});
