/** `sealgate setup …`: the first run without a browser; and the ready-made rule books. */
import { stringify } from 'yaml';
import { READY_BOOKS, readyBook } from '#domain/policy/ready-books.ts';
import { ruleSourceOf } from '#node/admin/features/policy/rules/rule-source.ts';
import type { SettingsOutcome } from '#node/admin/features/system/settings/settings-types.ts';
import type { Finding } from '#node/admin/features/system/setup/findings.ts';
import type { SentTestMail, SetupPlan, SetupState } from '#node/admin/features/system/setup/setup-types.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { readWrittenText } from '#node/platform/config/written-text.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, needed, UsageError } from './command.ts';
import { differenceLines, ended, outcomeText } from './settings-commands.ts';

const MARKS = { good: 'ok     ', calm: 'note   ', warn: 'warning', bad: 'wrong  ' } as const;
const findingLine = ({ tone, text }: Finding): string => `${MARKS[tone]}  ${text}`;

const setupShow: Command = {
  usage: 'setup',
  does: 'the answers of the first run as YAML, and what to enter on your mail server',
  async run({ admin, print }) {
    const state = await admin.query<SetupState>('setup.state');
    const notes = [
      ...(state.tryOut ? ['This is a try-out: no mail leaves this machine.'] : []),
      ...(Object.keys(state.answers).length > 0
        ? []
        : ['No answers yet. Give them with: sealgate setup answer FILE']),
      ...(state.inside === null ? [] : [`Your mail server sends outgoing mail to ${state.inside}.`]),
      ...(state.lines?.split('\n').map((line) => `  ${line}`) ?? []),
    ];
    print(state, [...notes.map((note) => `# ${note}`), stringify(state.answers).trimEnd()]);
    return true;
  },
};

const setupAnswer: Command = {
  usage: 'setup answer FILE',
  does: 'keeps the answers of a YAML file (docs/install/first-run.md); nothing changes before `setup apply`',
  async run({ admin, print, words: [file] }) {
    if (!file) throw new UsageError('a file is needed');
    const yaml = readYaml(readWrittenText(file).text);
    if ('problems' in yaml)
      throw new CommandFailed(
        yaml.problems.map(({ line, message }) => `${file}:${line}: ${message}`).join('\n'),
      );
    await admin.change('setup.answer', { answers: yaml.value });
    print({ done: true }, ['kept; test them with: sealgate setup check']);
    return true;
  },
};

const setupCheck: Command = {
  usage: 'setup check [--partner ADDRESS]',
  does: 'tests DNS, ports, your mail server and the next hop by the answers; no mail is sent',
  options: ['partner'],
  async run({ admin, print, options: { partner } }) {
    const { answers } = await admin.query<SetupState>('setup.state');
    const findings = await admin.change<Finding[]>('setup.check', { answers, partner });
    print(findings, findings.length > 0 ? findings.map(findingLine) : ['there is no answer to test']);
    return findings.every(({ tone }) => tone !== 'bad');
  },
};

const planLines = (plan: SetupPlan): string[] => [
  ...(plan.leavesTryOut ? ['The try-out ends: from now on mail really leaves this machine.'] : []),
  ...plan.addedDomains.map((domain) => `The mail domain ${domain} is added.`),
  ...plan.removedDomains.map((domain) => `The try-out's mail domain ${domain} is removed.`),
  ...(plan.authority === null
    ? []
    : [`"${plan.authority}" replaces the authority and all its certificates.`]),
  ...(plan.book === null ? [] : [`The rule book ${plan.book} replaces the rules in force.`]),
  ...differenceLines(plan.settings),
  ...plan.findings.map(findingLine),
];

const setupApply: Command = {
  usage: 'setup apply [--leave-try-out] [--dry-run] --reason TEXT',
  does: 'sets the gateway up by the answers; a try-out stays one, and opens no port, without --leave-try-out',
  options: ['reason'],
  switches: ['leave-try-out', 'dry-run'],
  async run(context) {
    const { admin, print, options } = context;
    const leaveTryOut = options['leave-try-out'] === true;
    const plan = await admin.query<SetupPlan>('setup.plan', { leaveTryOut });
    if (options['dry-run']) {
      print(plan, planLines(plan).length > 0 ? planLines(plan) : ['nothing would change']);
      return plan.findings.every(({ tone }) => tone !== 'bad');
    }
    const request = { leaveTryOut, reason: needed(context, 'reason') };
    const outcome = await ended(admin, await admin.change<SettingsOutcome>('setup.carryOut', request));
    print({ ...plan, ...outcome }, [...planLines(plan), outcomeText(outcome)]);
    return outcome.kind !== 'put-back';
  },
};

const setupTestMail: Command = {
  usage: 'setup test-mail --from ADDRESS --to ADDRESS',
  does: 'hands a test mail to your mail server, which sends it through the gateway',
  options: ['from', 'to'],
  async run(context) {
    const mail = { sender: needed(context, 'from'), recipient: needed(context, 'to') };
    const sent = await context.admin.change<SentTestMail>('setup.sendTestMail', mail);
    const next = `Its way: sealgate trace --from ${mail.sender} --to ${mail.recipient}`;
    context.print(sent, [findingLine(sent.finding), next]);
    return sent.finding.tone === 'good';
  },
};

const setupDecline: Command = {
  usage: 'setup decline',
  does: 'the page does not offer the first run any more',
  async run({ admin, print }) {
    await admin.change('setup.decline', {});
    print({ done: true }, ['done; it stays under System, Set-up']);
    return true;
  },
};

const policyBook: Command = {
  usage: 'policy book NAME [--always ADDRESSES]',
  does: `prints a ready-made rule book for \`policy draft\`: ${READY_BOOKS.join(', ')}. --always: the senders of board and HR`,
  options: ['always'],
  async run(context) {
    const name = READY_BOOKS.find((one) => one === context.words[0]);
    if (!name) throw new UsageError(`NAME is one of ${READY_BOOKS.join(', ')}`);
    const always = name === 'board-and-hr' ? needed(context, 'always').split(/[\s,;]+/) : [];
    const book = readyBook(name, always.filter(Boolean));
    context.print(book, [ruleSourceOf(book).trimEnd()]);
    return true;
  },
};

export const SETUP_COMMANDS: Readonly<Record<string, Command>> = {
  setup: setupShow,
  'setup answer': setupAnswer,
  'setup check': setupCheck,
  'setup apply': setupApply,
  'setup test-mail': setupTestMail,
  'setup decline': setupDecline,
  'policy book': policyBook,
};
