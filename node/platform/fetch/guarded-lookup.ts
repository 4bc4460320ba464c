/** Applies the address guard to a connection, after name resolution. */
import { lookup } from 'node:dns';
import { type BlockList, isIP, type LookupFunction } from 'node:net';
import { mayConnect } from './address-guard.ts';

/** The guard blocked the connection. Retrying will not help. */
export class Refused extends Error {}

export type MayConnect = (address: string) => boolean;

export const refuseInside = (host: string, also: BlockList | null): void =>
  refuseUnless(host, (address) => mayConnect(address, also));

export const guardedLookup = (also: BlockList | null): LookupFunction =>
  lookupAmong((address) => mayConnect(address, also));

/** For IP literals, which bypass the lookup function. */
export function refuseUnless(host: string, may: MayConnect): void {
  const address = host.replace(/^\[|\]$/g, '');
  if (isIP(address) && !may(address)) throw new Refused(`address ${address}`);
}

export function lookupAmong(may: MayConnect): LookupFunction {
  return (name, options, done) => {
    lookup(name, { ...options, all: true }, (error, addresses) => {
      if (error) return done(error, '');
      const good = addresses.filter((a) => may(a.address));
      const first = good[0];
      if (!first)
        return done(new Refused(`${name} resolves to no public address`) as NodeJS.ErrnoException, '');
      if (options.all) return done(null, good);
      return done(null, first.address, first.family);
    });
  };
}
