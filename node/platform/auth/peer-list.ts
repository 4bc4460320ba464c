/** Ranges of peer addresses. */
import { BlockList, isIP, isIPv6 } from 'node:net';

export type PeerMatcher = (peer: string) => boolean;

/** CIDR; an IPv4 peer of an IPv6 listener is an IPv4 peer. What is no address is in no range. */
export function peersIn(ranges: readonly string[]): PeerMatcher {
  const list = new BlockList();
  for (const range of ranges) {
    const [address = '', prefix] = range.split('/');
    const family = isIPv6(address) ? 'ipv6' : 'ipv4';
    list.addSubnet(address, Number(prefix ?? (family === 'ipv6' ? 128 : 32)), family);
  }
  return (peer) => isIP(peer) !== 0 && list.check(peer, isIPv6(peer) ? 'ipv6' : 'ipv4');
}
