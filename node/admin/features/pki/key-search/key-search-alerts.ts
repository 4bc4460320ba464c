/** The alert that no Web Key Directory can be reached. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readWkdHistory } from '#node/pki/key-search/wkd-history.ts';

export function keySearchAlerts({ models, layout }: Pick<ServiceDeps, 'models' | 'layout'>): AlertSource {
  return (nowMs) => {
    if (!models.keySearch.search.sources.some(({ kind }) => kind === 'wkd')) return [];
    const { refused } = readWkdHistory(layout);
    const hasRecentRefusal = refused.some(([, atMs]) => nowMs - atMs < DAY_MS);
    return hasRecentRefusal ? [createAlert('amber', 'wkd-blocked', {})] : [];
  };
}
