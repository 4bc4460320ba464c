/**
 * Shared limits for all domains hosted by one provider (`send.providers`). A domain belongs to the first row that
 * matches one of its MX hosts. The domains of a relay that falls back to their MX hosts share its limits in the same way.
 */

import type { DestinationSpec, HopLimits } from '#node/mail/routing/mailer-table.ts';
import { compileTextPattern } from '#node/mail/routing/text-pattern.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ResolveRecords } from '../connections/mx-records.ts';
import { Throttle } from './throttle.ts';

/** Shared by all destinations that the provider serves. */
export class Provider extends Throttle {
  /** The connections for all its domains, open or being opened. */
  openConnections = 0;
}

/** Null if the destination has no provider. Never rejects: a DNS failure surfaces when connecting. */
export type ProviderLookup = (spec: DestinationSpec) => Promise<Provider | null> | null;

export function createProviderLookup(
  rows: Settings['send']['providers'],
  connectionsMax: number,
  resolve: ResolveRecords,
  now: () => number,
): ProviderLookup {
  const createProvider = (limits: HopLimits): Provider => new Provider(limits, connectionsMax, now);
  const relays = new Map<string, Provider>();
  const providers = rows.map((row) => ({
    matchers: row.mx.map(compileTextPattern),
    provider: createProvider(row),
  }));

  async function find(domain: string): Promise<Provider | null> {
    const records = (await resolve(domain, 'MX').catch(() => [])) as { exchange?: string }[];
    const hosts = records.map(({ exchange = '' }) => exchange.replace(/\.$/, ''));
    const found = providers.find(({ matchers }) =>
      hosts.some((host) => matchers.some((matches) => matches(host))),
    );
    return found?.provider ?? null;
  }

  return ({ target, limits = {}, sharedLimitsKey }) => {
    if (sharedLimitsKey === undefined)
      return providers.length === 0 || target.kind !== 'mx' ? null : find(target.domain);
    const relay = relays.get(sharedLimitsKey) ?? createProvider(limits);
    relays.set(sharedLimitsKey, relay);
    return Promise.resolve(relay);
  };
}
