/** This machine's IP addresses, and comparisons of addresses that may have a prefix. */

import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { createPeerMatcher } from '#node/platform/auth/peer-list.ts';

/** An address on an interface, with its prefix. */
export interface LocalAddress {
  readonly device: string;
  readonly cidr: string;
}

/** Omits loopback and link-local addresses, and interfaces without a link. */
export const localAddresses = (): LocalAddress[] =>
  Object.entries(networkInterfaces()).flatMap(([label, addresses = []]) =>
    addresses.flatMap(({ cidr, internal }) =>
      cidr === null || internal || /^fe80:/i.test(cidr) ? [] : [{ device: label.replace(/:.*/, ''), cidr }],
    ),
  );

/** Strips the prefix, if there is one. */
export const stripCidrPrefix = (cidr: string): string => cidr.replace(/\/.*/, '');

export function isInSubnet(address: string, subnet: string): boolean {
  const host = stripCidrPrefix(address);
  return (
    isIP(host) !== 0 && isIP(host) === isIP(stripCidrPrefix(subnet)) && createPeerMatcher([subnet])(host)
  );
}

/** Ignores prefixes and the spelling of IPv6 addresses. */
export const isSameHost = (a: string, b: string): boolean => isInSubnet(a, stripCidrPrefix(b));

/** Returns the addresses that are assigned to a local interface. */
export const filterAssignedAddresses = (
  addresses: readonly string[],
  local: readonly LocalAddress[],
): string[] => addresses.filter((address) => local.some(({ cidr }) => isSameHost(cidr, address)));
