/** `sealgate policy compare` and `hits`: how the rules handled recent messages, and how the draft would have. */

import { formatReason, formatResult } from '#domain/policy/reasons.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { type Commands, command, option } from '../core/command.ts';
import { formatTime, type Lines, plural, printable, table } from '../core/output.ts';
import { integer } from '../core/values.ts';
import { organisation } from './policy-explain.ts';
import { describeTemplateUpdates } from './policy-template-updates.ts';

type Comparison = Output<'decisions.compare'>;
type RuleHitRow = Output<'decisions.hits'>['rules'][number];

export const compareCommands: Commands = {
  'policy compare': command({
    summary: 'Show how the draft would have handled recent messages',
    details: 'The most serious differences come first. Nothing is changed.',
    options: {
      last: option(integer(1), 'Number of messages to compare (default: 1000)'),
      days: option(integer(1), 'Only messages from the last N days'),
      organisation,
    },
    async run({ api, print }, { last, days, organisation }) {
      const comparison = await api.decisions.compare.mutate({ organisation, mailsMax: last, days });
      print(comparison, formatComparison(comparison));
    },
  }),

  'policy hits': command({
    summary: 'Show how many messages each rule decided or monitored in the last 7 days',
    options: { organisation },
    async run({ api, print }, input) {
      const hits = await api.decisions.hits.query(input);
      const { published } = await api.policy.state.query(input);
      print(
        hits,
        table(hits.rules, {
          rule: ({ rule }) => printable(rule),
          messages: formatCount,
          ...(hits.rules.some(({ monitored }) => monitored) && { 'in monitor mode': formatMonitored }),
        }),
        hits.silent.map(describeUnreachable),
        describeTemplateUpdates(published?.templateUpdates, input.organisation),
      );
    },
  }),
};

const EFFECTS: Readonly<Record<Comparison['groups'][number]['effect'], string>> = {
  'in-clear': 'WOULD BE SENT UNENCRYPTED',
  'back-to-sender': 'would bounce',
  held: 'would be quarantined',
  deleted: 'would be deleted',
  protected: 'would be protected',
  delivered: 'would be delivered',
  protection: 'would be protected differently',
  details: 'would differ in details',
  rule: 'same result from another rule',
};

const describeUnreachable = (name: string): string =>
  `!  ${name} is not responding: its messages may be missing here.`;

export const formatLossWarnings = ({ lost: { encryption, signature, scan } }: Comparison): string[] =>
  Object.entries({ encrypted: encryption, signed: signature, 'scanned for viruses': scan })
    .filter(([, count]) => count > 0)
    .map(
      ([protection, count]) =>
        `!  LOST PROTECTION: mail to ${plural(count, 'recipient')} was ${protection} and would no longer be`,
    );

/** A comparison that fails is reported, but does not prevent publishing: the new rules may be urgent. */
export async function previewDraft(
  api: Api,
  organisation: string | undefined,
): Promise<{ comparison: Comparison | null; lines: Lines }> {
  try {
    const comparison = await api.decisions.compare.mutate({ organisation });
    return { comparison, lines: formatComparison(comparison) };
  } catch (error) {
    const message = printable((error as Error).message);
    return { comparison: null, lines: `!  the effect on recent messages is unknown: ${message}` };
  }
}

function formatComparison(comparison: Comparison): Lines {
  const {
    mails: messageCount,
    recipients,
    sinceMs,
    changed,
    groups,
    unknown,
    silent: unreachableGateways,
    keptDays,
  } = comparison;
  const emptyNote =
    keptDays === 0
      ? 'Decisions are not recorded (protect.decisionsKeptDays is 0).'
      : 'No messages have been processed yet.';
  return [
    messageCount === 0
      ? emptyNote
      : `${plural(messageCount, 'message')} to ${plural(recipients, 'recipient')} since ${formatTime(sinceMs)}: ${changed} would be handled differently`,
    formatLossWarnings(comparison),
    groups.map((group) => [
      `${group.recipients} ${EFFECTS[group.effect]}`,
      `  now:   ${group.from.rule ?? 'no rule'}: ${formatResult(group.from)}`,
      `  draft: ${group.to.rule ?? 'no rule'}: ${formatResult(group.to)}`,
      group.looksForKey > 0 && `  for ${group.looksForKey} of them, a key would be looked up first`,
      group.examples.map(
        (example) => `  ${example.spoolId}  ${formatTime(example.atMs)}  ${printable(example.recipient)}`,
      ),
    ]),
    unknown.map(
      (group) =>
        `!  ${plural(group.recipients, 'recipient')}: unknown, because ${describeMissingFact(group.asked)}`,
    ),
    unreachableGateways.map(describeUnreachable),
  ];
}

/** Explains which input of the decision was not recorded. The codes are defined by `UnknownRecipient`. */
function describeMissingFact(fact: string): string {
  if (fact === '*') return 'these messages predate a keyword that the draft uses';
  if (fact === '*tls') return "the TLS policy of the recipient's domain was not looked up at the time";
  if (fact === '*content') return 'their content was not searched for these conditions at the time';
  if (fact === '*correspondents')
    return 'these recipients were not checked at the time; use monitor mode instead';
  if (fact === '*people') return 'no directory was queried for these users at the time';
  return fact.includes('@')
    ? `the keys of ${fact} were not recorded`
    : `the header field ${fact} was not recorded`;
}

const formatCount = ({ messages, isCapped }: Pick<RuleHitRow, 'messages' | 'isCapped'>): string =>
  `${messages}${isCapped ? '+' : ''}`;

const formatMonitored = ({ monitored = [] }: RuleHitRow): string =>
  monitored
    .map((entry) =>
      formatReason({ code: `monitor.count.${entry.effect}`, params: { messages: formatCount(entry) } }),
    )
    .join(', ');
