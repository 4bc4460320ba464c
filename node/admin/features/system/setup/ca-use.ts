/**
 * Finds out whether anybody may rely on the built-in CA. Downloads, key server queries and TLS handshakes are not recorded,
 * so a certificate counts as soon as it could have left the gateway.
 */

import {
  type SettingsEvent,
  settingsDecider,
  settingsFileStream,
  settingsStream,
} from '#domain/admin/setup/settings-record.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { readCa } from '#node/pki/ca/own-ca.ts';
import { createFinding, type Finding } from './findings.ts';
import { findSampleUsers } from './sample-data.ts';

const HOLDERS_SHOWN_MAX = 3;

export interface CaUseDeps extends ServiceDeps {
  readonly traces: Pick<ClusterTraces, 'search'>;
}

/** The users, domains and devices with a certificate of the CA, or an OpenPGP key that was certified in its name. */
function listHolders({ models, settings }: ServiceDeps, rootCreatedMs: number): string[] {
  const certified = [...models.certificates.all()].flatMap(({ authorityId, status, importedBy, facts }) => {
    const isOwnServer = facts.keyId === null && importedBy.startsWith('node/');
    const isOfFormerRoot = status === 'revoked' && facts.notBefore < rootCreatedMs;
    if (authorityId === null || facts.usages.includes('ca') || isOwnServer || isOfFormerRoot) return [];
    return facts.addresses[0] ?? facts.subject;
  });
  const keys = [...models.ownKeys.all()].filter(
    ({ facts }) => facts.technology === 'openpgp' && !isImported(facts),
  );
  const hasCompanyKey = keys.some(
    ({ facts, status }) => facts.owner.kind === 'authority' && status === 'active',
  );
  const withOpenPgp = keys.flatMap(({ facts: { owner } }) =>
    hasCompanyKey && owner.kind === 'person' ? owner.address : [],
  );
  // Without a key server, only a message could have carried a sample user's certificate.
  const samples = settings.publish ? [] : findSampleUsers(models);
  return [...new Set([...certified, ...withOpenPgp])].filter((holder) => !samples.includes(holder));
}

/** When demo mode first ended, or null if that is not in the audit log. */
async function findDemoEnd({ ledger, settings }: ServiceDeps): Promise<number | null> {
  const streams = [settingsStream(settings.node), settingsFileStream(settings.node)];
  const stored = await Promise.all(streams.map((stream) => ledger.readStream(stream))).catch(throwRefusal);
  const [first] = stored
    .flat()
    .map((event) => decodeEvent<SettingsEvent>(settingsDecider, event))
    .flatMap((event) => {
      const entry = 'entries' in event && event.entries.find(({ name }) => name === 'tryOut');
      return entry ? [{ atMs: event.at, wasDemo: entry.before === 'true' }] : [];
    })
    .sort((a, b) => a.atMs - b.atMs);
  return first?.wasDemo ? first.atMs : null;
}

/** Any message may have been signed, or have had a proof of delivery, whose certificate is not in the event log. */
async function mayHavePassedMail(deps: CaUseDeps, rootCreatedMs: number): Promise<boolean> {
  const sinceMs = (await findDemoEnd(deps)) ?? rootCreatedMs;
  if (deps.nowMs() - sinceMs > deps.settings.protect.tracesKeptDays * DAY_MS) return true;
  const query = { search: '', state: null, before: null, limit: 1, sinceMs };
  const { rows, silent } = await deps.traces.search(query);
  return rows.length > 0 || silent.length > 0;
}

/** Says why somebody may rely on the CA of a gateway that has left demo mode. Null if nothing suggests it. */
export async function findCaUse(deps: CaUseDeps): Promise<Finding | null> {
  await awaitReadModels(deps);
  const rootCreatedMs = (await readCa(deps))?.certificate.notBeforeMs ?? 0;
  const holders = listHolders(deps, rootCreatedMs);
  if (holders.length > 0) {
    const shown = holders.slice(0, HOLDERS_SHOWN_MAX).join(', ');
    const hidden = holders.length - HOLDERS_SHOWN_MAX;
    return createFinding('ca-has-issued', hidden > 0 ? `${shown} (+${hidden})` : shown);
  }
  if (deps.models.gateways.members.length > 1) return createFinding('ca-in-cluster');
  return (await mayHavePassedMail(deps, rootCreatedMs)) ? createFinding('ca-may-be-known') : null;
}
