/** Copies sent to their holder in one request. Each gets its own result, and none counts as stored without one. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import {
  PeerError,
  type PeerRequestOptions,
  type PeerResponse,
} from '#node/cluster/peer/link/peer-client.ts';
import { type CopyRoutesPorts, copyRoutes } from '#node/cluster/shadow/holder/copy-routes.ts';
import { CopyStore } from '#node/cluster/shadow/holder/copy-store.ts';
import { CopySender } from '#node/cluster/shadow/owner/copy-requests.ts';
import {
  COPIES_HEADER,
  COPIES_MAX,
  EPOCH_HEADER,
  STATUSES_HEADER,
} from '#node/cluster/shadow/protocol/shadow-protocol.ts';
import { HOLDER_TIMEOUT_MS } from '#node/cluster/shadow/protocol/timing.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

type Responder = (options: PeerRequestOptions) => Promise<PeerResponse>;

const buildMessages = (count: number) =>
  Array.from({ length: count }, (_, n) => ({ id: newSpoolId('a', 1, n), bytes: randomBytes(10 + n) }));
const emptyResponse = (status: number): PeerResponse => ({ status, headers: {}, body: Buffer.alloc(0) });

/** A real holder for `a`, whose current epoch is 1. */
function createHolder(t: TestContext, ownId = '') {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-together-'));
  const store = new CopyStore(folder, 0);
  t.after(async () => {
    await store.close();
    rmSync(folder, { recursive: true });
  });
  const routes = copyRoutes({
    store,
    standby: { recordContact: () => {} },
    takeover: {
      admitCopy: () => true,
      findNewerClaim: (_: string, epoch: number) => (epoch < 1 ? { epoch: 1, owner: 'c' } : null),
    },
    self: () => 'b',
    getOwnerJournal: () => ({ getAdopter: () => null }),
    isInLocalSpool: (id: string) => id === ownId,
  } as unknown as CopyRoutesPorts);
  const respond: Responder = async ({ method, path, headers = {}, body }) => {
    const response = await routes
      .find((route) => route.method === method)!
      .handle({
        from: 'a',
        path: path.split('/').slice(2),
        query: new URLSearchParams(),
        headers,
        body: body instanceof Readable ? body : Readable.from([body]),
      });
    return { ...emptyResponse(response.status), headers: response.headers ?? {} };
  };
  return { store, respond };
}

function createOwner(respond: Responder) {
  const methods: string[] = [];
  const sender = new CopySender({
    request(_, options) {
      methods.push(options.method);
      return respond(options);
    },
  });
  const request = sender.send.bind(sender);
  const copy = (messages: ReturnType<typeof buildMessages>, epoch = 1): Promise<(number | string)[]> =>
    Promise.all(
      messages.map(({ id, bytes }) =>
        request({
          node: 'b',
          epoch,
          spoolId: id,
          sizeBytes: bytes.length,
          body: bytes,
          timeoutMs: HOLDER_TIMEOUT_MS,
        }).then(
          ({ status }) => status,
          (error: PeerError) => error.code,
        ),
      ),
    );
  return { methods, copy };
}

describe('concurrent copies', () => {
  it('are sent in one request, and each is stored or rejected individually', async (t) => {
    const messages = buildMessages(3);
    const { store, respond } = createHolder(t, messages[1]!.id);
    const { methods, copy } = createOwner(respond);
    assert.deepEqual(await copy(messages), [204, 410, 204]);
    assert.deepEqual(methods, ['POST']);
    assert.equal(store.count, 2);
    for (const { id, bytes } of [messages[0]!, messages[2]!])
      assert.deepEqual(readFileSync(store.copyPath('a', 1, id)), bytes);
  });

  it('are split into several requests if there are too many for one', async (t) => {
    const { methods, copy } = createOwner(createHolder(t).respond);
    assert.deepEqual(new Set(await copy(buildMessages(COPIES_MAX + 2))), new Set([204]));
    assert.deepEqual(methods, ['POST', 'POST']);
  });

  it('are all rejected under an expired epoch', async (t) => {
    const { store, respond } = createHolder(t);
    assert.deepEqual(await createOwner(respond).copy(buildMessages(2), 0), [409, 409]);
    assert.equal(store.count, 0);
  });

  it('are sent one by one to a holder of an earlier release', async (t) => {
    const { store, respond } = createHolder(t);
    const { methods, copy } = createOwner(async (request) =>
      request.method === 'POST' ? emptyResponse(404) : respond(request),
    );
    assert.deepEqual(await copy(buildMessages(2)), [204, 204]);
    assert.deepEqual(await copy(buildMessages(2)), [204, 204]);
    assert.deepEqual(methods, ['POST', 'PUT', 'PUT', 'PUT', 'PUT']);
    assert.equal(store.count, 4);
  });

  it('do not count as stored without their own result', async () => {
    const withOneStatus = createOwner(async () => ({
      ...emptyResponse(204),
      headers: { [STATUSES_HEADER]: '204' },
    }));
    assert.deepEqual(await withOneStatus.copy(buildMessages(2)), [204, 500]);
    const withTimeout = createOwner(() => Promise.reject(new PeerError('timeout', 'no answer')));
    assert.deepEqual(await withTimeout.copy(buildMessages(2)), ['timeout', 'timeout']);
  });

  it('do not wait for a hanging request', async () => {
    const hanging = Promise.withResolvers<void>();
    const { methods, copy } = createOwner(async () => {
      if (methods.length > 1) return emptyResponse(204);
      hanging.resolve();
      return new Promise(() => {});
    });
    void copy(buildMessages(1));
    await hanging.promise;
    assert.deepEqual(await copy(buildMessages(1)), [204]);
  });
});

describe('a holder that receives a batch of copies', () => {
  const [first, second] = buildMessages(2).map(({ id }) => id) as [string, string];
  const buildRequest = (body: Buffer | Readable, copies = `${first} 2,${second} 2`): PeerRequestOptions => ({
    method: 'POST',
    path: '/shadow/copies',
    body,
    timeoutMs: HOLDER_TIMEOUT_MS,
    headers: { [EPOCH_HEADER]: '1', [COPIES_HEADER]: copies },
  });

  it('keeps none if the bytes do not match the list, or the list is invalid', async (t) => {
    const { store, respond } = createHolder(t);
    for (const size of [3, 5])
      assert.equal((await respond(buildRequest(Buffer.alloc(size)))).headers[STATUSES_HEADER], '400,400');
    for (const copies of ['', 'mail 4', first, `${first} 9999999`])
      assert.equal((await respond(buildRequest(Buffer.alloc(4), copies))).status, 400);
    assert.equal(store.count, 0);
  });

  it('does not keep a copy that is discarded while the batch arrives', async (t) => {
    const { store, respond } = createHolder(t);
    const body = new PassThrough();
    const response = respond(buildRequest(body));
    await store.discard('a', [first]);
    body.end(Buffer.alloc(4));
    assert.equal((await response).headers[STATUSES_HEADER], '400,204');
    assert.equal(store.count, 1);
  });
});
