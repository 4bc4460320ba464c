/**
 * Redaction through the ledger: its rules, the read models, and exports.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { StoredEvent } from '#consensus/event-log.ts';
import { formatEventLine } from '#node/admin/audit/export-format.ts';
import { exportChunks, exportLog } from '#node/admin/audit/export-log.ts';
import { verifyExport } from '#node/admin/audit/verify-export.ts';
import type { LedgerClient } from '#node/storage/ledger/client.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { openTextFile } from '#node/storage/ledger/text-file.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  ANNA,
  BRAM,
  filesContaining,
  listEvent,
  META,
  pseudonymise,
} from '#test/support/consensus/redactions.ts';
import { collect, draft } from '#test/support/consensus/scratch-log.ts';
import { secondVerdicts, secondVerifier } from '#test/support/node/admin/audit/second-verifier.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';
import { certificateImported, recordEvents } from '#test/support/projections/history.ts';

const PSEUDONYM = 'erased-1@erased.invalid';
const fakeDer = (address: string): string => Buffer.from(address).toString('base64url');

let running: RunningLedger;
let ledger: LedgerClient;
let originals: readonly StoredEvent[];
const pathTo = (name: string): string => join(running.layout.root, name);

before(async () => {
  running = await runningLedger();
  ledger = running.client();
  const certificates = [ANNA, BRAM].map((address, n) => {
    const { stream, kind, schema, payload } = recordEvents(certificateImported(`c${n}`))[0]!;
    const facts = {
      ...JSON.parse(Buffer.from(payload).toString()),
      addresses: [address],
      der: fakeDer(address),
    };
    return draft(stream, { kind, schema, payload: Buffer.from(JSON.stringify(facts)) });
  });
  await ledger.append([...certificates, listEvent(ANNA, BRAM)], 'any');
  originals = await ledger.read(1n, 10);
});
after(() => running.dispose());

describe('redaction through the ledger', () => {
  it('is rejected while a gateway runs a version that cannot read it', async () => {
    await running.stop();
    process.env.SEALGATE_TEST_READS_FORMAT = '3';
    await running.start();
    delete process.env.SEALGATE_TEST_READS_FORMAT;
    const refused = ledger.redact(pseudonymise(originals, ANNA, PSEUDONYM), META);
    await assert.rejects(refused, { code: 'no-quorum', message: /upgrade all gateways first/ });
    await running.stop();
    await running.start();
  });

  it("may not change the actor of an event, or write to the log's own streams", async () => {
    const listImport = originals[2]!;
    await assert.rejects(ledger.redact([{ ...listImport, actor: 'operator/eve' }], META));
    await assert.rejects(ledger.redact([{ ...listImport, stream: 'cluster' }], META));
    await assert.rejects(ledger.append([draft('redactions')], 'any'));
    assert.deepEqual(await ledger.read(1n, 10), originals);
    assert.match(
      (await collect(exportChunks(ledger))).join(''),
      /^\{"format":"sealgate-log-export","version":1,/,
    );
  });

  it('rebuilds the read models, and removes the old snapshot and texts', async () => {
    const start = async () => {
      const models = new ReadModels(openTextFile(running.layout.modelTexts, { isPersistent: true }));
      return { models, feed: await subscribeReadModels(ledger, models, { saveSnapshots: true }) };
    };
    await (await start()).feed.stop();
    assert.ok((await filesContaining(running.layout.root, 'quixberg')).includes(running.layout.modelTexts));
    const { models, feed } = await start();
    const inUse = models.certificates.get('c1')!.facts;
    const changes = pseudonymise(originals, ANNA, PSEUDONYM).map((change) => ({
      ...change,
      payload: Buffer.from(Buffer.from(change.payload).toString().replace(fakeDer(ANNA), '')),
    }));
    await feed.waitForPosition((await ledger.redact(changes, META))!);
    assert.deepEqual(models.certificates.listByAddress(ANNA), []);
    assert.equal(models.certificates.listByAddress(PSEUDONYM).length, 1);
    assert.equal(inUse.der, fakeDer(BRAM));
    assert.equal(models.certificates.get('c1')!.facts.der, fakeDer(BRAM));
    await feed.stop();
    await ledger.purge();
    assert.deepEqual(await filesContaining(running.layout.root, 'quixberg'), []);
    const restarted = await start();
    await restarted.feed.stop();
    assert.equal(restarted.models.certificates.get('c1')!.facts.der, fakeDer(BRAM));
  });

  it('makes an export fail if it happens during that export', async () => {
    const changes = pseudonymise(await ledger.read(3n, 1), BRAM, 'erased-2@erased.invalid');
    const signExport = async () => {
      const head = await ledger.signExport();
      await ledger.redact(changes, META);
      return head;
    };
    await assert.rejects(exportLog({ ...ledger, signExport }, pathTo('half')), /export it again/);
  });

  it('gives an export that both verifiers accept, unless a redaction is forged or undone', async () => {
    await exportLog(ledger, pathTo('export'));
    const report = await verifyExport(pathTo('export'));
    assert.equal(report.firstWrong, null);
    assert.deepEqual(report.redacted, { events: 2, lastAtMs: META.atMs });
    assert.match(secondVerifier(pathTo('export')).out, /^OK 6 events.*\n2 redacted events/);
    const lines = readFileSync(pathTo('export'), 'utf8').split(/(?<=\n)/);
    const [first, second] = await ledger.read(1n, 2);
    const forgeries = [
      // The export claims a format without redactions.
      lines.with(0, lines[0]!.replace('"version":2', '"version":1')),
      // A redaction is undone.
      lines.with(1, formatEventLine(originals[0]!)),
      // A redacted event gets another actor.
      lines.with(1, formatEventLine({ ...first!, actor: 'operator/eve' })),
      // An altered event claims a redaction that does not cover it.
      ...[1n, 2n, 3n, 5n, 99n].map((redacted) =>
        lines.with(2, formatEventLine({ ...second!, reason: 'forged', redacted })),
      ),
    ];
    const files = forgeries.map((forgery, n) => {
      writeFileSync(pathTo(`forged-${n}`), forgery.join(''));
      return pathTo(`forged-${n}`);
    });
    const firstWrongLines = await Promise.all(
      files.map(async (file) => (await verifyExport(file)).firstWrong?.line ?? null),
    );
    for (const [n, line] of firstWrongLines.entries())
      assert.notEqual(line, null, `forgery ${n} is accepted`);
    assert.deepEqual(secondVerdicts(files), firstWrongLines);
  });
});
