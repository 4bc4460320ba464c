/** The documented format is sufficient: a Python verifier agrees with ours on a real export and on modified ones. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { exportLog } from '#node/admin/audit/export-log.ts';
import { verifyExport } from '#node/admin/audit/verify-export.ts';
import { draft } from '#test/support/consensus/scratch-log.ts';
import { until } from '#test/support/gateway/until.ts';
import { secondVerdicts, secondVerifier } from '#test/support/node/admin/audit/second-verifier.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

const SPECIAL_CHARACTERS = 'é "q" \\ \t\u0001\u007f\u2028 \ufffd 😀';

describe('a second verifier', () => {
  let ledger: RunningLedger;
  let shortExport: string[];
  let longExport: string[];
  const pathTo = (name: string): string => join(ledger.layout.root, name);
  async function exportLines(name: string): Promise<string[]> {
    await exportLog(ledger.client(), pathTo(name));
    return readFileSync(pathTo(name), 'utf8').split(/(?<=\n)/);
  }
  before(async () => {
    ledger = await runningLedger();
    const client = ledger.client();
    const odd = [
      draft('thing/1', { reason: SPECIAL_CHARACTERS, payload: Buffer.from(SPECIAL_CHARACTERS) }),
      draft('thing/2', { payload: Buffer.from([0xff, 0]) }),
    ];
    await client.append([...odd, draft('thing/1')], 'any');
    shortExport = await exportLines('short');
    for (let n = 0; n < 10; n++)
      await client.append(
        Array.from({ length: 100 }, () => draft('thing/3')),
        'any',
      );
    await until(
      async () => (await client.checkpoints(1n, 1)).length > 0,
      60_000,
      () => 'no checkpoint',
    );
    await client.append([draft('thing/1')], 'any');
    longExport = await exportLines('long');
  });
  after(() => ledger.dispose());

  /** Asserts that both reject each file at the same line. */
  async function assertBothReject(changed: Readonly<Record<string, string | Buffer>>): Promise<void> {
    const names = Object.keys(changed);
    const files = Object.values(changed).map((content, n) => {
      writeFileSync(pathTo(`changed-${n}`), content);
      return pathTo(`changed-${n}`);
    });
    const pythonVerdicts = secondVerdicts(files);
    for (const [n, file] of files.entries()) {
      const { firstWrong } = await verifyExport(file);
      assert.ok(firstWrong, `${names[n]}: not noticed`);
      assert.equal(pythonVerdicts[n], firstWrong.line, `${names[n]}: ${firstWrong.problem}`);
    }
  }

  it('accepts a real export with its checkpoint, and names the same key', async () => {
    const { keys, checkpoints } = await verifyExport(pathTo('long'));
    assert.equal(checkpoints, 1);
    const { code, out } = secondVerifier(pathTo('long'));
    assert.equal(code, 0, out);
    assert.match(out, /^OK 1004 events/);
    assert.ok(out.includes(keys[0]!.fingerprint));
  });

  it('rejects dropped, swapped, added and re-encoded lines', async () => {
    const [header = '', first = '', second = '', third = '', end = ''] = shortExport;
    const index = longExport.findIndex((line) => line.startsWith('{"checkpoint"'));
    const whole = shortExport.join('');
    await assertBothReject({
      'a dropped event': header + first + third + end,
      'swapped events': header + second + first + third + end,
      'a dropped last event': header + first + second + end,
      'no end line': header + first + second + third,
      'a second end line': whole + end,
      'no final newline': whole.slice(0, -1),
      'a leading zero': whole.replace('"position":"1"', '"position":"01"'),
      'an added space': whole.replace('"position":"1"', '"position": "1"'),
      'an escaped character': whole.replace('é', '\\u00e9'),
      'a lone surrogate': whole.replace('\ufffd', '\\ud800'),
      'CRLF line endings': whole.replaceAll('\n', '\r\n'),
      'a checkpoint as the end line': [
        ...longExport.slice(0, index),
        longExport[index]!.replace('{"checkpoint"', '{"end"'),
      ].join(''),
    });
    assert.equal(secondVerifier(pathTo('changed-0')).code, 1);
  });

  it('reports what an export lacks, and rejects a statement that was changed or removed', async () => {
    const missing = [
      { kind: 'no-majority', sinceMs: 1000 },
      { kind: 'offline-changes', count: 7 },
      { kind: 'other-gateway', node: 'gw-2', count: 2 },
      { count: 11, node: 'gw-é', kind: 'diverged-events' },
    ] as const;
    await exportLog(ledger.client(), pathTo('incomplete'), missing);
    const report = await verifyExport(pathTo('incomplete'));
    assert.equal(report.ok, true);
    assert.deepEqual(report.missing, missing);
    const { code, out } = secondVerifier(pathTo('incomplete'));
    assert.equal(code, 0, out);
    assert.match(out, /^INCOMPLETE: .*"offline-changes","count":7/m);
    const whole = readFileSync(pathTo('incomplete'), 'utf8');
    const stripped = whole.replace(/,"missing":\[.*\]/, '');
    await assertBothReject({
      'a changed count': whole.replace('"count":7', '"count":1'),
      'one statement removed': whole.replace('{"kind":"no-majority","sinceMs":1000},', ''),
      'a lower version': whole.replace('"version":3', '"version":1'),
      'all statements removed': stripped,
      'all statements removed, with a lower version': stripped.replace('"version":3', '"version":1'),
    });
    assert.match(longExport[0]!, /"version":1,/);
    assert.deepEqual((await verifyExport(pathTo('long'))).missing, []);
  });

  it('rejects a flipped bit in every 17th byte', async () => {
    const intact = Buffer.from(shortExport.join(''));
    const changed: Record<string, Buffer> = {};
    for (let index = 0; index < intact.length; index += 17) {
      const flipped = Buffer.from(intact);
      flipped[index]! ^= 1 << (index % 8);
      changed[`byte ${index}`] = flipped;
    }
    await assertBothReject(changed);
  });
});
