/** Parsing the header of the PROXY protocol. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { parseProxyHeader } from '#node/platform/proxy-protocol/header.ts';
import { proxyV1, proxyV2 } from '#test/support/proxy-header.ts';

const SEEDED = { seed: 33, numRuns: 500 };
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
const TCP4_ADDRESSES = 'c6336404 c0000219 9c40 0019'; // From 198.51.100.4:40000 to 192.0.2.25:25.

// A version 2 header starts with these two bytes: version and command, then address family and protocol.
const LOCAL = 0x20;
const PROXY = 0x21;
const TCP4 = 0x11;
const UDP4 = 0x12;
const TCP6 = 0x21;
const UNIX_STREAM = 0x31;

function getClient(header: string | Buffer): string | null {
  const parsed = parseProxyHeader(Buffer.from(header));
  return parsed.kind === 'header' ? (parsed.clientAddresses?.remoteAddress ?? null) : parsed.kind;
}

it('normalises IPv6 and IPv4-mapped addresses', () => {
  assert.equal(getClient(proxyV1('2001:0DB8:0:0:0:0:0:7')), '2001:db8::7');
  assert.equal(getClient(proxyV1('::ffff:198.51.100.4')), '198.51.100.4');
  assert.equal(getClient(proxyV1('::ffff:c633:6404')), '198.51.100.4');
  const tcp6 = (source: string) => proxyV2(PROXY, TCP6, hex(`${source} ${'00'.repeat(16)} 9c40 0019`));
  assert.equal(getClient(tcp6(`20010db8 ${'00'.repeat(11)} 07`)), '2001:db8::7');
  assert.equal(getClient(tcp6(`${'00'.repeat(10)} ffff c6336404`)), '198.51.100.4');
});

it('takes no address from LOCAL, UNKNOWN, UDP or a Unix socket', () => {
  for (const header of [
    'PROXY UNKNOWN\r\n',
    `PROXY UNKNOWN ${'f'.repeat(39)} ${'f'.repeat(39)} 65535 65535\r\n`,
    proxyV2(LOCAL, TCP4, hex(TCP4_ADDRESSES)),
    proxyV2(LOCAL, 0xff),
    proxyV2(PROXY, 0),
    proxyV2(PROXY, UDP4, hex(TCP4_ADDRESSES)),
    proxyV2(PROXY, UNIX_STREAM, Buffer.alloc(216)),
  ])
    assert.equal(getClient(header), null, String(header));
});

it('rejects headers that violate the specification', () => {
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
    proxyV2(0x11, TCP4, hex(TCP4_ADDRESSES)), // Unknown version.
    proxyV2(0x22, TCP4, hex(TCP4_ADDRESSES)), // Unknown command.
    proxyV2(PROXY, 0x41, hex(TCP4_ADDRESSES)), // Unknown address family.
    proxyV2(PROXY, 0x13, hex(TCP4_ADDRESSES)), // Unknown protocol.
    proxyV2(PROXY, TCP6, hex(TCP4_ADDRESSES)), // Addresses too short for IPv6.
    proxyV2(PROXY, TCP4, hex(`${TCP4_ADDRESSES} 04 00`)), // Truncated TLV header.
    proxyV2(PROXY, TCP4, hex(`${TCP4_ADDRESSES} 04 0002 00`)), // Truncated TLV value.
    proxyV2(PROXY, TCP4, hex(`${TCP4_ADDRESSES} 03 0004 00000000`)), // Wrong CRC32C checksum.
    proxyV2(PROXY, TCP4, Buffer.alloc(20_000)).subarray(0, 16), // Declared length above the limit.
  ])
    assert.equal(getClient(header), 'invalid', String(header));
});

it('waits for the whole of any header, and finds its end whatever follows', async () => {
  const port = fc.nat(0xffff);
  const tlv = fc
    .tuple(fc.integer({ min: 4, max: 255 }), fc.uint8Array({ maxLength: 20 }))
    .map(([type, value]) => [type, 0, value.length, ...value]);
  const arbitraryEndpoints = fc.record({
    remoteAddress: fc.ipV4(),
    localAddress: fc.ipV4(),
    remotePort: port,
    localPort: port,
  });
  await fc.assert(
    fc.property(arbitraryEndpoints, fc.array(tlv), fc.uint8Array(), (endpoints, tlvs, rest) => {
      const { remoteAddress, localAddress, remotePort, localPort } = endpoints;
      const addresses = `${remoteAddress}.${localAddress}`.split('.').map(Number);
      const ports = [remotePort, localPort].flatMap((value) => [value >> 8, value & 0xff]);
      for (const header of [
        Buffer.from(`PROXY TCP4 ${remoteAddress} ${localAddress} ${remotePort} ${localPort}\r\n`),
        proxyV2(PROXY, TCP4, Buffer.from([...addresses, ...ports, ...tlvs.flat()])),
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
    proxyV2(PROXY, TCP4, hex(`${TCP4_ADDRESSES} 04 0004 00000000`)),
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
