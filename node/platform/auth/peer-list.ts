/** Matches peer addresses against ranges. */
import { BlockList, isIP, isIPv6 } from 'node:net';

export type PeerMatcher = (peer: string) => boolean;

export function toBlockList(ranges: readonly string[]): BlockList {
  const list = new BlockList();
  for (const range of ranges) {
    const [address = '', prefix] = range.split('/');
    const family = isIPv6(address) ? 'ipv6' : 'ipv4';
    list.addSubnet(address, Number(prefix ?? (family === 'ipv6' ? 128 : 32)), family);
  }
  return list;
}

/** Takes CIDR ranges. An IPv4-mapped IPv6 address counts as IPv4, and an invalid address never matches. */
export function createPeerMatcher(ranges: readonly string[]): PeerMatcher {
  const list = toBlockList(ranges);
  return (peer) => isIP(peer) !== 0 && list.check(peer, isIPv6(peer) ? 'ipv6' : 'ipv4');
}

export const isLoopbackPeer: PeerMatcher = createPeerMatcher(['127.0.0.0/8', '::1']);
