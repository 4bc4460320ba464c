/** The HTTP client for outgoing requests, against real servers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, describe, it } from 'node:test';
import { queryHkp } from '#node/pki/key-search/sources.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange, guardedGet, guardedPost } from '#node/platform/fetch/guarded-request.ts';
import { followRedirect } from '#node/platform/fetch/http-redirect.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { createRetryAfterGate, parseRetryAfter } from '#node/platform/fetch/retry-after.ts';
import { VERSION } from '#node/platform/runtime/version.ts';

interface ReceivedRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

const servers: Server[] = [];
after(() => {
  for (const server of servers) server.close().closeAllConnections();
});

async function serve(
  respond: (response: ServerResponse, request: ReceivedRequest) => unknown,
  address = '127.0.0.1',
): Promise<{ url: string; requests: ReceivedRequest[] }> {
  const requests: ReceivedRequest[] = [];
  const server = createServer(async (request, response) => {
    const { method = '', url: path = '', headers } = request;
    const received = { method, path, headers, body: await text(request) };
    requests.push(received);
    respond(response, received);
  }).listen(0, address);
  servers.push(server);
  await once(server, 'listening');
  return { url: `http://${address}:${(server.address() as AddressInfo).port}`, requests };
}

const serveRedirect = (status: number, location: string): ReturnType<typeof serve> =>
  serve((response, { path }) => (path === '/' ? response.writeHead(status, { location }) : response).end());

const loopback = parseAllowedRanges(['127.0.0.1']);
const limits = { timeoutMs: 60_000, bytesMax: 1000 };
const postRequest = {
  ...limits,
  method: 'POST',
  headers: { 'content-type': 'text/plain', authorization: 'Basic c2VjcmV0' },
  body: Buffer.from('payload'),
} as const;

describe('redirects', () => {
  for (const status of [301, 302, 307, 308]) {
    it(`keep the method, body and credentials on the same origin: status ${status}`, async () => {
      const { url, requests } = await serveRedirect(status, '/moved');
      const result = await guardedExchange({ ...postRequest, url }, loopback);
      assert.equal(result.kind === 'ok' && result.status, 200);
      const { method, path, body, headers } = requests[1] ?? assert.fail();
      assert.equal(method, 'POST');
      assert.equal(path, '/moved');
      assert.equal(body, 'payload');
      assert.equal(headers.authorization, postRequest.headers.authorization);
      assert.equal(headers['user-agent'], `Sealgate/${VERSION}`);
    });
  }

  it('lead to the key on a key server that has moved', async () => {
    const key = '-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmDME\n-----END PGP PUBLIC KEY BLOCK-----\n';
    const target = await serve((response) => response.end(key));
    const { url } = await serve((response, { path }) =>
      response.writeHead(301, { location: target.url + path }).end(),
    );
    const fetch = { exchange: (request) => guardedExchange(request, loopback) } as FetchPort;
    const result = await queryHkp(
      { server: url, authority: null },
      { fetch, address: 'bob@partner.test', timeoutMs: 60_000 },
    );
    assert.equal(result.kind === 'success' && String(result.found.openPgp), key);
  });

  it('continue with a GET after status 303', async () => {
    const { url, requests } = await serveRedirect(303, '/result');
    await guardedExchange({ ...postRequest, url }, loopback);
    assert.equal(requests[1]?.method, 'GET');
    assert.equal(requests[1]?.body, '');
    assert.equal(requests[1]?.headers['content-type'], undefined);
  });

  it('send no credentials to another origin', async () => {
    const other = await serve((response) => response.end());
    const { url } = await serveRedirect(307, other.url);
    await guardedExchange({ ...postRequest, url }, loopback);
    assert.equal(other.requests[0]?.body, 'payload');
    assert.equal(other.requests[0]?.headers.authorization, undefined);
    const identity = { certificate: 'c', key: 'k' };
    const hop = { url: new URL('https://a.example/'), method: 'GET', headers: {}, identity };
    assert.equal(followRedirect(hop, 302, '/x', 'any')?.identity, identity);
    assert.equal(followRedirect(hop, 302, 'https://b.example/', 'any')?.identity, undefined);
  });

  it('stay on the origin where the request demands it', async () => {
    const other = await serve((response) => response.end());
    const { url } = await serveRedirect(307, other.url);
    assert.deepEqual(await guardedPost({ ...postRequest, url, redirects: 'moved-same-origin' }, loopback), {
      kind: 'failed',
      detail: `redirect to another server, ${other.url}`,
    });
    assert.equal(other.requests.length, 0);
  });

  it('lead from HTTPS to HTTP only if the request allows a downgrade', () => {
    const hop = { url: new URL('https://a.example/'), method: 'GET', headers: {} };
    assert.throws(
      () => followRedirect(hop, 302, 'http://a.example/', 'no-downgrade'),
      /from HTTPS to unencrypted/,
    );
    assert.equal(followRedirect(hop, 302, 'http://a.example/', 'any')?.url.protocol, 'http:');
  });

  it('are checked by the address guard', async () => {
    const inside = await serve((response) => response.end(), '127.0.0.2');
    const { url } = await serveRedirect(302, inside.url);
    assert.deepEqual(await guardedGet({ ...limits, url }, loopback), {
      kind: 'refused',
      detail: 'address 127.0.0.2',
    });
    assert.equal(inside.requests.length, 0);
  });

  it('stop after ten hops, and are not followed if the request forbids them', async () => {
    const { url, requests } = await serveRedirect(302, '/');
    const refused = await guardedGet({ ...limits, url, redirects: 'none' }, loopback);
    assert.deepEqual(refused, { kind: 'failed', detail: 'status 302', status: 302 });
    assert.equal(requests.length, 1);
    assert.deepEqual(await guardedGet({ ...limits, url }, loopback), {
      kind: 'failed',
      detail: 'more than 10 redirects',
    });
  });

  it('confirm a POST only with status 301, 307 or 308, since 302 and 303 may lead to a sign-in page', async () => {
    for (const [status, kind] of [
      [302, 'failed'],
      [303, 'failed'],
      [301, 'ok'],
      [307, 'ok'],
      [308, 'ok'],
    ] as const) {
      const { url } = await serveRedirect(status, '/other');
      assert.equal((await guardedPost({ ...postRequest, url }, loopback)).kind, kind, String(status));
    }
  });
});

describe('a download', () => {
  it('is conditional when the caller has a copy', async () => {
    const validators = { etag: '"7"', lastModified: 'Sun, 06 Nov 1994 08:49:37 GMT' };
    const { url, requests } = await serve((response, { headers }) =>
      headers['if-none-match'] === validators.etag
        ? response.writeHead(304).end()
        : response
            .writeHead(200, { etag: validators.etag, 'last-modified': validators.lastModified })
            .end('crl'),
    );
    const first = await guardedGet({ ...limits, url }, loopback);
    assert.ok(first.kind === 'ok' && !first.notModified);
    const second = await guardedGet({ ...limits, url, validators: first.validators }, loopback);
    assert.ok(second.kind === 'ok' && second.notModified);
    assert.deepEqual(second.validators, validators);
    assert.equal(requests[1]?.headers['if-modified-since'], validators.lastModified);
  });

  it('rejects a 304 for an unconditional request', async () => {
    const { url } = await serve((response) => response.writeHead(304).end());
    assert.equal((await guardedGet({ ...limits, url }, loopback)).kind, 'failed');
  });

  it('ends when the server falls silent, before or in the body', async () => {
    for (const respond of [() => {}, (response: ServerResponse) => response.write('half')]) {
      const { url } = await serve(respond);
      assert.deepEqual(await guardedGet({ ...limits, url, idleTimeoutMs: 200 }, loopback), {
        kind: 'timeout',
        detail: 'no data for 200 ms',
      });
    }
  });

  it('reports the Retry-After time of a busy server', async () => {
    const date = 'Sun, 06 Nov 2044 08:49:37 GMT';
    const { url } = await serve((response) => response.writeHead(429, { 'retry-after': date }).end());
    const retryAtMs = Date.parse(date);
    assert.deepEqual(await guardedGet({ ...limits, url }, loopback), {
      kind: 'failed',
      detail: 'status 429',
      status: 429,
      retryAtMs,
    });
    assert.equal((await guardedExchange({ ...postRequest, url }, loopback)).retryAtMs, retryAtMs);
  });

  it('reads Retry-After as seconds or as an obsolete date format, and ignores other values', () => {
    assert.equal(parseRetryAfter('120', 1000), 121_000);
    assert.equal(parseRetryAfter('Sun Nov  6 08:49:37 2044', 0), Date.UTC(2044, 10, 6, 8, 49, 37));
    for (const field of ['-1', '1.5', 'soon', '']) assert.equal(parseRetryAfter(field, 0), null, field);
  });
});

it('waits for Retry-After before it requests a URL again, but at most an hour', async () => {
  let nowMs = Date.now();
  const gate = createRetryAfterGate(() => nowMs);
  const { url, requests } = await serve((response) =>
    response.writeHead(429, { 'retry-after': '86400' }).end(),
  );
  const post = (to: string) => gate(to, () => guardedPost({ ...postRequest, url: to }, loopback));
  await post(url);
  nowMs += 3_590_000;
  const throttled = await post(url);
  assert.equal(
    throttled.kind === 'failed' && throttled.detail,
    'status 429; the server asked to wait 10 s more',
  );
  await post(`${url}/other`);
  nowMs += 10_000;
  await post(url);
  assert.deepEqual(
    requests.map(({ path }) => path),
    ['/', '/other', '/'],
  );
});
