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
const fail = (error: Error): never => {
  throw error;
};
const ONE = 'http://lists.example/one.crl';
const octets = makeCrl(ca, { nextUpdateMs: Date.now() + 86_400_000 });

function server(): {
  requestedUrls: string[];
  away: boolean;
  get(request: { url: string }): Promise<FetchResult>;
} {
  const requestedUrls: string[] = [];
  return {
    requestedUrls,
    away: false,
    async get({ url }) {
      requestedUrls.push(url);
      return this.away
        ? { kind: 'failed', detail: 'away' }
        : { kind: 'ok', bytes: octets, mediaType: 'application/pkix-crl' };
    },
  };
}

it('a CRL is still available after a restart, and while its server is down', async () => {
  const path = join(tempDir, 'restart');
  const folder = createCrlStore(path, fail);
  const web = server();
  let nowMs = Date.now();
  await createCrlCache(web, folder, () => nowMs).refresh([ONE]);
  await folder.write('http://lists.example/other.crl', octets); // Queued behind the first.

  const restarted = createCrlCache(web, folder, () => nowMs);
  await restarted.refresh([ONE]);
  assert.equal(restarted.getCached([ONE]).length, 1);
  assert.deepEqual(web.requestedUrls, [ONE]); // It was fetched within the last hour.

  nowMs += 2 * 3_600_000;
  web.away = true;
  const later = createCrlCache(web, folder, () => nowMs);
  await later.refresh([ONE]);
  assert.equal(later.getCached([ONE]).length, 1);
  assert.deepEqual(later.problems([ONE]), [`${ONE}: away`]);

  for (const name of readdirSync(path)) writeFileSync(join(path, name), 'damaged');
  const damaged = createCrlCache(web, folder, () => nowMs);
  await damaged.refresh([ONE]);
  assert.equal(damaged.getCached([ONE]).length, 0);
});

it('the most recently used CRLs stay in memory, and the others are reloaded from disk', async () => {
  const web = server();
  const urls = [1, 2, 3].map((n) => `http://lists.example/${n}.crl`);
  const folder = createCrlStore(join(tempDir, 'memory'), fail);
  const cache = createCrlCache(web, folder, () => Date.now(), octets.length * 2);
  for (const url of urls) await cache.refresh([url]);
  assert.deepEqual(
    cache.getCached(urls).map(({ url }) => url),
    urls.slice(1),
  );
  await folder.write(ONE, octets); // Queued behind all the others.
  await cache.refresh(urls.slice(0, 1));
  assert.equal(cache.getCached(urls.slice(0, 1)).length, 1);
  assert.equal(web.requestedUrls.length, 3);
});

it('the folder does not grow beyond its limit', async () => {
  const path = join(tempDir, 'small');
  const folder = createCrlStore(path, fail, 250);
  for (const [i, url] of ['a', 'b', 'c'].entries()) {
    await folder.write(url, new Uint8Array(100));
    for (const name of readdirSync(path)) {
      if (i === 0) utimesSync(join(path, name), 1, 1);
    }
  }
  assert.equal(await folder.read('a'), null);
  assert.equal((await folder.read('b'))?.octets.length, 100);
  assert.equal((await folder.read('c'))?.octets.length, 100);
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
  const folder = createCrlStore(join(tempDir, 'expiring'), fail);
  const running = createCrlCache({ get }, folder, () => nowMs);
  await running.refresh([ONE]);
  nowMs = nextUpdateMs + 1;
  response = okResponse(new Uint8Array(), { notModified: true }); // The CA is late.
  for (const _ of [1, 2]) await running.refresh([ONE]);
  assert.match(running.problems([ONE]).join(), /the CRL expired at/);

  await folder.flush();
  response = okResponse(octets);
  const restarted = createCrlCache({ get }, folder, () => nowMs);
  await restarted.refresh([ONE]);
  assert.deepEqual(sent, [undefined, validators, validators]);
  assert.ok(Buffer.from(octets).equals(restarted.getCached([ONE])[0]!.crl.der));
  await folder.flush();
});

it('a slow download continues in the background, and is started once', async () => {
  const download = Promise.withResolvers<FetchResult>();
  let requests = 0;
  const get = (): Promise<FetchResult> => {
    requests += 1;
    return download.promise;
  };
  const cache = createCrlCache({ get }, NO_FOLDER, Date.now, undefined, 1);
  for (const _ of [1, 2]) await cache.refresh([ONE]);
  assert.deepEqual(cache.problems([ONE]), [`${ONE}: the download has not finished`]);
  download.resolve(okResponse(octets));
  await new Promise(setImmediate);
  assert.equal(cache.getCached([ONE]).length, 1);
  assert.deepEqual(cache.problems([ONE]), []);
  assert.equal(requests, 1);
});

it('a rate-limited CRL server is queried again as Retry-After says', async () => {
  let nowMs = Date.now();
  const retryAtMs = nowMs + 600_000;
  const get = async (): Promise<FetchResult> =>
    nowMs < retryAtMs - 1 ? { kind: 'failed', detail: 'status 429', retryAtMs } : okResponse(octets);
  const cache = createCrlCache({ get }, NO_FOLDER, () => nowMs);
  for (const [atMs, count] of [
    [nowMs, 0],
    [retryAtMs - 1, 0],
    [retryAtMs, 1],
  ] as const) {
    nowMs = atMs;
    await cache.refresh([ONE]);
    assert.equal(cache.getCached([ONE]).length, count);
  }
});
