/** The addresses at which other machines reach this gateway, from its settings (docs/reference/configuration.md, `cluster`). */
import type { MemberAddresses } from '#domain/cluster/cluster-messages.ts';
import { splitAddress } from '#node/cluster/peer/link/peer-client.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import type { Settings } from '#node/platform/config/settings.ts';

/** The host names that a member's certificates must contain. */
export interface MemberHosts {
  readonly node: string;
  /** The hosts that other gateways, and etcd clients and members, connect to. */
  readonly peerHost: string;
  readonly etcdHosts: readonly string[];
}

export function ownAddresses({ cluster }: Settings): MemberAddresses {
  const { peer, etcd, site } = cluster;
  const host = bracketHost(etcd.advertiseHost ?? etcd.address);
  return {
    site,
    peerAddress: peer.advertise ?? `${bracketHost(peer.address)}:${peer.port}`,
    etcdClient: `https://${host}:${etcd.clientPort}`,
    etcdPeer: `https://${host}:${etcd.peerPort}`,
  };
}

export function toMemberHosts(
  node: string,
  { peerAddress, etcdClient, etcdPeer }: MemberAddresses,
): MemberHosts {
  const etcdHosts = [etcdClient, etcdPeer].map((url) => splitAddress(url.slice('https://'.length))[0]);
  return { node, peerHost: splitAddress(peerAddress)[0], etcdHosts: [...new Set(etcdHosts)] };
}
