/** Alarms of this machine: it is not running, or what was done to it is not in the log yet. */

import type { AlarmSource, ToldAlarm } from '#node/admin/server/api/alarm-source.ts';
import { readRunLevel } from '#node/platform/levels/run-level.ts';
import { type RecordDeps, unrecordedActions } from './action-record.ts';

const UNRECORDED_MS = 60_000; // Longer than an election in the cluster, or a restart of the `ledger`.

const WHERE = { page: '/system/machines', of: 'gateway' } as const;

export const systemAlarms =
  (parts: RecordDeps): AlarmSource =>
  (nowMs) => {
    const alarms: ToldAlarm[] = [];
    const set = readRunLevel(parts.layout);
    if (set && set.level !== 'running') {
      const { level, actor, reason } = set;
      const what = level === 'stopped' ? 'no mail is accepted or delivered' : 'no new mail is accepted';
      alarms.push({
        code: level === 'stopped' ? 'gateway-stopped' : 'gateway-draining',
        severity: level === 'stopped' ? 'red' : 'amber',
        facts: { actor, reason },
        sentence: `${what}, by the word of ${actor} (${reason}); to go on: sealgate system level running --reason TEXT`,
        isUrgent: true,
        ...WHERE,
      });
    }
    const count = unrecordedActions(parts).filter(({ by }) => nowMs - by.atMs > UNRECORDED_MS).length;
    if (count > 0) {
      const sentence = `acts on this machine (${count}) are not in the log yet; they are recorded when it takes changes`;
      alarms.push({
        code: 'acts-unrecorded',
        severity: 'amber',
        facts: { number: count },
        sentence,
        ...WHERE,
      });
    }
    return alarms;
  };
