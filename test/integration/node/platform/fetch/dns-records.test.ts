/** DNS responses are cached, and a resolver that has gone silent delays only the first queries. */
import assert from 'node:assert/strict';
import { createSocket, type Socket } from 'node:dgram';
import dns from 'node:dns/promises';
import { syncBuiltinESMExports } from 'node:module';
import { after, before, describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createDnsRecordLookup } from '#node/platform/fetch/dns-records.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';

describe('DNS lookups', () => {
  let resolver: Resolver;
  let silent: Socket;
  before(async () => {
    resolver = await startResolver([{ zone: 'example', signed: false, records: [] }]);
    silent = createSocket('udp4');
    await new Promise<void>((resolve) => silent.bind(0, '127.0.0.1', resolve));
  });
  after(async () => {
    silent?.close();
    await resolver?.stop();
  });

  it("return records in Node's format, and are cached until a caller asks for fresh ones", async () => {
    const [host = '', port] = resolver.server.split(':');
    const lookUp = createDnsRecordLookup({ host, port: Number(port) });
    const query = { name: 'a.example', type: 'TXT', timeoutMs: 5000 } as const;
    assert.deepEqual(await lookUp(query), { kind: 'none', code: 'ENOTFOUND' });
    resolver.add('a.example. 60 IN TXT "one" "two"');
    assert.deepEqual(await lookUp(query), { kind: 'none', code: 'ENOTFOUND' });
    const found = { kind: 'ok', records: [['one', 'two']] };
    assert.deepEqual(await lookUp({ ...query, fresh: true }), found);
    assert.deepEqual(await lookUp(query), found);
  });

  it("recover after the resolver's own host name could not be looked up", async (t) => {
    const [address, port] = resolver.server.split(':');
    const lookUpHost = t.mock.method(dns, 'lookup', async () => ({ address, family: 4 }));
    lookUpHost.mock.mockImplementationOnce(() => Promise.reject(new Error('EAI_AGAIN')));
    syncBuiltinESMExports();
    t.after(() => {
      lookUpHost.mock.restore();
      syncBuiltinESMExports();
    });
    const lookUp = createDnsRecordLookup({ host: 'resolver.example', port: Number(port) });
    const query = { name: 'b.example', type: 'TXT', timeoutMs: 5000, fresh: true } as const;
    assert.deepEqual(await lookUp(query), { kind: 'failed', detail: 'EAI_AGAIN' });
    assert.deepEqual(await lookUp(query), { kind: 'none', code: 'ENOTFOUND' });
  });

  it('time out at once after a silent resolver has let several queries time out', async () => {
    const lookUp = createDnsRecordLookup({ host: '127.0.0.1', port: silent.address().port });
    const query = (n: number) => lookUp({ name: `n${n}.example`, type: 'A', timeoutMs: 100 });
    // Enough timeouts for the resolver to count as silent.
    for (let n = 0; n < 8; n += 1) assert.equal((await query(n)).kind, 'timeout');
    for (let n = 10; n < 30; n += 1) {
      const result = await Promise.race([query(n), setImmediate({ kind: 'still waiting' })]);
      assert.equal(result.kind, 'timeout');
    }
  });
});
