/** `sealgate policy …`: the rule book in force, drafts, publication. */
import { type CoverageGap, coverageGaps, gapWords } from '#domain/policy/coverage.ts';
import type { RuleBook } from '#domain/policy/rule-book.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { readWrittenText } from '#node/platform/config/written-text.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, type CommandContext, needed, printable, timeText, UsageError } from './command.ts';

interface ShownBook {
  readonly source: string;
  readonly problems: readonly { path: string; message: string }[];
  readonly gaps: readonly CoverageGap[];
}
interface PolicyState {
  readonly published: (ShownBook & { position: string; atMs: number; by: string; reason: string }) | null;
  readonly draft:
    | (ShownBook & { savedAtMs: number; by: string; schedule?: { fromMs: number } | null })
    | null;
  readonly version: number;
  readonly isCommon?: boolean;
}
interface ToldLine {
  readonly line: number | null;
  readonly path: string;
  readonly message: string;
}
interface CheckedSource {
  readonly book: RuleBook | null;
  readonly problems: readonly ToldLine[];
  readonly doubts: readonly ToldLine[];
}

/** The common rules, or those of one organisation. */
export const whose = ({ options }: Pick<CommandContext, 'options'>): { readonly organisation?: string } =>
  typeof options.organisation === 'string' ? { organisation: options.organisation } : {};

export const policyShow: Command = {
  usage: 'policy [--draft] [--organisation NAME]',
  options: ['organisation'],
  does: 'prints the rules in force, or the draft, as YAML',
  switches: ['draft'],
  async run({ admin, print, options }) {
    const state = await admin.query<PolicyState>('policy.state', whose({ options }));
    const shown = options.draft ? state.draft : state.published;
    if (!shown) throw new CommandFailed(options.draft ? 'There is no draft.' : 'No rules are published.');
    const head =
      'position' in shown
        ? [`# published ${timeText(shown.atMs)} by ${shown.by}: ${printable(shown.reason)}`]
        : [];
    const due = state.draft?.schedule;
    if (due) head.push(`# the draft comes into force at ${timeText(due.fromMs)} UTC`);
    const wrong = shown.problems.map(({ path, message }) => `# wrong: ${path}: ${printable(message)}`);
    const common =
      state.isCommon && !options.draft ? ['# the common rules: this organisation has none of its own'] : [];
    print(state, [
      ...common,
      ...head,
      ...wrong,
      ...shown.gaps.map((gap) => `# ${gapWords(gap)}`),
      shown.source,
    ]);
    return true;
  },
};

export const policyDraft: Command = {
  usage: 'policy draft FILE [--dry-run] [--organisation NAME]',
  options: ['organisation'],
  does: 'saves the rules of a YAML file as the draft, or says in which line something is wrong',
  switches: ['dry-run'],
  async run({ admin, print, words, options }) {
    const [file] = words;
    if (!file) throw new UsageError('a file is needed');
    const { text: source, lossIn } = readWrittenText(file);
    const yaml = readYaml(source);
    const loss = lossIn('value' in yaml ? yaml.value : null);
    if (loss !== null) throw new CommandFailed(`${loss.place}: ${loss.problem}`);
    const checked = await admin.change<CheckedSource>('policy.checkSource', { source });
    const told = [...checked.problems, ...checked.doubts].map((p) =>
      [`${file}:${p.line ?? '?'}`, p.path, p.message].filter(Boolean).join(': '),
    );
    // What can never hold is saved, as older versions did; who asks whether the book is right gets to know it.
    if (checked.problems.length > 0 || (options['dry-run'] && told.length > 0)) {
      print(checked, told);
      return false;
    }
    const of = whose({ options });
    const { version } = await admin.query<PolicyState>('policy.state', of);
    if (!options['dry-run']) await admin.change('policy.saveDraft', { ...of, book: checked.book, version });
    const gaps = checked.book ? coverageGaps(checked.book) : [];
    print({ saved: !options['dry-run'], gaps, doubts: checked.doubts }, [
      options['dry-run'] ? 'correct' : 'saved as draft',
      ...told,
      ...gaps.map(gapWords),
    ]);
    return true;
  },
};

export const policyPublish: Command = {
  usage: 'policy publish [--organisation NAME] --reason TEXT',
  does: 'puts the draft into force for all mail from now on',
  options: ['organisation', 'reason'],
  async run(context) {
    const reason = needed(context, 'reason');
    const { version, draft } = await context.admin.query<PolicyState>('policy.state', whose(context));
    await context.admin.change('policy.publish', { ...whose(context), version, reason });
    const { problems = [], gaps = [] } = draft ?? {};
    context.print({ published: true }, [
      'published',
      ...problems.map(({ path, message }) => `!  ${path}: ${printable(message)}`),
      ...gaps.map(gapWords),
    ]);
    return true;
  },
};
