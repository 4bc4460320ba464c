/** The alarm of an upgrade that has stopped at a fault. */
import { turnOf } from '#domain/cluster/upgrade.ts';
import type { AlarmSource } from '#node/admin/server/api/alarm-source.ts';
import type { ReadModels } from '#projections/read-models.ts';

export const upgradeAlarms =
  (models: Pick<ReadModels, 'upgrade'>): AlarmSource =>
  () => {
    const { last } = models.upgrade;
    const name = turnOf(last)?.name;
    if (last?.state !== 'stopped' || name === undefined) return [];
    const { version, step, cause } = last;
    const sentence = `the upgrade to ${version} has stopped at ${name}, step ${step}: ${cause}; mend that, then: sealgate cluster upgrade --go-on (or --cancel) --reason TEXT`;
    const facts = { version, name, step, cause };
    return [
      {
        code: 'upgrade-stopped',
        severity: 'amber',
        facts,
        sentence,
        page: '/cluster',
        of: 'cluster',
        isUrgent: true,
      },
    ];
  };
