/** Offline verification of an exported log, and how each kind of tampering is reported. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { encodeCanonical, sha256Digest } from '#consensus/event-codec.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { signHead } from '#consensus/signed-head.ts';
import { createSigner, rawEd25519 } from '#consensus/signing.ts';
import {
  formatEventLine,
  formatHeaderLine,
  formatHeadLine,
  parseHeader,
  parseLine,
} from '#node/admin/audit/export-format.ts';
import { type ExportSource, exportLog } from '#node/admin/audit/export-log.ts';
import { readUntil } from '#node/admin/audit/read-until.ts';
import { type AuditReport, verifyExport } from '#node/admin/audit/verify-export.ts';
import {
  CLUSTER,
  collect,
  draft,
  manualClock,
  openLog,
  removeFolder,
  scratchFolder,
  testKeys,
  testSigner,
} from '#test/support/consensus/scratch-log.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

const EVENT_COUNT = 1210; // More than one checkpoint interval.

describe('an exported log', () => {
  let ledger: RunningLedger;
  let path: string;
  let intact: Buffer;
  let lines: string[];
  before(async () => {
    ledger = await runningLedger();
    const client = ledger.client();
    for (let n = 0; n < EVENT_COUNT; n += 10) {
      const batch = Array.from({ length: 10 }, (_, i) =>
        draft(`thing/${(n + i) % 7}`, {
          atMs: 1000 * (n + i + 1),
          payload:
            i === 3 ? Buffer.from([0xff, 0, 0xfe]) : Buffer.from(`{"n":${n + i},"name":"Ärger \\n é"}`),
        }),
      );
      await client.append(batch, 'any');
    }
    while ((await client.checkpoints(1n, 10)).length === 0)
      await new Promise((resolve) => setImmediate(resolve));
    path = join(ledger.layout.root, 'export.jsonl');
    await exportLog(client, path);
    intact = readFileSync(path);
    lines = intact.toString('utf8').split(/(?<=\n)/);
  });
  after(() => ledger.dispose());

  async function verifyContent(content: Buffer | string): Promise<AuditReport> {
    const changed = join(ledger.layout.root, 'changed.jsonl');
    writeFileSync(changed, content);
    return verifyExport(changed);
  }
  const findLineIndex = (position: number): number =>
    lines.findIndex((line) => line.startsWith(`{"event":{"position":"${position}",`));
  const getFirstWrongPosition = (report: AuditReport): string | undefined => {
    assert.equal(report.ok, false);
    return report.firstWrong?.position;
  };

  it('is complete, names its gateway, and is readable only by its owner', async () => {
    const report = await verifyExport(path);
    assert.equal(report.ok, true);
    assert.equal(report.firstWrong, null);
    assert.equal(report.events, String(EVENT_COUNT));
    assert.ok(report.checkpoints >= 1);
    assert.ok(Math.abs(Date.now() - report.exportedAtMs!) < 60_000);
    const { node, clusterId } = await ledger.client().identity();
    assert.equal(report.clusterId, clusterId);
    assert.deepEqual(
      report.keys.map((k) => k.node),
      [node],
    );
    assert.equal(statSync(path).mode & 0o777, 0o600);
    assert.doesNotThrow(() => JSON.stringify(report), 'the command line prints it as JSON');
  });

  it('can be exported while it is empty', async () => {
    const emptyLedger = await runningLedger();
    try {
      const file = join(emptyLedger.layout.root, 'empty.jsonl');
      await exportLog(emptyLedger.client(), file);
      const report = await verifyExport(file);
      assert.equal(report.ok, true);
      assert.equal(report.events, '0');
    } finally {
      await emptyLedger.dispose();
    }
  });

  it('reports a dropped event', async () => {
    for (const position of [1, 500, EVENT_COUNT]) {
      const changed = lines.filter((_, i) => i !== findLineIndex(position)).join('');
      assert.equal(getFirstWrongPosition(await verifyContent(changed)), String(position));
    }
  });

  it('reports two swapped events', async () => {
    const changed = [...lines];
    const a = findLineIndex(700);
    const b = findLineIndex(701);
    [changed[a], changed[b]] = [changed[b]!, changed[a]!];
    assert.equal(getFirstWrongPosition(await verifyContent(changed.join(''))), '700');
  });

  it('detects a truncated tail, even directly after a signed checkpoint', async () => {
    assert.equal(
      getFirstWrongPosition(await verifyContent(lines.slice(0, findLineIndex(800)).join(''))),
      '800',
    );
    assert.equal(
      getFirstWrongPosition(await verifyContent(intact.subarray(0, intact.length - 1))),
      String(EVENT_COUNT + 1),
    );
    const checkpoint = lines.findIndex((line) => line.startsWith('{"checkpoint"'));
    const cut = lines.slice(0, checkpoint + 1);
    const { position } = JSON.parse(lines[checkpoint]!).checkpoint;
    assert.equal(getFirstWrongPosition(await verifyContent(cut.join(''))), String(Number(position) + 1));
    // A checkpoint cannot pass for the signed end.
    const forged = lines[checkpoint]!.replace('{"checkpoint"', '{"end"');
    assert.equal(getFirstWrongPosition(await verifyContent([...cut, forged].join(''))), position);
    const end = lines.at(-1)!;
    assert.equal(
      getFirstWrongPosition(await verifyContent([...cut, end].join(''))),
      String(Number(position) + 1),
    );
  });

  it('detects a missing start and inserted lines', async () => {
    assert.equal(
      getFirstWrongPosition(await verifyContent([lines[0], ...lines.slice(findLineIndex(2))].join(''))),
      '1',
    );
    const twice = [...lines];
    twice.splice(findLineIndex(5), 0, lines[findLineIndex(5)]!);
    assert.equal(getFirstWrongPosition(await verifyContent(twice.join(''))), '6');
    assert.equal(
      getFirstWrongPosition(await verifyContent([...lines, lines.at(-1)].join(''))),
      String(EVENT_COUNT),
    );
    assert.equal(getFirstWrongPosition(await verifyContent('')), '0');
    assert.equal(getFirstWrongPosition(await verifyContent('\n')), '0');
  });

  it('detects an event that was altered and rehashed', async () => {
    const parsed = parseLine(Buffer.from(lines[findLineIndex(EVENT_COUNT)]!));
    assert.ok(parsed.kind === 'event');
    const altered: StoredEvent = { ...parsed.event, actor: 'operator/mallory' };
    const changed = [...lines];
    changed[findLineIndex(EVENT_COUNT)] = formatEventLine({
      ...altered,
      hash: sha256Digest(encodeCanonical(altered)),
    });
    const report = await verifyContent(changed.join(''));
    assert.equal(getFirstWrongPosition(report), String(EVENT_COUNT));
    assert.match(report.firstWrong!.problem, /not signed/);
  });

  it('shows a different key if the whole history was rebuilt with it', async () => {
    const { privateKey } = generateKeyPairSync('ed25519');
    const header = parseHeader(Buffer.from(lines[0]!));
    const [node] = Object.keys(header.keys);
    const signer = createSigner(node!, privateKey);
    const head = { position: 0n, hash: new Uint8Array(32), generation: 1 };
    const end = signHead('export', head, { clusterId: header.clusterId, atMs: 1, signer });
    const ownKeys = { [node!]: rawEd25519(privateKey).toString('base64url') };
    const forged = formatHeaderLine(header.clusterId, ownKeys) + formatHeadLine('end', end);
    const genuine = await verifyExport(path);
    const report = await verifyContent(forged);
    assert.equal(report.ok, true); // Only the key reveals it.
    assert.notEqual(report.keys[0]!.fingerprint, genuine.keys[0]!.fingerprint);
    const changed = join(ledger.layout.root, 'changed.jsonl');
    assert.equal(getFirstWrongPosition(await verifyExport(changed, { publicKeys: header.keys })), '0');
    assert.equal((await verifyExport(path, { publicKeys: header.keys })).ok, true);
  });

  it('leaves no partial file behind if the export fails', async () => {
    const client = ledger.client();
    const failing = {
      identity: client.identity,
      signers: client.signers,
      signExport: client.signExport,
      lastRedaction: client.lastRedaction,
      checkpoints: client.checkpoints,
      read: () => Promise.reject(new Error('the ledger is gone')),
    };
    const file = join(ledger.layout.root, 'half.jsonl');
    await assert.rejects(exportLog(failing, file), /gone/);
    for (const name of [file, `${file}.part`]) assert.throws(() => statSync(name), { code: 'ENOENT' });
  });

  it('can be read up to a position or a time', async () => {
    const client = ledger.client();
    const positions = (await collect(readUntil(client, { from: 3n, position: 1005n }))).map(
      (e) => e.position,
    );
    assert.equal(positions.at(0), 3n);
    assert.equal(positions.at(-1), 1005n);
    assert.equal(positions.length, 1003);
    assert.equal((await collect(readUntil(client, { atMs: 50_500 }))).length, 50);
    assert.equal((await collect(readUntil(client, { atMs: Number.MAX_SAFE_INTEGER }))).length, EVENT_COUNT);
  });
});

describe('a flipped byte in an exported log', () => {
  it('is detected anywhere, and attributed to its event', async () => {
    const folder = await scratchFolder();
    const clock = manualClock();
    const log = await openLog(folder, { clock });
    try {
      await log.append(
        Array.from({ length: 4 }, (_, n) => draft('thing/1', { reason: `é ${n}` })),
        {
          expect: 'any',
        },
      );
      clock.advance(60_000);
      while ((await log.checkpoints.list(1n, 1)).length === 0)
        await new Promise((resolve) => setImmediate(resolve));
      await log.append([draft('thing/2', { payload: Buffer.from([0xff]) })], { expect: 'any' });
      const path = join(folder, 'export.jsonl');
      await exportLog(createExportSource(log), path);
      assert.equal((await verifyExport(path)).ok, true);
      const intact = readFileSync(path);
      let position = 0;
      for (const [n, line] of intact
        .toString('utf8')
        .split(/(?<=\n)/)
        .entries()) {
        if (line.startsWith('{"event"')) position += 1;
        const from = intact.indexOf(line);
        for (let i = n % 3; i < Buffer.byteLength(line); i += 3) {
          const changed = Buffer.from(intact);
          changed[from + i]! ^= 1 << (i % 8);
          writeFileSync(path, changed);
          const { firstWrong } = await verifyExport(path);
          assert.ok(firstWrong, `byte ${i} of line ${n + 1}`);
          if (line.startsWith('{"event"')) assert.equal(firstWrong.position, String(position));
        }
      }
    } finally {
      await log.close();
      await removeFolder(folder);
    }
  });
});

function createExportSource(log: LevelEventLog): ExportSource {
  const publicKey = rawEd25519(testKeys(testSigner.node)!);
  return {
    identity: async () => ({ node: testSigner.node, publicKey, clusterId: CLUSTER }),
    signers: async () => ({ [testSigner.node]: publicKey }),
    read: async (from, limit) => collect(log.read(from, from + BigInt(limit) - 1n)),
    checkpoints: (from, limit) => log.checkpoints.list(from, limit),
    signExport: async () => log.signExport(),
    lastRedaction: async () => log.lastRedaction(),
  };
}
