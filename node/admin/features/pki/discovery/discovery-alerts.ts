/** Alerts about discovered domain keys and about our own publications. */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { isDiscoveryRecord, parseStatement } from '#domain/pki/discovery/statement.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { recordName } from '#node/pki/discovery/locations.ts';
import { checkDomainKey, isDiscoverable } from '#node/pki/keyring/discovered-keys.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

const CHECK_INTERVAL_MS = 10 * MINUTE_MS;
const DNS_TIMEOUT_MS = 10_000;

export function discoveryAlerts({ models, fetch }: { models: ReadModels; fetch: FetchPort }): AlertSource {
  /** The statements found in DNS at the last check, by domain. */
  const dnsCache = new Map<string, { texts: readonly string[]; readonly atMs: number }>();

  /** Returns the last result at once, and refreshes it in the background. */
  function getDnsStatements(domain: string, nowMs: number): readonly string[] {
    const cached = dnsCache.get(domain);
    if (cached && nowMs - cached.atMs < CHECK_INTERVAL_MS) return cached.texts;
    const entry = { texts: cached?.texts ?? [], atMs: nowMs };
    dnsCache.set(domain, entry);
    fetch.resolveRecords({ name: recordName(domain), type: 'TXT', timeoutMs: DNS_TIMEOUT_MS }).then(
      (result) => {
        if (result.kind === 'none') entry.texts = [];
        if (result.kind !== 'ok') return;
        const texts = (result.records as readonly (readonly string[])[]).map((strings) => strings.join(''));
        entry.texts = texts.filter((text) => isDiscoveryRecord(text) && parseStatement(text));
      },
      () => {}, // A stopped `fetch` process has its own alert.
    );
    return entry.texts;
  }

  return (nowMs) => {
    const alerts: Alert[] = [];
    for (const [name, { pending }] of models.discoveredDomains.byId)
      if (pending && isDiscoverable(models, domainKeysAddress(name)))
        alerts.push(createAlert('amber', 'domain-key-changed', { name }));
    for (const [name, { text, keys }] of models.domainPublications.byId) {
      if (keys.some((key) => checkDomainKey(models, key, nowMs) !== null))
        alerts.push(createAlert('amber', 'domain-key-unusable', { name }));
      if (getDnsStatements(name, nowMs).some((published) => published !== text))
        alerts.push(createAlert('amber', 'domain-key-dns-outdated', { name }));
    }
    return alerts;
  };
}
