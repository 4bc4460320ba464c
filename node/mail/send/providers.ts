/**
 * Limits that hold for all domains together whose mail the same provider takes (`send.providers`): a domain belongs to the
 * first row that one of its MX hosts fits.
 */
import type { Settings } from '#node/platform/config/settings.ts';
import type { ResolveRecords } from './mx-records.ts';
import { type Pace, pace } from './pace.ts';
import type { DestinationSpec } from './routes.ts';
import { textPattern } from './text-pattern.ts';

/** Shared by all destinations whose domains it serves. */
export interface Provider extends Pace {
  /** Connections of all its domains, open or being opened. */
  open: number;
}

/** null: of none. Never rejects: what cannot be looked up now says so when it is dialled. */
export type ProviderOf = (spec: DestinationSpec) => Promise<Provider | null> | null;

export function providersBy(
  rows: Settings['send']['providers'],
  connectionsMax: number,
  resolve: ResolveRecords,
  now: () => number,
): ProviderOf {
  const providers = rows.map((row) => ({
    fits: row.mx.map(textPattern),
    provider: Object.assign(pace(row, connectionsMax, now), { open: 0 }),
  }));

  async function find(domain: string): Promise<Provider | null> {
    const records = (await resolve(domain, 'MX').catch(() => [])) as { exchange?: string }[];
    const hosts = records.map(({ exchange = '' }) => exchange.replace(/\.$/, ''));
    return (
      providers.find(({ fits }) => hosts.some((host) => fits.some((fit) => fit(host))))?.provider ?? null
    );
  }

  return ({ way }) => (providers.length === 0 || way.kind !== 'mx' ? null : find(way.domain));
}
