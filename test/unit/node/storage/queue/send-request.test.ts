/** The protocol of requests to `send`, and the request files that released versions leave on disk. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { FLUSH_REQUEST, requestFlush } from '#node/storage/queue/flush-request.ts';
import { QUEUE_COMMAND } from '#node/storage/queue/queue-command.ts';
import { ROUTE_TEST_REQUEST } from '#node/storage/queue/route-test-request.ts';
import {
  type RequestKind,
  serveRequests,
  submitAndWait,
  takeRequest,
} from '#node/storage/queue/send-request.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-requests-'));
after(() => rmSync(root, { recursive: true, force: true }));

const newFolder = (): string => mkdtempSync(join(root, 'folder-'));

/** Submits a request that expires at once, and returns the files that are left. */
async function filesAfterTimeout<Request>(
  kind: RequestKind<Request, unknown>,
  request: Request,
): Promise<string[]> {
  const folder = newFolder();
  assert.equal(await submitAndWait({ ...kind, timeoutMs: 0 }, folder, request, 1), null);
  return readdirSync(folder).map((name) => join(folder, name));
}

describe('a request to the `send` process', () => {
  it('runs once, gets a response, and leaves no file', async () => {
    const folder = newFolder();
    const domains: string[] = [];
    const flush = ({ domain }: { domain: string }) => ({ waiting: domains.push(domain) });
    const onFile = serveRequests(FLUSH_REQUEST, folder, flush, assert.ifError);
    const response = requestFlush(folder, 'partner.example');
    for (const name of [...readdirSync(folder), ...readdirSync(folder)]) onFile(name);
    assert.equal(await response, 1);
    assert.deepEqual(domains, ['partner.example']);
    assert.deepEqual(readdirSync(folder), []);
  });

  it('stays on disk after a timeout if it is a queue command, and a late response leaves no file', async () => {
    const command = { command: 'each', act: 'delete', domain: 'partner.example', by: 'cli' } as const;
    const [path = '', ...otherFiles] = await filesAfterTimeout(QUEUE_COMMAND, command);
    assert.deepEqual(otherFiles, []);
    const taken = takeRequest(QUEUE_COMMAND, path);
    assert.deepEqual(taken?.request, command);
    taken.remove();
    taken.answer({ done: 1 });
    assert.deepEqual(readdirSync(join(path, '..')), []);
  });

  it('stays on disk after a timeout if it is a flush, but not if it is a route test', async () => {
    assert.equal((await filesAfterTimeout(FLUSH_REQUEST, { domain: 'partner.example' })).length, 1);
    assert.deepEqual(await filesAfterTimeout(ROUTE_TEST_REQUEST, null), []);
  });

  it('is dropped and reported as malformed if a queue command is submitted as a flush request', async () => {
    const folder = newFolder();
    writeFileSync(join(folder, 'a.asked'), '{"command":"each","act":"delete","domain":"a.example","by":"x"}');
    const reported = Promise.withResolvers<Error>();
    serveRequests(FLUSH_REQUEST, folder, () => assert.fail('it ran'), reported.resolve)('a.asked');
    assert.match((await reported.promise).message, /malformed/);
    assert.deepEqual(readdirSync(folder), []);
  });
});

describe('a request file of version 1.0.0', () => {
  const files: [kind: RequestKind<unknown, unknown>, name: string, text: string][] = [
    [
      QUEUE_COMMAND,
      '001799100000000-0a1b2c3d4e5f.json',
      '{"command":"each","act":"return","domain":"a.example","text":"No","by":"cli","reason":"gone"}',
    ],
    [FLUSH_REQUEST, '0a1b2c3d4e5f6a7b.asked', '{"domain":".a.example"}'],
    [ROUTE_TEST_REQUEST, '0a1b2c3d4e5f6a7b.route-test', ''],
  ];
  for (const [kind, name, text] of files)
    it(`is run if it is named ${name}`, () => {
      const folder = newFolder();
      writeFileSync(join(folder, name), text);
      const requests: unknown[] = [];
      serveRequests(kind, folder, (request) => requests.push(request), assert.ifError)(name);
      assert.deepEqual(requests, [JSON.parse(text || 'null')]);
    });
});
