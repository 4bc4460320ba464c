/** `sealgate policy template` and `add-template`: ready-made rule sets and rules. In the API, `book` is a rule set. */

import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { CONTENT_TEMPLATES, RULE_SET_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { CommandFailed, nullIfFailed } from '#node/admin/client/admin-client.ts';
import { formatRuleSource } from '#node/admin/features/policy/rules/rule-source.ts';
import { formatAlertLines } from '../core/alert-lines.ts';
import { arg, type Commands, command, flag, option, optionalReason, requireOption } from '../core/command.ts';
import { printable } from '../core/output.ts';
import { oneOf, splitList } from '../core/values.ts';
import { organisation } from './policy-explain.ts';
import { describeTemplateUpdates, SHORT_NOTES_WARNING } from './policy-template-updates.ts';

const TEMPLATES = [...RULE_SET_TEMPLATES, ...CONTENT_TEMPLATES];

export const templateCommands: Commands = {
  'policy template': command({
    summary: 'Print a ready-made rule set for `policy draft`',
    details: `NAME is one of ${TEMPLATES.join(', ')}. Recipients without a key get what they get under the current rules. With everything-or-pdf, or if the gateway cannot be asked, they get a PDF.`,
    args: { name: arg(oneOf(TEMPLATES, 'NAME')) },
    options: {
      always: option('ADDRESSES', 'Senders on the board and in HR; required for board-and-hr'),
      journal: option('ADDRESSES', 'Archives that get journal reports unchanged, over verified TLS', ''),
      journalWithoutTls: flag('Send journal reports even without verified TLS'),
      organisation,
    },
    async run({ api, print }, { name, always, journal, journalWithoutTls, organisation }) {
      const { findWithoutKeyChoice, ruleChoicesSchema } = await import(
        '#domain/policy/templates/rule-set-choices.ts'
      );
      const { ruleSetTemplate } = await import('#domain/policy/templates/rule-set-templates.ts');
      const { findRuleLanguage, withRuleNamesIn } = await import('#domain/policy/templates/rule-names.ts');
      const archives = ruleChoicesSchema.shape.journalArchives.safeParse(splitList(journal));
      if (!archives.success)
        throw new CommandFailed('--journal takes up to 20 email addresses, not patterns.');
      const senders = name === 'board-and-hr' ? splitList(requireOption(always, 'always')) : [];
      const query = api.policy.state.query({ organisation });
      const state = await (organisation === undefined ? query.catch(nullIfFailed) : query);
      const withoutKey = state ? findWithoutKeyChoice(state.defaults.encrypt) : 'pdf';
      const answers = { journalArchives: archives.data, journalWithoutTls, withoutKey };
      const language = findRuleLanguage(state?.published?.book.rules ?? []);
      const rules = withRuleNamesIn(ruleSetTemplate(name, senders, answers), language);
      print(rules, formatRuleSource(rules).trimEnd());
    },
  }),

  'policy add-template': command({
    summary: 'Add a ready-made rule to the draft',
    details: `NAME is conversation, which encrypts replies to protected messages; recipients, in monitor mode, which asks senders about doubtful recipients; or a content rule in monitor mode: ${CONTENT_TEMPLATES.join(', ')}. A content rule comes with a precautionary rule for weak evidence. Without a draft, it starts one from the published rules. If a rule has an earlier version of the template, the new rule is placed above it with the same actions, and the earlier one keeps applying.`,
    args: { name: arg(oneOf([...CONTENT_TEMPLATES, 'conversation', 'recipients'] as const, 'NAME')) },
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
      const added = listAddedRules(current, book);
      const { name: rule, monitor, position } = added.find(({ precautionary }) => !precautionary)!;
      const { findTemplateUpdates } = await import('#domain/policy/templates/template-updates.ts');
      const updates = findTemplateUpdates(book).filter((update) => update.template === template);
      const isContentRule = template !== 'conversation' && template !== 'recipients';
      const findings = isContentRule ? await api.policy.checkOcr.query() : [];
      print(
        { saved: true, rule, position, findings },
        added.map(describeAddedRule),
        `To ${monitor ? 'start counting its matches' : 'apply it'}, run sealgate policy publish.`,
        isContentRule && SHORT_NOTES_WARNING,
        describeTemplateUpdates(updates, organisation),
        formatAlertLines(findings),
      );
    },
  }),
};

interface AddedRule {
  readonly name: string;
  readonly monitor: boolean | undefined;
  readonly precautionary: boolean | undefined;
  /** Counted from 1. */
  readonly position: number;
}

function listAddedRules(before: RuleSet, after: RuleSet): AddedRule[] {
  const existingNames = new Set(before.rules.map(({ name }) => name));
  return after.rules
    .map(({ name, monitor, precautionary }, index) => ({ name, monitor, precautionary, position: index + 1 }))
    .filter(({ name }) => !existingNames.has(name));
}

const describeAddedRule = ({ name, monitor, precautionary, position }: AddedRule): string =>
  `added '${printable(name)}' to the draft as ${precautionary ? 'precautionary ' : ''}rule ${position}${monitor ? ', in monitor mode' : ''}`;
