/** Chooses the network interface for each virtual IP address, and the address from which this machine speaks VRRP. */
import { isIPv4 } from 'node:net';
import type { ServiceSettings } from '#node/platform/config/service-settings.ts';
import {
  isInSubnet,
  isSameHost,
  type LocalAddress,
  stripCidrPrefix,
} from '#node/platform/service-address/local-addresses.ts';

export interface Placement {
  /** The virtual addresses. VRRP runs on the device of the first, which is an IPv4 address if there is one. */
  readonly addresses: readonly [LocalAddress, ...LocalAddress[]];
  /** This machine's own address on that device, with its prefix. */
  readonly source: string;
}

const isV4 = (cidr: string): boolean => isIPv4(stripCidrPrefix(cidr));

/**
 * A prefix other than the subnet's would add a route, which diverts this machine's own connections. A host prefix adds none.
 * In IPv4 even the subnet's is unsafe: if the machine's address is removed and added again, the virtual one becomes the primary.
 */
function withSafePrefix(neighbour: LocalAddress | undefined, cidr: string): string {
  if (!neighbour || cidr.endsWith('/128')) return cidr;
  const address = stripCidrPrefix(cidr);
  return isIPv4(address) ? `${address}/32` : neighbour.cidr.replace(/^[^/]+/, address);
}

/** `unplaced` is an address that fits no interface. `service.addresses` must not be empty. */
export function placeAddresses(
  service: Pick<ServiceSettings, 'addresses' | 'interface'>,
  local: readonly LocalAddress[],
): Placement | { readonly unplaced: string } {
  const ownAddresses = local.filter(
    ({ device, cidr }) =>
      device === (service.interface ?? device) &&
      !service.addresses.some((virtual) => isSameHost(virtual, cidr)),
  );
  const ipv4First = service.addresses.toSorted((a, b) => Number(isV4(b)) - Number(isV4(a)));
  const placed: (LocalAddress & { source: string })[] = [];
  for (const cidr of ipv4First) {
    // A named interface takes any address, but VRRP needs a source address of the same family as the first.
    const onNamedInterface = ownAddresses.find(
      (candidate) => service.interface && (placed.length > 0 || isV4(candidate.cidr) === isV4(cidr)),
    );
    const neighbour = ownAddresses.find((candidate) => isInSubnet(cidr, candidate.cidr));
    const match = neighbour ?? onNamedInterface;
    if (!match) return { unplaced: cidr };
    placed.push({ device: match.device, cidr: withSafePrefix(neighbour, cidr), source: match.cidr });
  }
  const [first, ...others] = placed.map(({ device, cidr }) => ({ device, cidr }));
  return { addresses: [first!, ...others], source: placed[0]!.source };
}
