/** `sealgate policy`: the published rules, the draft, and publishing. In the API, `book` is a rule set and `doubts` are warnings. */

import { isWeakeningWarning } from '#domain/policy/analysis/weakened-rules.ts';
import { formatReason, formatResult } from '#domain/policy/reasons.ts';
import { type CoverageGap, coverageGaps, describeGap } from '#domain/policy/rules/coverage.ts';
import { lacksConversationRule } from '#domain/policy/templates/conversation-rule.ts';
import { CONTENT_TEMPLATES, RULE_SET_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { formatRuleSource } from '#node/admin/features/policy/rules/rule-source.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { formatAlertLines } from '../core/alert-lines.ts';
import {
  arg,
  type Commands,
  command,
  dryRunOptions,
  flag,
  option,
  optionalReason,
  reason,
  requireOption,
} from '../core/command.ts';
import {
  formatProblem,
  formatTime,
  joinNames,
  type Lines,
  plural,
  printable,
  table,
} from '../core/output.ts';
import { integer, oneOf, splitList, time } from '../core/values.ts';
import { explainCommand, organisation } from './policy-explain.ts';
import { checkRuleSet } from './policy-findings.ts';
import { pictureCommands } from './policy-pictures.ts';
import { describeTemplateUpdates, SHORT_NOTES_WARNING } from './policy-template-updates.ts';

const TEMPLATES = [...RULE_SET_TEMPLATES, ...CONTENT_TEMPLATES];

const formatGapComments = (gaps: readonly CoverageGap[]): string[] =>
  gaps.map((gap) => `# ${describeGap(gap)}`);

/** Adds the current version, so that the gateway detects a concurrent change. */
async function withVersion(
  api: Api,
  { organisation, reason }: { organisation: string | undefined; reason: string },
) {
  const { version } = await api.policy.state.query({ organisation });
  return { organisation, version, reason };
}

const formatWarning = ({ path, message }: { path: string; message: string }): string =>
  `!  ${path}: ${printable(message)}`;

const CONVERSATION_WARNING =
  '!  Replies to protected messages can leave unencrypted. To add the missing rule, run sealgate policy add-template conversation.';

export const commands: Commands = {
  'policy show': command({
    summary: 'Print the published rules as YAML',
    options: { draft: flag('Print the draft instead'), organisation },
    supportsAt: true,
    async run({ api, print }, { draft, organisation }) {
      const state = await api.policy.state.query({ organisation });
      const rules = draft ? state.draft : state.published;
      if (!rules) throw new CommandFailed(draft ? 'There is no draft.' : 'No rules are published.');
      const schedule = state.draft?.schedule;
      print(
        state,
        state.isCommon && !draft && '# the common rules: this organisation has none of its own',
        'position' in rules &&
          `# published ${formatTime(rules.atMs)} by ${rules.by}: ${printable(rules.reason)}`,
        schedule && `# the draft takes effect at ${formatTime(schedule.fromMs)} UTC`,
        rules.problems.map(({ path, message }) => `# warning: ${path}: ${printable(message)}`),
        formatGapComments(rules.gaps),
        describeTemplateUpdates(rules.templateUpdates, organisation).map((line) => `# ${line}`),
        rules.source,
      );
    },
  }),

  'policy draft': command({
    summary: 'Validate a YAML file and save it as the draft',
    args: { file: arg('FILE') },
    options: {
      dryRun: flag('Only validate the file; warnings count as errors'),
      organisation,
      reason: optionalReason,
    },
    async run({ api, print }, { file, dryRun, organisation, reason }) {
      const { text: source, findEncodingLoss } = readConfigText(file);
      const yaml = readYaml(source);
      const loss = findEncodingLoss('value' in yaml ? yaml.value : null);
      if (loss !== null) throw new CommandFailed(`${loss.place}: ${loss.problem}`);
      const result = await api.policy.checkSource.mutate({ source });
      const { book, problems, doubts: warnings } = result;
      const problemLines = [...problems, ...warnings].map((problem) => formatProblem(file, problem));
      // A condition that can never match does not prevent saving, but it fails a dry run. The order of rules may be intended.
      if (problems.length > 0 || (dryRun && !warnings.every(isWeakeningWarning))) {
        print(result, problemLines);
        return false;
      }
      const { version } = await api.policy.state.query({ organisation });
      if (book && !dryRun) await api.policy.saveDraft.mutate({ organisation, book, version, reason });
      const gaps = book ? coverageGaps(book) : [];
      const check = await checkRuleSet(api, organisation, book);
      print(
        { saved: !dryRun, gaps, doubts: warnings, findings: check.findings },
        dryRun ? 'valid' : 'saved as draft',
        problemLines,
        gaps.map(describeGap),
        book && lacksConversationRule(book) && CONVERSATION_WARNING,
        check.lines,
      );
      return true;
    },
  }),

  'policy publish': command({
    summary: 'Publish the draft; it applies to all mail from now on',
    details:
      'It warns if recent messages would lose protection. To see this beforehand, run `policy compare`.',
    options: { organisation, reason },
    async run({ api, print }, input) {
      const { version, draft } = await api.policy.state.query({ organisation: input.organisation });
      const { comparison, lines } = await previewDraft(api, input.organisation);
      const check = await checkRuleSet(api, input.organisation, draft?.book);
      await api.policy.publish.mutate({ ...input, version });
      print(
        { published: true, comparison, doubts: draft?.problems, findings: check.findings },
        'published',
        lines,
        comparison &&
          formatLossWarnings(comparison).length > 0 &&
          'To undo this, run sealgate policy rollback.',
        draft?.problems.map(formatWarning),
        draft?.gaps.map(describeGap),
        draft?.lacksConversationRule && CONVERSATION_WARNING,
        describeTemplateUpdates(draft?.templateUpdates, input.organisation),
        check.lines,
      );
    },
  }),

  'policy discard': command({
    summary: 'Discard the draft; the published rules are unaffected',
    options: { organisation, reason: optionalReason },
    async run({ api, print }, input) {
      await api.policy.discardDraft.mutate(await withVersion(api, input));
      print({ discarded: true }, 'discarded');
    },
  }),

  'policy schedule': command({
    summary: 'Publish the draft automatically at a given time',
    details: 'TIME is in UTC unless it names a time zone.',
    args: { fromMs: arg(time) },
    options: { organisation, reason },
    async run({ api, print }, { fromMs, ...input }) {
      const { version, draft } = await api.policy.state.query({ organisation: input.organisation });
      const { comparison, lines } = await previewDraft(api, input.organisation);
      const check = await checkRuleSet(api, input.organisation, draft?.book);
      await api.policy.schedule.mutate({ ...input, version, fromMs });
      print(
        { fromMs, comparison, doubts: draft?.problems, findings: check.findings },
        `the draft takes effect at ${formatTime(fromMs)} UTC`,
        lines,
        draft?.problems.map(formatWarning),
        draft?.lacksConversationRule && CONVERSATION_WARNING,
        check.lines,
      );
    },
  }),

  'policy unschedule': command({
    summary: 'Cancel the scheduled publication; the draft can be edited again',
    options: { organisation, reason },
    async run({ api, print }, input) {
      await api.policy.schedule.mutate({ ...(await withVersion(api, input)), fromMs: null });
      print({ fromMs: null }, 'the draft is no longer scheduled');
    },
  }),

  'policy rollback': command({
    summary: 'Publish the previous rules again',
    options: { organisation, ...dryRunOptions },
    async run({ api, print }, input) {
      if (input.dryRun) {
        const previous = await api.policy.before.query({ organisation: input.organisation });
        if (previous === null) throw new CommandFailed('There are no previous rules.');
        return print(previous, formatGapComments(previous.gaps), previous.source);
      }
      requireOption(input.reason, 'reason');
      await api.policy.undo.mutate(await withVersion(api, input));
      const { published } = await api.policy.state.query({ organisation: input.organisation });
      const check = await checkRuleSet(api, input.organisation, published?.book);
      print(
        { undone: true, findings: check.findings },
        'the previous rules are in effect again',
        published?.problems.map(formatWarning),
        published?.lacksConversationRule && CONVERSATION_WARNING,
        check.lines,
      );
    },
  }),

  'policy explain': explainCommand,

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

  'policy template': command({
    summary: 'Print a ready-made rule set for `policy draft`',
    details: `NAME is one of ${TEMPLATES.join(', ')}.`,
    args: { name: arg(oneOf(TEMPLATES, 'NAME')) },
    options: {
      always: option('ADDRESSES', 'Senders on the board and in HR; required for board-and-hr'),
      journal: option('ADDRESSES', 'Archives that get journal reports unchanged, over verified TLS', ''),
      journalWithoutTls: flag('Send journal reports even without verified TLS'),
    },
    async run({ print }, { name, always, journal, journalWithoutTls }) {
      const { ruleChoicesSchema } = await import('#domain/policy/templates/rule-set-choices.ts');
      const { ruleSetTemplate } = await import('#domain/policy/templates/rule-set-templates.ts');
      const archives = ruleChoicesSchema.shape.journalArchives.safeParse(splitList(journal));
      if (!archives.success)
        throw new CommandFailed('--journal takes up to 20 email addresses, not patterns.');
      const senders = name === 'board-and-hr' ? splitList(requireOption(always, 'always')) : [];
      const rules = ruleSetTemplate(name, senders, { journalArchives: archives.data, journalWithoutTls });
      print(rules, formatRuleSource(rules).trimEnd());
    },
  }),

  'policy add-template': command({
    summary: 'Add a ready-made rule to the draft',
    details: `NAME is conversation, which encrypts replies to protected messages, or a content rule in monitor mode: ${CONTENT_TEMPLATES.join(', ')}. Without a draft, it starts one from the published rules. If a rule has an earlier version of the template, the new rule is placed above it with the same actions, and the earlier one keeps applying.`,
    args: { name: arg(oneOf([...CONTENT_TEMPLATES, 'conversation'] as const, 'NAME')) },
    options: {
      ruleName: option('TEXT', 'Name of the new rule'),
      passUnreadable: flag(
        'Do not encrypt a message only because of a photo, a scan or another unreadable file',
      ),
      organisation,
      reason: optionalReason,
    },
    async run({ api, print }, { name: template, ruleName, passUnreadable, organisation, reason }) {
      const { version, draft, published } = await api.policy.state.query({ organisation });
      const current = (draft ?? published)?.book;
      if (!current) throw new CommandFailed('No rules are published. Start with `policy template`.');
      const { book } = await api.policy.withTemplate.mutate({
        book: current,
        template,
        ruleName,
        ...(passUnreadable && { encryptUnreadable: false }),
      });
      await api.policy.saveDraft.mutate({ organisation, book, version, reason });
      const existingNames = new Set(current.rules.map(({ name }) => name));
      const added = book.rules
        .map(({ name, monitor }, index) => ({ name, monitor, position: index + 1 }))
        .filter(({ name }) => !existingNames.has(name));
      const { name: rule, monitor, position } = added[0]!;
      const { findTemplateUpdates } = await import('#domain/policy/templates/template-updates.ts');
      const updates = findTemplateUpdates(book).filter((update) => update.template === template);
      const findings = template === 'conversation' ? [] : await api.policy.checkOcr.query();
      print(
        { saved: true, rule, position, findings },
        added.map(
          (entry) =>
            `added '${printable(entry.name)}' to the draft as rule ${entry.position}${entry.monitor ? ', in monitor mode' : ''}`,
        ),
        `To ${monitor ? 'start counting its matches' : 'apply it'}, run sealgate policy publish.`,
        template === 'conversation' ? [] : SHORT_NOTES_WARNING,
        describeTemplateUpdates(updates, organisation),
        formatAlertLines(findings),
      );
    },
  }),

  ...pictureCommands,

  'policy conditions': command({
    summary: 'List the conditions that rules can use',
    async run({ api, print }) {
      const conditions = await api.policy.conditions.query();
      print(
        conditions,
        table(Object.entries(conditions), {
          condition: ([kind]) => kind,
          'name in the admin UI': ([, { texts }]) => texts.en.name,
        }),
      );
    },
  }),

  'policy routes': command({
    summary: 'List the routes that rules can choose',
    options: { organisation },
    async run({ api, print }, input) {
      const names = await api.policy.routes.query(input);
      print(names, names.length > 0 ? names : 'No route in send.routes has a name.');
    },
  }),

  'policy attributes': command({
    summary: 'List the user groups and attributes that rules can test',
    supportsAt: true,
    async run({ api, print }) {
      const names = await api.directory.names.query();
      print(
        names,
        `groups: ${joinNames(names.groups) || '-'}`,
        names.attributes.map(({ name, values }) => `attribute ${name}: ${joinNames(values)}`),
      );
    },
  }),
};

type Comparison = Output<'decisions.compare'>;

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

const formatLossWarnings = ({ lost: { encryption, signature, scan } }: Comparison): string[] =>
  Object.entries({ encrypted: encryption, signed: signature, 'scanned for viruses': scan })
    .filter(([, count]) => count > 0)
    .map(
      ([protection, count]) =>
        `!  LOST PROTECTION: mail to ${plural(count, 'recipient')} was ${protection} and would no longer be`,
    );

/** A comparison that fails is reported, but does not prevent publishing: the new rules may be urgent. */
async function previewDraft(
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

type RuleHitRow = Output<'decisions.hits'>['rules'][number];

const formatCount = ({ messages, isCapped }: Pick<RuleHitRow, 'messages' | 'isCapped'>): string =>
  `${messages}${isCapped ? '+' : ''}`;

const formatMonitored = ({ monitored = [] }: RuleHitRow): string =>
  monitored
    .map((entry) =>
      formatReason({ code: `monitor.count.${entry.effect}`, params: { messages: formatCount(entry) } }),
    )
    .join(', ');

/** Explains which input of the decision was not recorded. The codes are defined by `UnknownRecipient`. */
function describeMissingFact(fact: string): string {
  if (fact === '*') return 'these messages predate a keyword that the draft uses';
  if (fact === '*tls') return "the TLS policy of the recipient's domain was not looked up at the time";
  if (fact === '*content') return 'their content was not searched for these conditions at the time';
  if (fact === '*people') return 'no directory was queried for these users at the time';
  return fact.includes('@')
    ? `the keys of ${fact} were not recorded`
    : `the header field ${fact} was not recorded`;
}
