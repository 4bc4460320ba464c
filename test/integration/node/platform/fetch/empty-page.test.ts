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
const TAG = {
  integer: 2,
  octetString: 4,
  enumerated: 10,
  sequence: 0x30,
  entry: 0x64,
  searchDone: 0x65,
  controls: 0xa0,
};
const PAGED_RESULTS_OID = '1.2.840.113556.1.4.319';

const octetString = (text: string): Buffer => ber(TAG.octetString, Buffer.from(text));
const sequence = (...parts: Buffer[]): Buffer => ber(TAG.sequence, ...parts);

function encodePage(messageId: Buffer, entryNames: string[], cookie: string): Buffer {
  const entries = entryNames.map((dn) => sequence(messageId, ber(TAG.entry, octetString(dn), sequence())));
  const success = ber(TAG.searchDone, ber(TAG.enumerated, Buffer.of(0)), octetString(''), octetString(''));
  const paging = sequence(
    octetString(PAGED_RESULTS_OID),
    ber(TAG.octetString, sequence(ber(TAG.integer, Buffer.of(0)), octetString(cookie))),
  );
  return Buffer.concat([...entries, sequence(messageId, success, ber(TAG.controls, paging))]);
}

it('continues after an empty page that has a cookie', async (t) => {
  const pages = [['cn=a'], [], ['cn=b']];
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', (request: Buffer) => {
      const entryNames = pages.shift();
      if (entryNames)
        socket.write(encodePage(request.subarray(2, 5), entryNames, pages.length > 0 ? 'more' : ''));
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
