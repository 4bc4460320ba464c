/**
 * Distinguishes a domain without a Web Key Directory from an outage, which one lookup cannot do. It is an outage if
 * the domain has served keys before, or if other web servers refuse the connection too, as they do behind a firewall.
 */

import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type LookupRequest, type LookupResult, splitAddress } from './lookup-result.ts';
import { queryWkd } from './query-wkd.ts';
import { createWkdImportLookup } from './wkd-domains.ts';
import { type HistoryLayout, readWkdHistory, type WkdHistory, writeWkdHistory } from './wkd-history.ts';

const RETENTION_MS = 30 * DAY_MS; // After that the directory may have been discontinued.
const ENTRIES_MAX = { served: 5000, responded: 3, refused: 10 };
const CONTROLS_MIN = 2; // A single host may just be down.
const REFUSALS_MIN = 2; // This many refused connections with no response in between indicate a firewall.
const CONTROL_REQUEST = {
  method: 'HEAD',
  headers: {},
  redirects: 'none',
  timeoutMs: 2000,
  bytesMax: 1024,
} as const;

export interface OutagePorts {
  readonly fetch: FetchPort;
  readonly layout: HistoryLayout;
  readonly models: Pick<ReadModels, 'partnerKeys'>;
  readonly nowMs: () => number;
  readonly log: Pick<Log, 'warn'>;
  /** A web server that the gateway contacts anyway. A new gateway knows no other. */
  readonly publicHost?: () => string | null;
}

type WkdLookup = (lookup: LookupRequest) => Promise<LookupResult>;

export function wkdWithOutageDetection(ports: OutagePorts): WkdLookup {
  const { fetch, layout, models, nowMs, log, publicHost } = ports;
  const findImportTime = createWkdImportLookup(models, nowMs);
  const history = readWkdHistory(layout);
  let firewallCheck: Promise<boolean> | null = null;

  const recent = (list: keyof WkdHistory, ageMs = RETENTION_MS): string[] =>
    history[list].filter(([, atMs]) => nowMs() - atMs < ageMs).map(([name]) => name);

  /** A standby or a replacement has no history of its own, and would otherwise take an outage for "no key". */
  const hasServedKeys = (domain: string): boolean =>
    recent('served').includes(domain) || nowMs() - (findImportTime(domain) ?? -Infinity) < RETENTION_MS;

  function save(): void {
    try {
      writeWkdHistory(layout, history);
    } catch (error) {
      log.warn({ error: (error as Error).message }, 'cannot save the history of Web Key Directories');
    }
  }

  function record(list: keyof WkdHistory, name: string): void {
    // Most lookups show nothing new, and are not worth a write.
    const fresh = recent(list, HOUR_MS);
    if (fresh.includes(name) || fresh.length === ENTRIES_MAX[list]) return;
    const entries = history[list].filter(([other, atMs]) => other !== name && nowMs() - atMs < RETENTION_MS);
    entries.push([name, nowMs()]);
    history[list] = entries.slice(-ENTRIES_MAX[list]);
    save();
  }

  const exchange: FetchPort['exchange'] = async (request) => {
    const response = await fetch.exchange(request);
    if (response.kind !== 'ok') return response;
    if (history.refused.splice(0).length > 0) save();
    // Hosts that are only probed with HEAD make poor controls.
    if (request.method === 'GET') record('responded', new URL(request.url).host);
    return response;
  };

  /** Connects to control hosts, which have responded before. If they refuse the connection too, a firewall is the likely cause. */
  async function isFirewalled(): Promise<boolean> {
    const controls = recent('responded');
    const publicControl = controls.length < CONTROLS_MIN ? publicHost?.() : null;
    for (const host of publicControl ? [...controls, publicControl] : controls) {
      const request = { ...CONTROL_REQUEST, url: `https://${host}/` };
      // A firewall may make an exception for the public host, so its response does not end a run of refusals.
      const response = await (host === publicControl ? fetch.exchange(request) : exchange(request));
      if (response.kind === 'ok') break;
      if (response.code === 'ECONNREFUSED') record('refused', host);
    }
    return recent('refused').length >= REFUSALS_MIN;
  }

  return async (lookup) => {
    const { domain } = splitAddress(lookup.address);
    const result = await queryWkd({ ...lookup, fetch: { exchange } });
    if (result.kind === 'success' && result.found.openPgp.length > 0) record('served', domain);
    if (result.refusedBy) {
      record('refused', result.refusedBy);
      firewallCheck ??= isFirewalled().finally(() => {
        firewallCheck = null;
      });
      if (await firewallCheck)
        return {
          kind: 'unavailable',
          reason: 'every web server refuses the connection; a firewall may block port 443',
        };
    }
    if (result.kind === 'success' && result.noDirectoryReason && hasServedKeys(domain))
      return {
        kind: 'unavailable',
        reason: `${result.noDirectoryReason}, although it served keys recently`,
        isRequestSpecific: true,
      };
    return result;
  };
}
