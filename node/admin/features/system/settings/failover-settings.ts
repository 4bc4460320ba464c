/** Finds the failover settings that were never recorded, as in a cluster that an earlier release created. */
import {
  SHARED_SETTINGS_STREAM,
  type SharedValue,
  sharedSettingsDecider,
} from '#domain/admin/setup/shared-settings.ts';
import { findUnrecordedDefaults } from '#domain/cluster/failover-defaults.ts';
import { decodeEvent, foldStream } from '#domain/kernel/decider.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import { loadSettingsText } from '#node/platform/config/edit-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { createValueLookup } from './settings-entries.ts';

type SharedEvent = Parameters<typeof sharedSettingsDecider.evolve>[1];

export async function loadUnrecordedDefaults(ledger: Pick<LedgerPort, 'readStream'>): Promise<SharedValue[]> {
  const stored = await ledger.readStream(SHARED_SETTINGS_STREAM);
  const history = stored
    .map((event) => decodeEvent<SharedEvent>(sharedSettingsDecider, event))
    .flatMap((event) => (event.type === 'SharedSettingsChanged' ? event.entries : []));
  return findUnrecordedDefaults(foldStream(sharedSettingsDecider, stored).values, history);
}

/** A value in `sealgate.yaml`, or for this gateway or its site, is the operator's choice too. */
export function failoverAlerts(
  settings: Settings,
  values: readonly SharedValue[],
  unrecorded: readonly SharedValue[],
): Alert[] {
  if (unrecorded.length === 0) return [];
  const lookup = createValueLookup(loadSettingsText(settings), values);
  return unrecorded
    .filter(({ name }) => lookup(name).source === 'default')
    .map(({ name, value }) =>
      createAlert('amber', 'failover-not-set', {
        name,
        value,
        ...(name === 'cluster.offlineLimitMs' && { context: 'offline' }),
      }),
    );
}
