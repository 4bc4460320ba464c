/** Keys in DNS count only if a resolver has validated them. Against Unbound. */
import assert from 'node:assert/strict';
import { createServer, type Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { queryDns } from '#node/platform/fetch/dns-query.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';

const OPENPGPKEY = 61;
const key = Buffer.alloc(5000, 'a key larger than a datagram ');
const records = [{ name: 'abc._openpgpkey', type: OPENPGPKEY, data: key }];
let resolver: Resolver;

before(async () => {
  resolver = await startResolver([
    { zone: 'signed.example', signed: true, records },
    { zone: 'plain.example', signed: false, records },
  ]);
});
after(() => resolver?.stop());

const resolveKey = (name: string) => {
  const [host = '', port] = resolver.server.split(':');
  return queryDns({ name, type: OPENPGPKEY, timeoutMs: 5000 }, { host, port: Number(port) });
};

describe('a query to a validating resolver', () => {
  it('reports a response from a signed zone as validated', async () => {
    const result = await resolveKey('abc._openpgpkey.signed.example');
    assert.ok(result.kind === 'ok' && result.validated, JSON.stringify(result));
    assert.deepEqual(
      result.records.map((record) => Buffer.from(record)),
      [key],
    );
  });

  it('reports a response from an unsigned zone as not validated', async () => {
    const result = await resolveKey('abc._openpgpkey.plain.example');
    assert.ok(result.kind === 'ok' && !result.validated, JSON.stringify(result));
  });

  it('times out if the resolver is silent', async () => {
    const sockets: Socket[] = [];
    const silent = createServer((socket) => void sockets.push(socket)).listen(0, '127.0.0.1');
    await new Promise((resolve) => silent.once('listening', resolve));
    const { port } = silent.address() as { port: number };
    const query = { name: 'signed.example', type: OPENPGPKEY, timeoutMs: 200 };
    assert.equal((await queryDns(query, { host: '127.0.0.1', port })).kind, 'timeout');
    for (const socket of sockets) socket.destroy();
    silent.close();
  });

  it('distinguishes a nonexistent name from a failure', async () => {
    const result = await resolveKey('xyz._openpgpkey.signed.example');
    assert.ok(
      result.kind === 'ok' && result.validated && result.records.length === 0,
      JSON.stringify(result),
    );
  });
});
