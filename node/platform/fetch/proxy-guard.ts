/**
 * Applies the address guard before a forward proxy is used, and chooses between the proxy and a direct connection.
 *
 * The proxy picks the address, so all addresses of a name must pass. A name that this machine cannot resolve is looked
 * up through the proxy if a resolver is configured for that; otherwise only its form is checked.
 */
import { lookup, resolveNs } from 'node:dns/promises';
import { isIP } from 'node:net';
import { isRange } from '#node/platform/config/address-syntax.ts';
import { parseExceptionDomain } from '#node/platform/config/proxy-settings.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type AddressFilter, BlockedAddressError, parseAllowedRanges } from './address-guard.ts';

/** A single label, a special-use name (RFC 6761, 6762, 8375) or one that private networks use (RFC 6762, appendix G). */
const INTERNAL_NAME =
  /^[^.]*$|\.(?:localhost|localdomain|local|internal|intranet|private|corp|home|lan|arpa)$/;
const LOOKUP_TIMEOUT_MS = 2000; // Behind a firewall that drops DNS, the system resolver takes longer than a whole request may.

export interface NameResolver {
  resolveAddresses(host: string): Promise<readonly string[]>;
  resolveNameServers(domain: string): Promise<readonly string[]>;
  /** Returns an empty list if the name has no address. */
  resolveExternally?(host: string): Promise<readonly string[]>;
}

export const systemNameResolver: NameResolver = {
  resolveAddresses: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
  resolveNameServers: resolveNs,
};

export interface ProxyChoice {
  readonly isDirect: boolean;
  /** This machine found no address: `absent` if the name does not exist on the Internet, `unknown` if it cannot tell. */
  readonly unresolved?: 'absent' | 'unknown';
}

/** `host` has no brackets, and an IP literal must already have passed the guard. Throws `BlockedAddressError`. */
export async function chooseProxy(
  host: string,
  except: readonly string[],
  isAllowed: AddressFilter,
  resolver: NameResolver,
): Promise<ProxyChoice> {
  const name = host.replace(/\.+$/, '');
  if (isExceptedDomain(name, except)) return { isDirect: true };
  // A string is the error code of a failed lookup.
  let resolved = isIP(host) ? [host] : await recordsOrErrorCode(resolver.resolveAddresses(host));
  if (typeof resolved === 'string' && INTERNAL_NAME.test(name))
    throw new BlockedAddressError(`${host} is an internal name`);
  if (typeof resolved === 'string' && resolver.resolveExternally)
    resolved = await resolver.resolveExternally(name);
  if (resolved.length === 0)
    throw Object.assign(new Error(`there is no host ${host}`), { code: 'ENOTFOUND' });
  if (typeof resolved === 'string') {
    // A resolver without Internet access denies every name, even that of the top-level domain.
    const topLevelDomain = name.slice(name.lastIndexOf('.') + 1);
    const isAbsent =
      resolved === 'ENOTFOUND' &&
      typeof (await recordsOrErrorCode(resolver.resolveNameServers(topLevelDomain))) !== 'string';
    return { isDirect: false, unresolved: isAbsent ? 'absent' : 'unknown' };
  }
  if (hasExceptedAddress(resolved, except)) return { isDirect: true };
  if (!resolved.every(isAllowed)) throw new BlockedAddressError(`${host} resolves to a private address`);
  return { isDirect: false };
}

function isExceptedDomain(name: string, except: readonly string[]): boolean {
  const domains = except.flatMap((entry) => (isRange(entry) ? [] : (parseExceptionDomain(entry) ?? [])));
  return domains.some((domain) => `.${name}`.endsWith(`.${domain}`));
}

function hasExceptedAddress(addresses: readonly string[], except: readonly string[]): boolean {
  const ranges = parseAllowedRanges(except.filter(isRange));
  return addresses.some((address) => ranges?.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4'));
}

async function recordsOrErrorCode(records: Promise<readonly string[]>): Promise<readonly string[] | string> {
  const result = records.catch((error: NodeJS.ErrnoException) => error.code ?? 'EFAIL');
  return (await withTimeout(result, LOOKUP_TIMEOUT_MS)) ?? 'ETIMEOUT';
}
