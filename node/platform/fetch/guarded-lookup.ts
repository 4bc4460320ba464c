/** Applies the address guard to a connection, after name resolution. */
import { lookup } from 'node:dns';
import { type BlockList, isIP, type LookupFunction } from 'node:net';
import { mayConnect } from './address-guard.ts';

/** The guard blocked the connection. Retrying will not help. */
export class Refused extends Error {}

export type MayConnect = (address: string) => boolean;

export const refuseInside = (host: string, allowed: BlockList | null): void =>
  refuseUnless(host, (address) => mayConnect(address, allowed));

export const guardedLookup = (allowed: BlockList | null): LookupFunction =>
  lookupAmong((address) => mayConnect(address, allowed));

/** For IP literals, which bypass the lookup function. */
export function refuseUnless(host: string, isAllowed: MayConnect): void {
  const address = host.replace(/^\[|\]$/g, '');
  if (isIP(address) && !isAllowed(address)) throw new Refused(`address ${address}`);
}

export function lookupAmong(isAllowed: MayConnect): LookupFunction {
  return (name, options, done) => {
    lookup(name, { ...options, all: true }, (error, addresses) => {
      if (error) return done(error, '');
      const permitted = addresses.filter((a) => isAllowed(a.address));
      const first = permitted[0];
      if (!first)
        return done(new Refused(`${name} resolves to no public address`) as NodeJS.ErrnoException, '');
      if (options.all) return done(null, permitted);
      return done(null, first.address, first.family);
    });
  };
}
