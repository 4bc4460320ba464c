/** A gateway of release 0.3.0 can still push its trace journals during a rolling upgrade. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { ClosableRoute } from '#node/cluster/peer/link/peer-route.ts';
import { pushedTracesRoute } from '#node/cluster/peer/pushed-traces.ts';

describe('a pushed trace journal', () => {
  let root: string;
  let holder: ClosableRoute;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'sealgate-pushed-traces-'));
    holder = pushedTracesRoute(root);
  });
  afterEach(() => {
    holder.close();
    rmSync(root, { recursive: true, force: true });
  });

  const pushLines = (query: string, lines = 'x\n', path = ['a', 'send']) =>
    holder.route.handle({
      from: 'a',
      path,
      query: new URLSearchParams(query),
      headers: {},
      body: Readable.from([Buffer.from(lines)]),
    });
  const readCopy = (): string => readFileSync(join(root, 'a', 'send.jsonl'), 'utf8');
  const position = async (): Promise<unknown> =>
    JSON.parse(String((await pushLines('from=unknown&at=0.0', '')).body));

  it('receives each chunk once, across a restart', async () => {
    assert.equal((await pushLines('from=start&at=1.2', '1\n')).status, 204);
    assert.equal((await pushLines('from=start&at=1.2', '1\n')).status, 409);
    holder.close();
    holder = pushedTracesRoute(root);
    assert.deepEqual(await position(), { at: '1.2' });
    await pushLines('from=1.2&at=1.4', '2\n');
    assert.equal(readCopy(), '1\n2\n');
  });

  it('is accepted only from its owner, under known file names', async () => {
    for (const path of [['b', 'send'], ['a', '..'], ['a', 'keys'], ['a']])
      assert.equal((await pushLines('from=start&at=1.1', 'x\n', path)).status, 400, path.join('/'));
    assert.equal((await pushLines('from=start&at=../x')).status, 400);
  });

  it('starts afresh after the copy has expired', async () => {
    await pushLines('from=start&at=1.2', '1\n');
    rmSync(join(root, 'a'), { recursive: true });
    assert.deepEqual(await position(), { at: null });
    await pushLines('from=start&at=1.4', '2\n');
    assert.equal(readCopy(), '2\n');
  });
});
