/** The alert for an upgrade that has stopped on an error. */

import { turnOf } from '#domain/cluster/upgrade.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ReadModels } from '#projections/read-models.ts';

export const upgradeAlerts =
  (models: Pick<ReadModels, 'upgrade'>): AlertSource =>
  () => {
    const { last } = models.upgrade;
    const name = turnOf(last)?.name;
    if (last?.state !== 'stopped' || name === undefined) return [];
    const { version, step, cause } = last;
    return [createAlert('amber', 'upgrade-stopped', { version, name, step, cause })];
  };
