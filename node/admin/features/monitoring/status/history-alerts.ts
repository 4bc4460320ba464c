/** Turns the state of history replication and of retention into alerts. */

import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { RetentionStatus } from '#node/privacy/retention/retention.ts';

/** `names` are the gateways whose history has lacked a second copy for too long. */
export const replicationAlerts = (names: readonly string[]): Alert[] =>
  names.length === 0 ? [] : [createAlert('amber', 'history-uncopied', { names: names.join(', ') })];

export function retentionAlerts(status: RetentionStatus): Alert[] {
  switch (status.kind) {
    case 'working':
      return [];
    case 'paused':
      return [
        createAlert('amber', 'retention-paused', {
          day: new Date(status.untilMs).toISOString().slice(0, 10),
        }),
      ];
    case 'failed':
      return [createAlert('amber', 'retention-failed', { reason: status.reason })];
  }
}
