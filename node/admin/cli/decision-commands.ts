/** `sealgate trace ID --replay` and `sealgate policy compare`: decisions of before, made again. */

import type { MailTrace } from '#node/admin/features/mail/messages/trace-model.ts';
import type { DraftComparison, Replay } from '#node/admin/features/policy/decisions/decisions-types.ts';
import type { Effect } from '#node/admin/features/policy/records/changed-decision.ts';
import type { ReplayDifference } from '#node/admin/features/policy/records/replay-decision.ts';
import type { AdminClient } from './admin-client.ts';
import { askedRuleLines } from './asked-rule-lines.ts';
import { type Command, type CommandContext, counted, printable, timeText, UsageError } from './command.ts';
import { plainWords } from './plain-words.ts';

const DIFFERS: Readonly<Record<ReplayDifference['what'], string>> = {
  rule: 'rule',
  result: 'result',
  reasons: 'reasons',
  details: 'details of the copies',
  trace: 'what the trace says',
};

/** False, and so exit code 1, when a decision does not come out as it was. */
export async function replayMail(
  { spoolId }: Pick<MailTrace, 'spoolId'>,
  admin: AdminClient,
  print: CommandContext['print'],
): Promise<boolean> {
  const replay = await admin.change<Replay>('decisions.replay', { spoolId });
  print(replay, replayLines(replay));
  return replay.recipients.every(({ differences }) => differences.length === 0);
}

function replayLines({ recipients, missing, silent }: Replay): string[] {
  return [
    ...recipients.flatMap((one) => [
      `${one.recipient}: ${plainWords(one.result)}`,
      `  decided ${timeText(one.atMs)}${one.gateway && ` on ${one.gateway}`}, log position ${one.position}, rules of position ${one.ruleBook.position}`,
      one.differences.length === 0
        ? '  replayed: the same decision'
        : '!  replayed: NOT the same decision. This is a fault of the gateway',
      ...one.differences.flatMap(({ what, before, now }) => [
        `!  ${DIFFERS[what]} before: ${printable(before)}`,
        `!  ${DIFFERS[what]} now:    ${printable(now)}`,
      ]),
      ...one.reasons.map((reason) => `  ${plainWords(reason)}`),
      ...one.asked.flatMap(askedRuleLines),
    ]),
    ...missing.map((recipient) => `${recipient}: this decision was not recorded, or its record is gone`),
    ...silent.map((name) => `!  ${name} does not answer: records on it are missing here.`),
  ];
}

const EFFECTS: Readonly<Record<Effect, string>> = {
  'in-clear': 'WOULD LEAVE IN CLEAR',
  'back-to-sender': 'would go back to the sender',
  held: 'would be held',
  deleted: 'would be deleted',
  protected: 'would be protected',
  delivered: 'would be delivered',
  protection: 'would be protected otherwise',
  details: 'would differ in details',
  rule: 'same result by another rule',
};

export const policyCompare: Command = {
  usage: 'policy compare [--last MAILS] [--days DAYS]',
  does: 'says what the draft would have changed for the last mails (1000), most serious first; changes nothing',
  options: ['last', 'days'],
  async run({ admin, print, options }) {
    const compared = await admin.change<DraftComparison>('decisions.compare', {
      ...(options.last === undefined ? {} : { mailsMax: numberIn(options.last, 'last') }),
      ...(options.days === undefined ? {} : { days: numberIn(options.days, 'days') }),
    });
    print(compared, comparisonLines(compared));
    return true;
  },
};

function numberIn(text: string | boolean, option: string): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < 1) throw new UsageError(`--${option}: a number is needed`);
  return number;
}

function comparisonLines(compared: DraftComparison): string[] {
  const { mails, recipients, sinceMs, changed, groups, unknown, silent, keptDays } = compared;
  const nothing =
    keptDays === 0
      ? 'No decisions are recorded (protect.decisionsKeptDays is 0).'
      : 'No mail was decided yet.';
  const looked = `${counted(mails, 'mail', 'mails')} to ${counted(recipients, 'recipient', 'recipients')} since ${timeText(sinceMs)}`;
  return [
    mails === 0 ? nothing : `${looked}: ${changed} would be decided otherwise`,
    ...groups.flatMap((group) => [
      `${group.recipients} ${EFFECTS[group.effect]}`,
      `  now:   ${group.from.rule ?? 'no rule'}: ${plainWords(group.from.result)}`,
      `  draft: ${group.to.rule ?? 'no rule'}: ${plainWords(group.to.result)}`,
      ...(group.looksForKey > 0
        ? [`  for ${group.looksForKey} of them a key would be looked for first`]
        : []),
      ...group.examples.map((one) => `  ${one.spoolId}  ${timeText(one.atMs)}  ${printable(one.recipient)}`),
    ]),
    ...unknown.map(
      ({ asked, recipients: count }) =>
        `!  ${counted(count, 'recipient', 'recipients')}: not known, ${whyUnknown(asked)}`,
    ),
    ...silent.map((name) => `!  ${name} does not answer: its mails are missing here.`),
  ];
}

/** See `UnknownRecipient`. */
function whyUnknown(asked: string): string {
  if (asked === '*') return 'these mails are older than a word of the draft';
  if (asked === '*people') return 'no directory was asked about these people when the mails were decided';
  return asked.includes('@')
    ? `the keys of ${asked} were not recorded`
    : `the header field ${asked} was not recorded`;
}
