/** Alerts about monitoring itself: a channel or the syslog server cannot be reached. */

import type { AlarmSource, ToldAlarm } from '#node/admin/server/api/alert-source.ts';
import { createAlert } from '#node/admin/server/api/alert-source.ts';
import { syslogProblem } from '#node/platform/syslog/forward-log.ts';
import type { AlarmsDeps } from './alerts-service.ts';

export function channelAlarms({ models, layout, alarmWatch }: AlarmsDeps): AlarmSource {
  return () => {
    const alarms = models.alarmChannels.all().flatMap((channel): ToldAlarm[] => {
      const { name } = channel;
      const problem = alarmWatch.health(channel).failure?.problem;
      return problem === undefined ? [] : [createAlert('amber', 'alarm-channel-failing', { name, problem })];
    });
    const problem = syslogProblem(layout);
    return problem === null ? alarms : [...alarms, createAlert('amber', 'syslog-away', { problem })];
  };
}
