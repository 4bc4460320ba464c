/** `sealgate audit stamps`: time stamps of the log. */
import type { CheckpointStampsState } from '#node/admin/features/audit/checkpoint-stamps/checkpoint-stamps-service.ts';
import { type Command, counted, needed, timeText, typedNumber, UsageError } from './command.ts';

const stamps: Command = {
  usage: 'audit stamps [--every MINUTES|off --reason TEXT]',
  does: 'shows or sets how often a time stamp server stamps the log, when something has changed',
  options: ['every', 'reason'],
  async run(context) {
    const { every } = context.options;
    if (typeof every === 'string') {
      if (!/^(?:off|\d+)$/.test(every)) throw new UsageError('--every: a number of minutes, or off');
      const everyMinutes = every === 'off' ? null : typedNumber(every);
      await context.admin.change('checkpointStamps.choose', {
        everyMinutes,
        reason: needed(context, 'reason'),
      });
    }
    const state = await context.admin.query<CheckpointStampsState>('checkpointStamps.state');
    const { everyMinutes, last, failure } = state;
    context.print(state, [
      everyMinutes === null
        ? 'the log is not stamped'
        : `the log is stamped at most once in ${counted(everyMinutes, 'minute', 'minutes')}, when something has changed`,
      ...(last
        ? [`last stamp: ${timeText(last.atMs)}, up to position ${last.position}, by ${last.authority}`]
        : []),
      ...(failure ? [`! no stamp since ${timeText(failure.sinceMs)}: ${failure.why}`] : []),
    ]);
    return true;
  },
};

export const CHECKPOINT_STAMP_COMMANDS: Readonly<Record<string, Command>> = { 'audit stamps': stamps };
