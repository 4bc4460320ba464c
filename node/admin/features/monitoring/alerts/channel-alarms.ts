/** The alarms about monitoring itself: a channel that takes nothing, and a syslog server that takes no log lines. */

import type { AlarmSource, ToldAlarm } from '#node/admin/server/api/alarm-source.ts';
import { syslogProblem } from '#node/platform/syslog/forward-log.ts';
import type { AlarmsDeps } from './alerts-service.ts';

const PLACE = { severity: 'amber', page: '/system/alarms', of: 'gateway' } as const;

export function channelAlarms({ models, layout, alarmWatch }: AlarmsDeps): AlarmSource {
  return () => {
    const alarms = models.alarmChannels.all().flatMap((channel): ToldAlarm[] => {
      const { name } = channel;
      const problem = alarmWatch.health(channel).failure?.problem;
      if (problem === undefined) return [];
      const sentence = `alarms cannot be sent to the channel ${name} (${problem}); correct it, then: sealgate alarms test ${name}`;
      return [{ code: 'alarm-channel-failing', facts: { name, problem }, sentence, ...PLACE }];
    });
    const problem = syslogProblem(layout);
    if (problem === null) return alarms;
    const sentence = `the syslog server takes no log lines (${problem}); mail goes on; check the server, and logs.syslog`;
    return [...alarms, { code: 'syslog-away', facts: { problem }, sentence, ...PLACE }];
  };
}
