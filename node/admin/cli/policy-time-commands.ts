/** `sealgate policy schedule`, `unschedule` and `undo`: rules that come into force later, and those of before. */
import { type CoverageGap, gapWords } from '#domain/policy/coverage.ts';
import type { RuleBookState } from '#node/admin/features/policy/rules/policy-types.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, type CommandContext, needed, timeText, UsageError } from './command.ts';
import { whose } from './policy-commands.ts';
import { writtenTime } from './written-time.ts';

async function requestOf(context: CommandContext) {
  const reason = needed(context, 'reason');
  const { version } = await context.admin.query<RuleBookState>('policy.state', whose(context));
  return { ...whose(context), version, reason };
}

export const policySchedule: Command = {
  usage: 'policy schedule TIME [--organisation NAME] --reason TEXT',
  does: 'lets the draft come into force by itself at this time (UTC, unless it names a zone)',
  options: ['organisation', 'reason'],
  async run(context) {
    const fromMs = writtenTime(context.words[0] ?? '');
    if (fromMs === null) throw new UsageError('a time is needed, such as 2027-01-01T06:00+01:00');
    await context.admin.change('policy.schedule', { ...(await requestOf(context)), fromMs });
    context.print({ fromMs }, [`the draft comes into force at ${timeText(fromMs)} UTC`]);
    return true;
  },
};

export const policyUnschedule: Command = {
  usage: 'policy unschedule [--organisation NAME] --reason TEXT',
  does: 'calls that off; the draft stays, and can be changed again',
  options: ['organisation', 'reason'],
  async run(context) {
    await context.admin.change('policy.schedule', { ...(await requestOf(context)), fromMs: null });
    context.print({ fromMs: null }, ['the draft waits for an operator']);
    return true;
  },
};

export const policyUndo: Command = {
  usage: 'policy undo [--organisation NAME] [--dry-run] --reason TEXT',
  does: 'puts the rules into force again that were there before the present ones; --dry-run prints them',
  options: ['organisation', 'reason'],
  switches: ['dry-run'],
  async run(context) {
    if (context.options['dry-run']) {
      const before = await context.admin.query<{ source: string; gaps: CoverageGap[] } | null>(
        'policy.before',
        whose(context),
      );
      if (before === null) throw new CommandFailed('No other rules were in force before these.');
      context.print(before, [...before.gaps.map((gap) => `# ${gapWords(gap)}`), before.source]);
      return true;
    }
    await context.admin.change('policy.undo', await requestOf(context));
    context.print({ undone: true }, ['the rules of before are in force again']);
    return true;
  },
};
