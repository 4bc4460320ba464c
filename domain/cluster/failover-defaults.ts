/**
 * The failover settings with which a new cluster begins. They are recorded as shared settings, because the built-in
 * default of both is "off", so that an upgraded cluster behaves as before.
 */
import type { SharedChange, SharedValue } from '#domain/admin/setup/shared-settings.ts';

export const FAILOVER_DEFAULTS: readonly SharedValue[] = [
  { scope: 'cluster', name: 'cluster.takeoverAfterMs', value: '2m' },
  { scope: 'cluster', name: 'cluster.offlineLimitMs', value: '72h' },
];

/** Whether a change only records these defaults. They cannot keep a gateway from starting, so it is never rolled back. */
export const onlyRecordsFailoverDefaults = (entries: readonly SharedChange[]): boolean =>
  entries.every(
    ({ scope, name, before, after }) =>
      before === '' &&
      FAILOVER_DEFAULTS.some(
        (entry) => entry.scope === scope && entry.name === name && entry.value === after,
      ),
  );

/**
 * The defaults of the settings for which the cluster has no value. `history` has every change so far: an operator who
 * removed a value has made a choice.
 */
export function findUnrecordedDefaults(
  values: readonly SharedValue[],
  history: readonly SharedChange[],
): SharedValue[] {
  const removals = history.filter(({ after }) => after === '');
  const chosen = [...values, ...removals];
  return FAILOVER_DEFAULTS.filter(
    ({ scope, name }) => !chosen.some((entry) => entry.scope === scope && entry.name === name),
  );
}
