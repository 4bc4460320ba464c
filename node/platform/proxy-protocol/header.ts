/** Parses PROXY protocol headers, versions 1 and 2 (haproxy.org/download/2.6/doc/proxy-protocol.txt). Pure. */
import { isIP, SocketAddress } from 'node:net';

/** The client's connection to the load balancer. The names are those of `net.Socket`. */
export interface ProxiedAddresses {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
}

export type ParsedHeader =
  | { readonly kind: 'incomplete' }
  | { readonly kind: 'invalid'; readonly problem: string }
  /** `clientAddresses` is null for LOCAL, UNKNOWN and anything but TCP over IP. */
  | { readonly kind: 'header'; readonly length: number; readonly clientAddresses: ProxiedAddresses | null };

const V1_SIGNATURE = Buffer.from('PROXY ');
const V1_BYTES_MAX = 107;
const V1_TCP = /^PROXY TCP([46]) ([\da-fA-F:.]+) ([\da-fA-F:.]+) (0|[1-9]\d*) (0|[1-9]\d*)$/;
const V2_SIGNATURE = Buffer.from('\r\n\r\n\0\r\nQUIT\n');
const V2_OFFSET = { command: 12, protocol: 13, length: 14 } as const;
const V2_FIXED_BYTES = 16;
const V2_BYTES_MAX = 16 * 1024; // Room for a client certificate among the TLVs.
const V2_LOCAL = 0x20;
const V2_PROXY = 0x21;
const V2_TCP_OVER_IPV4 = 0x11;
const V2_TCP_OVER_IPV6 = 0x21;
/** The length of an address, by the byte for family and transport. */
const V2_ADDRESS_BYTES: Readonly<Record<number, number>> = { [V2_TCP_OVER_IPV4]: 4, [V2_TCP_OVER_IPV6]: 16 };
const TLV_CRC32C = 3;

const INCOMPLETE = { kind: 'incomplete' } as const;
const invalid = (problem: string): ParsedHeader => ({ kind: 'invalid', problem });

/** `bytes` is everything received so far, and may continue beyond the header. */
export function parseProxyHeader(bytes: Buffer): ParsedHeader {
  const mayStartWith = (signature: Buffer): boolean =>
    bytes.subarray(0, signature.length).equals(signature.subarray(0, bytes.length));
  if (mayStartWith(V1_SIGNATURE)) return parseVersion1(bytes);
  return mayStartWith(V2_SIGNATURE) ? parseVersion2(bytes) : invalid('no PROXY header');
}

function parseVersion1(bytes: Buffer): ParsedHeader {
  const end = bytes.subarray(0, V1_BYTES_MAX).indexOf('\r\n');
  if (end < 0) return bytes.length < V1_BYTES_MAX ? INCOMPLETE : invalid('header too long');
  const line = bytes.toString('latin1', 0, end);
  const length = end + 2;
  if (/^PROXY UNKNOWN( |$)/.test(line)) return { kind: 'header', length, clientAddresses: null };
  const [, version, source = '', destination = '', sourcePort, destinationPort] = V1_TCP.exec(line) ?? [];
  const remotePort = Number(sourcePort);
  const localPort = Number(destinationPort);
  const isValid =
    [source, destination].every((address) => isIP(address) === Number(version)) &&
    Math.max(remotePort, localPort) <= 0xffff;
  if (!isValid) return invalid('malformed version 1 header');
  const addresses = { remoteAddress: canonicalAddress(source), localAddress: canonicalAddress(destination) };
  return { kind: 'header', length, clientAddresses: { ...addresses, remotePort, localPort } };
}

function parseVersion2(bytes: Buffer): ParsedHeader {
  if (bytes.length < V2_FIXED_BYTES) return INCOMPLETE;
  const command = bytes.readUInt8(V2_OFFSET.command);
  const protocol = bytes.readUInt8(V2_OFFSET.protocol);
  const length = V2_FIXED_BYTES + bytes.readUInt16BE(V2_OFFSET.length);
  if (command !== V2_LOCAL && command !== V2_PROXY) return invalid('unknown version or command');
  if (command === V2_PROXY && !isKnownProtocol(protocol)) return invalid('unknown protocol');
  if (length > V2_BYTES_MAX) return invalid('header too long');
  if (bytes.length < length) return INCOMPLETE;
  const size = command === V2_PROXY ? V2_ADDRESS_BYTES[protocol] : undefined;
  if (size === undefined) return { kind: 'header', length, clientAddresses: null };

  const portsOffset = V2_FIXED_BYTES + 2 * size;
  const problem =
    portsOffset + 4 > length ? 'addresses cut short' : checkTlvs(bytes.subarray(0, length), portsOffset + 4);
  if (problem !== null) return invalid(problem);
  const clientAddresses = {
    remoteAddress: decodeAddress(bytes.subarray(V2_FIXED_BYTES, V2_FIXED_BYTES + size)),
    localAddress: decodeAddress(bytes.subarray(V2_FIXED_BYTES + size, portsOffset)),
    remotePort: bytes.readUInt16BE(portsOffset),
    localPort: bytes.readUInt16BE(portsOffset + 2),
  };
  return { kind: 'header', length, clientAddresses };
}

/** The family is in the upper four bits, up to 3 (AF_UNIX). The transport is in the lower four, up to 2 (DGRAM). */
const isKnownProtocol = (protocol: number): boolean => protocol >> 4 <= 3 && (protocol & 0xf) <= 2;

/** Only the checksum is used. What a balancer says about its own TLS connection proves nothing here. */
function checkTlvs(header: Buffer, start: number): string | null {
  let hasChecksum = false;
  for (let offset = start; offset < header.length;) {
    const valueOffset = offset + 3;
    const end = valueOffset > header.length ? Infinity : valueOffset + header.readUInt16BE(offset + 1);
    if (end > header.length) return 'TLV cut short';
    if (header[offset] === TLV_CRC32C) {
      if (hasChecksum || end - valueOffset !== 4) return 'malformed checksum';
      if (crc32c(Buffer.from(header).fill(0, valueOffset, end)) !== header.readUInt32BE(valueOffset))
        return 'wrong checksum';
      hasChecksum = true;
    }
    offset = end;
  }
  return null;
}

/** RFC 4960 appendix B. */
function crc32c(bytes: Buffer): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}

const decodeAddress = (bytes: Buffer): string =>
  bytes.length === 4 ? bytes.join('.') : canonicalAddress(bytes.toString('hex').replace(/.{4}(?=.)/g, '$&:'));

/** One spelling per address, because limits are counted by it. An IPv4-mapped address becomes IPv4. */
function canonicalAddress(address: string): string {
  if (isIP(address) === 4) return address;
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '');
}
