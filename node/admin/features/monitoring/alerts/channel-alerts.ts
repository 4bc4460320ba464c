/** Alerts about monitoring itself: a channel or the syslog server cannot be reached. */

import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { syslogProblem } from '#node/platform/syslog/forward-log.ts';
import type { AlertsDeps } from './alerts-service.ts';

export function channelAlerts({ models, layout, alertMonitor }: AlertsDeps): AlertSource {
  return () => {
    const alerts = models.alarmChannels.all().flatMap((channel): Alert[] => {
      const { name } = channel;
      const problem = alertMonitor.health(channel).failure?.problem;
      return problem === undefined ? [] : [createAlert('amber', 'alarm-channel-failing', { name, problem })];
    });
    const problem = syslogProblem(layout);
    return problem === null ? alerts : [...alerts, createAlert('amber', 'syslog-away', { problem })];
  };
}
