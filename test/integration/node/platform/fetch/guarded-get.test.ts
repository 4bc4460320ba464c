/** Requests to untrusted URLs never reach an internal address. */
import assert from 'node:assert/strict';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, describe, it } from 'node:test';
import { isAllowedAddress, parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedGet } from '#node/platform/fetch/guarded-request.ts';

const servers: Server[] = [];
after(() => {
  for (const server of servers) server.close();
});

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  servers.push(server);
  await new Promise((resolve) => server.once('listening', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
const loopback = parseAllowedRanges(['127.0.0.0/8']);
const limits = { timeoutMs: 5000, bytesMax: 1000 };

describe('the targets of untrusted URLs', () => {
  it('may be public or in an allowed range, but not internal', () => {
    const internal = [
      '127.0.0.1',
      '10.1.2.3',
      '172.20.0.1',
      '192.168.1.1',
      '169.254.169.254',
      '0.0.0.0',
      '100.64.0.1',
    ];
    const internalV6 = [
      '::1',
      '::ffff:10.0.0.1',
      'fe80::1',
      'fd00::1',
      '2002:a00:1::',
      'ff02::1',
      '64:ff9b::a00:1',
    ];
    for (const address of [...internal, ...internalV6, 'localhost'])
      assert.equal(isAllowedAddress(address, null), false, address);
    assert.ok(isAllowedAddress('192.0.66.1', null));
    assert.ok(isAllowedAddress('2606:4700::1111', null));
    assert.ok(isAllowedAddress('10.1.2.3', parseAllowedRanges(['10.1.0.0/16'])));
  });

  it('are rejected without a connection if they are internal, by name or by IP address', async () => {
    let requestCount = 0;
    const url = await serve((_request, response) => {
      requestCount += 1;
      response.end('secret');
    });
    assert.equal((await guardedGet({ url, ...limits }, null)).kind, 'refused');
    assert.equal(
      (await guardedGet({ url: url.replace('127.0.0.1', 'localhost'), ...limits }, null)).kind,
      'refused',
    );
    assert.equal((await guardedGet({ url: 'file:///etc/passwd', ...limits }, null)).kind, 'refused');
    assert.equal(requestCount, 0);
  });
});

describe('a guarded GET', () => {
  it('returns the body', async () => {
    const url = await serve((_request, response) => {
      response.setHeader('content-type', 'application/pkix-crl');
      response.end('crl');
    });
    const result = await guardedGet({ url, ...limits }, loopback);
    assert.ok(result.kind === 'ok');
    assert.equal(Buffer.from(result.bytes).toString(), 'crl');
    assert.equal(result.mediaType, 'application/pkix-crl');
  });

  it('stops at its size and time limits', async () => {
    const large = await serve((_request, response) => response.end('x'.repeat(1001)));
    assert.equal((await guardedGet({ url: large, ...limits }, loopback)).kind, 'too-large');
    const silent = await serve(() => {});
    assert.equal((await guardedGet({ url: silent, timeoutMs: 100, bytesMax: 10 }, loopback)).kind, 'timeout');
  });

  it('distinguishes an error response from no response', async () => {
    const url = await serve((_request, response) => response.writeHead(404).end());
    assert.deepEqual(await guardedGet({ url, ...limits }, loopback), {
      kind: 'failed',
      detail: 'status 404',
      status: 404,
    });
    servers.at(-1)?.close();
    await new Promise((resolve) => servers.at(-1)?.once('close', resolve));
    assert.equal((await guardedGet({ url, ...limits }, loopback)).kind, 'failed');
  });
});
