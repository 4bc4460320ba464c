/** Parsing the header of the PROXY protocol. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { parseProxyHeader } from '#node/platform/proxy-protocol/header.ts';
import { proxyV1, proxyV2 } from '#test/support/proxy-header.ts';

const SEEDED = { seed: 33, numRuns: 500 };
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
const TCP4 = 'c6336404 c0000219 9c40 0019';

function getClient(header: string | Buffer): string | null {
  const parsed = parseProxyHeader(Buffer.from(header));
  return parsed.kind === 'header' ? (parsed.clientAddresses?.remoteAddress ?? null) : parsed.kind;
}

it('spells each address in one way', () => {
  assert.equal(getClient(proxyV1('2001:0DB8:0:0:0:0:0:7')), '2001:db8::7');
  assert.equal(getClient(proxyV1('::ffff:198.51.100.4')), '198.51.100.4');
  assert.equal(getClient(proxyV1('::ffff:c633:6404')), '198.51.100.4');
  const tcp6 = (source: string) => proxyV2(0x21, 0x21, hex(`${source} ${'00'.repeat(16)} 9c40 0019`));
  assert.equal(getClient(tcp6(`20010db8 ${'00'.repeat(11)} 07`)), '2001:db8::7');
  assert.equal(getClient(tcp6(`${'00'.repeat(10)} ffff c6336404`)), '198.51.100.4');
});

it('takes no address from LOCAL, UNKNOWN, UDP or a Unix socket', () => {
  for (const header of [
    'PROXY UNKNOWN\r\n',
    `PROXY UNKNOWN ${'f'.repeat(39)} ${'f'.repeat(39)} 65535 65535\r\n`,
    proxyV2(0x20, 0x11, hex(TCP4)),
    proxyV2(0x20, 0xff),
    proxyV2(0x21, 0),
    proxyV2(0x21, 0x12, hex(TCP4)),
    proxyV2(0x21, 0x31, Buffer.alloc(216)),
  ])
    assert.equal(getClient(header), null, String(header));
});

it('rejects whatever departs from the specification', () => {
  for (const header of [
    'EHLO a\r\n',
    'proxy TCP4 1.2.3.4 1.2.3.5 1 2\r\n',
    'PROXY TCP4 1.2.3.04 1.2.3.5 1 2\r\n',
    'PROXY TCP4 1.2.3.4 1.2.3.5 01 2\r\n',
    'PROXY TCP4 1.2.3.4 1.2.3.5 1 65536\r\n',
    'PROXY TCP4 1.2.3.4  1.2.3.5 1 2\r\n',
    'PROXY TCP4 1.2.3.4 1.2.3.5 1 2\nEHLO a\r\n',
    'PROXY TCP4 ::1 ::1 1 2\r\n',
    'PROXY TCP6 1.2.3.4 1.2.3.5 1 2\r\n',
    'PROXY TCP6 fe80::1%eth0 ::1 1 2\r\n',
    'PROXY UNKNOWNS\r\n',
    `PROXY UNKNOWN ${'f'.repeat(92)}\r\n`,
    proxyV2(0x11, 0x11, hex(TCP4)),
    proxyV2(0x22, 0x11, hex(TCP4)),
    proxyV2(0x21, 0x41, hex(TCP4)),
    proxyV2(0x21, 0x13, hex(TCP4)),
    proxyV2(0x21, 0x21, hex(TCP4)),
    proxyV2(0x21, 0x11, hex(`${TCP4} 04 00`)),
    proxyV2(0x21, 0x11, hex(`${TCP4} 04 0002 00`)),
    proxyV2(0x21, 0x11, hex(`${TCP4} 03 0004 00000000`)),
    proxyV2(0x21, 0x11, Buffer.alloc(20_000)).subarray(0, 16),
  ])
    assert.equal(getClient(header), 'invalid', String(header));
});

it('waits for the whole of any header, and finds its end whatever follows', async () => {
  const port = fc.nat(0xffff);
  const tlv = fc
    .tuple(fc.integer({ min: 4, max: 255 }), fc.uint8Array({ maxLength: 20 }))
    .map(([type, value]) => [type, 0, value.length, ...value]);
  const conveyed = fc.record({
    remoteAddress: fc.ipV4(),
    localAddress: fc.ipV4(),
    remotePort: port,
    localPort: port,
  });
  await fc.assert(
    fc.property(conveyed, fc.array(tlv), fc.uint8Array(), (endpoints, tlvs, rest) => {
      const { remoteAddress, localAddress, remotePort, localPort } = endpoints;
      const addresses = `${remoteAddress}.${localAddress}`.split('.').map(Number);
      const ports = [remotePort, localPort].flatMap((value) => [value >> 8, value & 0xff]);
      for (const header of [
        Buffer.from(`PROXY TCP4 ${remoteAddress} ${localAddress} ${remotePort} ${localPort}\r\n`),
        proxyV2(0x21, 0x11, Buffer.from([...addresses, ...ports, ...tlvs.flat()])),
      ]) {
        const expected = { kind: 'header', length: header.length, clientAddresses: { ...endpoints } };
        assert.deepEqual(parseProxyHeader(Buffer.concat([header, rest])), expected);
        for (let end = 0; end < header.length; end++)
          assert.equal(getClient(header.subarray(0, end)), 'incomplete');
      }
    }),
    SEEDED,
  );
});

it('never throws, and never claims more bytes than it was given', async () => {
  const valid = fc.constantFrom(
    Buffer.from(proxyV1('2001:db8::7')),
    proxyV2(0x21, 0x11, hex(`${TCP4} 04 0004 00000000`)),
  );
  await fc.assert(
    fc.property(valid, fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 }), (header, changes) => {
      const bytes = Buffer.from(header);
      for (const [offset, value] of changes) bytes[6 + (offset % (bytes.length - 6))] = value;
      const parsed = parseProxyHeader(bytes);
      assert.ok(parsed.kind !== 'header' || parsed.length <= bytes.length);
    }),
    { ...SEEDED, numRuns: 5000 },
  );
});
