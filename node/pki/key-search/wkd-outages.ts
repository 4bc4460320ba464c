/**
 * Distinguishes a domain without a Web Key Directory from an outage, which one lookup cannot do. It is an outage if
 * the domain has served keys before, or if other web servers refuse the connection too, as they do behind a firewall.
 */

import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import type { ExchangeRequest, ExchangeResult, FetchPort } from '#node/platform/fetch/port.ts';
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
  const detector = new OutageDetector(ports);
  return (lookup) => detector.lookUp(lookup);
}

class OutageDetector {
  readonly #ports: OutagePorts;
  readonly #findImportTime: ReturnType<typeof createWkdImportLookup>;
  readonly #history: WkdHistory;
  /** Shared by concurrent lookups. */
  #firewallCheck: Promise<boolean> | null = null;

  constructor(ports: OutagePorts) {
    this.#ports = ports;
    this.#findImportTime = createWkdImportLookup(ports.models, ports.nowMs);
    this.#history = readWkdHistory(ports.layout);
  }

  async lookUp(lookup: LookupRequest): Promise<LookupResult> {
    const { domain } = splitAddress(lookup.address);
    const result = await queryWkd({ ...lookup, fetch: { exchange: (request) => this.#exchange(request) } });
    if (result.kind === 'success' && result.found.openPgp.length > 0) this.#record('served', domain);
    if (result.refusedBy) {
      this.#record('refused', result.refusedBy);
      this.#firewallCheck ??= this.#isFirewalled().finally(() => {
        this.#firewallCheck = null;
      });
      if (await this.#firewallCheck)
        return {
          kind: 'unavailable',
          reason: 'every web server refuses the connection; a firewall may block port 443',
        };
    }
    if (result.kind === 'success' && result.noDirectoryReason && this.#hasServedKeys(domain))
      return {
        kind: 'unavailable',
        reason: `${result.noDirectoryReason}, although it served keys recently`,
        isRequestSpecific: true,
      };
    return result;
  }

  /** Any response ends a run of refusals. */
  async #exchange(request: ExchangeRequest): Promise<ExchangeResult> {
    const response = await this.#ports.fetch.exchange(request);
    if (response.kind !== 'ok') return response;
    if (this.#history.refused.length > 0) {
      this.#history.refused = [];
      this.#save();
    }
    // Hosts that are only probed with HEAD make poor controls.
    if (request.method === 'GET') this.#record('responded', new URL(request.url).host);
    return response;
  }

  /** Connects to control hosts, which have responded before. If they refuse the connection too, a firewall is the likely cause. */
  async #isFirewalled(): Promise<boolean> {
    const { fetch, publicHost } = this.#ports;
    const controls = this.#listRecent('responded');
    const publicControl = controls.length < CONTROLS_MIN ? publicHost?.() : null;
    for (const host of publicControl ? [...controls, publicControl] : controls) {
      const request = { ...CONTROL_REQUEST, url: `https://${host}/` };
      // A firewall may make an exception for the public host, so its response does not end a run of refusals.
      const response = await (host === publicControl ? fetch.exchange(request) : this.#exchange(request));
      if (response.kind === 'ok') break;
      if (response.code === 'ECONNREFUSED') this.#record('refused', host);
    }
    return this.#listRecent('refused').length >= REFUSALS_MIN;
  }

  /** Imports count too: a standby or a replacement has no history of its own, and would take an outage for "no key". */
  #hasServedKeys(domain: string): boolean {
    if (this.#listRecent('served').includes(domain)) return true;
    return this.#ports.nowMs() - (this.#findImportTime(domain) ?? -Infinity) < RETENTION_MS;
  }

  #listRecent(list: keyof WkdHistory, ageMs = RETENTION_MS): string[] {
    const { nowMs } = this.#ports;
    return this.#history[list].filter(([, atMs]) => nowMs() - atMs < ageMs).map(([name]) => name);
  }

  #record(list: keyof WkdHistory, name: string): void {
    const { nowMs } = this.#ports;
    // Most lookups show nothing new, and are not worth a write.
    const fresh = this.#listRecent(list, HOUR_MS);
    if (fresh.includes(name) || fresh.length === ENTRIES_MAX[list]) return;
    const entries = this.#history[list].filter(
      ([other, atMs]) => other !== name && nowMs() - atMs < RETENTION_MS,
    );
    entries.push([name, nowMs()]);
    this.#history[list] = entries.slice(-ENTRIES_MAX[list]);
    this.#save();
  }

  #save(): void {
    const { layout, log } = this.#ports;
    try {
      writeWkdHistory(layout, this.#history);
    } catch (error) {
      log.warn({ error: (error as Error).message }, 'cannot save the history of Web Key Directories');
    }
  }
}
