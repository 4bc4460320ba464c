/** Where a connection may go: judged by the address that it is really made to, after the name was resolved. */
import { lookup } from 'node:dns';
import { type BlockList, isIP, type LookupFunction } from 'node:net';
import { mayConnect } from './address-guard.ts';

/** It was never tried, and trying again does not help. */
export class Refused extends Error {}

export type MayConnect = (address: string) => boolean;

export const refuseInside = (host: string, also: BlockList | null): void =>
  refuseUnless(host, (address) => mayConnect(address, also));

export const guardedLookup = (also: BlockList | null): LookupFunction =>
  lookupAmong((address) => mayConnect(address, also));

/** For hosts that are given by number: these are never looked up. */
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
