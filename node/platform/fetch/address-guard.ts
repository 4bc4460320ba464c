/**
 * Decides which addresses the gateway may connect to when a URL comes from an untrusted certificate or message (SSRF
 * protection).
 *
 * The check applies to the resolved address, so a name that points to an internal host does not get around it. The
 * ranges are the special-purpose registries of RFC 6890 and its updates.
 */

import { lookup } from 'node:dns';
import { type BlockList, isIP, type LookupFunction } from 'node:net';
import { toBlockList } from '#node/platform/auth/peer-list.ts';

const BLOCKED_V4 = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.88.99.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '224.0.0.0/4',
  '240.0.0.0/4',
];
/** For IPv6, only global unicast is allowed, except for ranges that embed IPv4 or are reserved for documentation. */
const GLOBAL_V6 = '2000::/3';
const BLOCKED_V6 = ['2001::/32', '2001:db8::/32', '2002::/16', '3fff::/20'];

const blockedV4 = toBlockList(BLOCKED_V4);
const globalV6 = toBlockList([GLOBAL_V6]);
const blockedV6 = toBlockList(BLOCKED_V6);

/** True for a public unicast address, or one in the ranges that the administrator allows (for an internal CRL, say). */
export function isAllowedAddress(address: string, allowed: BlockList | null): boolean {
  const family = isIP(address);
  if (family === 0) return false;
  if (allowed?.check(address, family === 4 ? 'ipv4' : 'ipv6')) return true;
  if (family === 4) return !blockedV4.check(address, 'ipv4');
  return globalV6.check(address, 'ipv6') && !blockedV6.check(address, 'ipv6');
}

/** Throws if one of the CIDR ranges is invalid. */
export function parseAllowedRanges(ranges: readonly string[]): BlockList | null {
  return ranges.length === 0 ? null : toBlockList(ranges);
}

/** The guard blocked the connection. Retrying will not help. */
export class BlockedAddressError extends Error {}

export type AddressFilter = (address: string) => boolean;

export const assertPublicLiteral = (host: string, allowed: BlockList | null): void =>
  assertAllowedLiteral(host, (address) => isAllowedAddress(address, allowed));

export const guardedLookup = (allowed: BlockList | null): LookupFunction =>
  filteredLookup((address) => isAllowedAddress(address, allowed));

/** For IP literals, which bypass the lookup function. */
export function assertAllowedLiteral(host: string, isAllowed: AddressFilter): void {
  const address = host.replace(/^\[|\]$/g, '');
  if (isIP(address) && !isAllowed(address)) throw new BlockedAddressError(`address ${address}`);
}

export function filteredLookup(isAllowed: AddressFilter): LookupFunction {
  return (name, options, done) => {
    lookup(name, { ...options, all: true }, (error, addresses) => {
      if (error) return done(error, '');
      const permitted = addresses.filter((entry) => isAllowed(entry.address));
      const first = permitted[0];
      if (!first)
        return done(
          new BlockedAddressError(`${name} resolves to no public address`) as NodeJS.ErrnoException,
          '',
        );
      if (options.all) return done(null, permitted);
      return done(null, first.address, first.family);
    });
  };
}
