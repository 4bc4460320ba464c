/** The size-limited disk cache for other CAs' CRLs. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { createCrlCache } from '#node/pki/revocation/crl-cache.ts';
import { createCrlStore } from '#node/pki/revocation/crl-store.ts';
import type { FetchResult, GetRequest } from '#node/platform/fetch/port.ts';
import { root } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { makeCrl } from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { NO_FOLDER } from '#test/support/node/pki/revocation/local-validation.ts';

const tempDir = mkdtempSync(join(tmpdir(), 'sealgate-lists-'));
after(() => rmSync(tempDir, { recursive: true }));
const ca = root();
const rethrow = (error: Error): never => {
  throw error;
};
const CRL_URL = 'http://lists.example/one.crl';
const crlBytes = makeCrl(ca, { nextUpdateMs: Date.now() + 86_400_000 });

function createServer(): {
  requestedUrls: string[];
  isDown: boolean;
  get(request: { url: string }): Promise<FetchResult>;
} {
  const requestedUrls: string[] = [];
  return {
    requestedUrls,
    isDown: false,
    async get({ url }) {
      requestedUrls.push(url);
      return this.isDown
        ? { kind: 'failed', detail: 'down' }
        : { kind: 'ok', bytes: crlBytes, mediaType: 'application/pkix-crl' };
    },
  };
}

it('a cached CRL is available after a restart and while its server is down, unless its file is damaged', async () => {
  const path = join(tempDir, 'restart');
  const store = createCrlStore(path, rethrow);
  const crlServer = createServer();
  let nowMs = Date.now();
  await createCrlCache(crlServer, store, () => nowMs).refresh([CRL_URL]);
  await store.write('http://lists.example/other.crl', crlBytes); // Queued behind the first.

  const restarted = createCrlCache(crlServer, store, () => nowMs);
  await restarted.refresh([CRL_URL]);
  assert.equal(restarted.getCached([CRL_URL]).length, 1);
  assert.deepEqual(crlServer.requestedUrls, [CRL_URL]); // It was fetched within the last hour.

  nowMs += 2 * 3_600_000;
  crlServer.isDown = true;
  const later = createCrlCache(crlServer, store, () => nowMs);
  await later.refresh([CRL_URL]);
  assert.equal(later.getCached([CRL_URL]).length, 1);
  assert.deepEqual(later.problems([CRL_URL]), [`${CRL_URL}: down`]);

  for (const name of readdirSync(path)) writeFileSync(join(path, name), 'damaged');
  const damaged = createCrlCache(crlServer, store, () => nowMs);
  await damaged.refresh([CRL_URL]);
  assert.equal(damaged.getCached([CRL_URL]).length, 0);
});

it('the most recently used CRLs stay in memory, and the others are reloaded from disk', async () => {
  const crlServer = createServer();
  const urls = [1, 2, 3].map((n) => `http://lists.example/${n}.crl`);
  const store = createCrlStore(join(tempDir, 'memory'), rethrow);
  const cache = createCrlCache(crlServer, store, () => Date.now(), crlBytes.length * 2);
  for (const url of urls) await cache.refresh([url]);
  assert.deepEqual(
    cache.getCached(urls).map(({ url }) => url),
    urls.slice(1),
  );
  await store.write(CRL_URL, crlBytes); // Queued behind all the others.
  await cache.refresh(urls.slice(0, 1));
  assert.equal(cache.getCached(urls.slice(0, 1)).length, 1);
  assert.equal(crlServer.requestedUrls.length, 3);
});

it('the oldest CRL is deleted when the folder exceeds its size limit', async () => {
  const path = join(tempDir, 'small');
  const store = createCrlStore(path, rethrow, 250);
  for (const [i, url] of ['a', 'b', 'c'].entries()) {
    await store.write(url, new Uint8Array(100));
    for (const name of readdirSync(path)) {
      if (i === 0) utimesSync(join(path, name), 1, 1);
    }
  }
  assert.equal(await store.read('a'), null);
  assert.equal((await store.read('b'))?.octets.length, 100);
  assert.equal((await store.read('c'))?.octets.length, 100);
});

const okResponse = (bytes: Uint8Array, more = {}): FetchResult => ({
  kind: 'ok',
  bytes,
  mediaType: '',
  ...more,
});

it('a CRL is fetched again at its nextUpdate, conditionally, also after a restart', async () => {
  let nowMs = Math.floor(Date.now() / 1000) * 1000;
  const nextUpdateMs = nowMs + 50_000;
  const validators = { etag: '"1"' };
  const sent: GetRequest['validators'][] = [];
  let response = okResponse(makeCrl(ca, { nextUpdateMs }), { validators });
  const get = async (request: GetRequest): Promise<FetchResult> => {
    sent.push(request.validators);
    return response;
  };
  const store = createCrlStore(join(tempDir, 'expiring'), rethrow);
  const running = createCrlCache({ get }, store, () => nowMs);
  await running.refresh([CRL_URL]);
  nowMs = nextUpdateMs + 1;
  response = okResponse(new Uint8Array(), { notModified: true }); // The CA is late.
  for (let round = 0; round < 2; round++) await running.refresh([CRL_URL]);
  assert.match(running.problems([CRL_URL]).join(), /the CRL expired at/);

  await store.flush();
  response = okResponse(crlBytes);
  const restarted = createCrlCache({ get }, store, () => nowMs);
  await restarted.refresh([CRL_URL]);
  assert.deepEqual(sent, [undefined, validators, validators]);
  assert.ok(Buffer.from(crlBytes).equals(restarted.getCached([CRL_URL])[0]!.crl.der));
  await store.flush();
});

it('a slow download continues in the background, and is started once', async () => {
  const download = Promise.withResolvers<FetchResult>();
  let requests = 0;
  const get = (): Promise<FetchResult> => {
    requests += 1;
    return download.promise;
  };
  const cache = createCrlCache({ get }, NO_FOLDER, Date.now, undefined, 1);
  for (let round = 0; round < 2; round++) await cache.refresh([CRL_URL]);
  assert.deepEqual(cache.problems([CRL_URL]), [`${CRL_URL}: the download has not finished`]);
  download.resolve(okResponse(crlBytes));
  await new Promise(setImmediate);
  assert.equal(cache.getCached([CRL_URL]).length, 1);
  assert.deepEqual(cache.problems([CRL_URL]), []);
  assert.equal(requests, 1);
});

it('a rate-limited CRL server is queried again as Retry-After says', async () => {
  let nowMs = Date.now();
  const retryAtMs = nowMs + 600_000;
  const get = async (): Promise<FetchResult> =>
    nowMs < retryAtMs - 1 ? { kind: 'failed', detail: 'status 429', retryAtMs } : okResponse(crlBytes);
  const cache = createCrlCache({ get }, NO_FOLDER, () => nowMs);
  for (const [atMs, count] of [
    [nowMs, 0],
    [retryAtMs - 1, 0],
    [retryAtMs, 1],
  ] as const) {
    nowMs = atMs;
    await cache.refresh([CRL_URL]);
    assert.equal(cache.getCached([CRL_URL]).length, count);
  }
});
