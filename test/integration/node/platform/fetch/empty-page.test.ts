/** A paged LDAP search against a scripted server, because OpenLDAP cannot be made to send an empty page. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { it } from 'node:test';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';

function ber(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(tag, content.length), content]);
}
const string = (text: string): Buffer => ber(4, Buffer.from(text));
const sequence = (...parts: Buffer[]): Buffer => ber(0x30, ...parts);

function page(messageId: Buffer, dns: string[], cookie: string): Buffer {
  const entries = dns.map((dn) => sequence(messageId, ber(0x64, string(dn), sequence())));
  const success = ber(0x65, ber(10, Buffer.of(0)), string(''), string(''));
  const paging = sequence(
    string('1.2.840.113556.1.4.319'),
    ber(4, sequence(ber(2, Buffer.of(0)), string(cookie))),
  );
  return Buffer.concat([...entries, sequence(messageId, success, ber(0xa0, paging))]);
}

it('reads on after an empty page that has a cookie', async (t) => {
  const pages = [['cn=a'], [], ['cn=b']];
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (request: Buffer) => {
      const dns = pages.shift();
      if (dns) socket.write(page(request.subarray(2, 5), dns, pages.length > 0 ? 'more' : ''));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const result = await searchDirectory(
    {
      server: `ldap://127.0.0.1:${(server.address() as AddressInfo).port}`,
      base: 'o=x',
      scope: 'sub',
      filter: '(cn=*)',
      attributes: [],
      usePaging: true,
      timeoutMs: 20_000,
      bytesMax: 10_000,
      entriesMax: 10,
    },
    parseAllowedRanges(['127.0.0.1']),
  );
  assert.deepEqual(result.kind === 'ok' ? result.entries.map(({ dn }) => dn) : result, ['cn=a', 'cn=b']);
});
