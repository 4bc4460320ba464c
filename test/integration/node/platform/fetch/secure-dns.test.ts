/** Many concurrent queries to a validating resolver: Unbound, with a zone that the test has signed. */
import assert from 'node:assert/strict';
import { createServer, type Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { createSecureDns } from '#node/platform/fetch/secure-dns.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { dnsRecord } from '#test/support/node/mail/send/dns-records.ts';

const QUERY_COUNT = 1000;
let resolver: Resolver;

before(async () => {
  const records = Array.from({ length: QUERY_COUNT }, (_, n) =>
    dnsRecord(`h${n}`, 'A', `192.0.2.${n % 256}`),
  );
  resolver = await startResolver([{ zone: 'signed.example', signed: true, records }]);
});
after(() => resolver?.stop());

const createDnsClient = (server: string) => {
  const [host = '', port] = server.split(':');
  return createSecureDns({ host, port: Number(port) });
};

describe('a validating resolver', () => {
  it('answers a thousand concurrent queries, each with its own response', async () => {
    const dns = createDnsClient(resolver.server);
    const answers = await Promise.all(
      Array.from({ length: QUERY_COUNT }, (_, n) => dns(`h${n}.signed.example`, 'A')),
    );
    for (const [n, { records, isSecure }] of answers.entries()) {
      assert.deepEqual(records, [`192.0.2.${n % 256}`], String(n));
      assert.equal(isSecure, true, String(n));
    }
  });

  it('is queried once more if it closes the connection, and then the query fails', async () => {
    const sockets: Socket[] = [];
    const closing = createServer((socket) => {
      sockets.push(socket);
      socket.once('data', () => socket.destroy());
    }).listen(0, '127.0.0.1');
    await new Promise((resolve) => closing.once('listening', resolve));
    const { port } = closing.address() as { port: number };
    await assert.rejects(
      createDnsClient(`127.0.0.1:${port}`)('signed.example', 'MX'),
      /closed the connection/,
    );
    assert.equal(sockets.length, 2);
    closing.close();
  });
});
