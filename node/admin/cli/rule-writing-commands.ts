/** Commands for whoever writes rules: what rules can ask about, and how to give up a draft. */
import { type Command, namesLine, table } from './command.ts';
import { whose } from './policy-commands.ts';

const policyDiscard: Command = {
  usage: 'policy discard [--organisation NAME] [--reason TEXT]',
  does: 'discards the draft; the rules in force stay',
  options: ['organisation', 'reason'],
  async run(context) {
    const { version } = await context.admin.query<{ version: number }>('policy.state', whose(context));
    await context.admin.change('policy.discardDraft', {
      ...whose(context),
      version,
      reason: context.options.reason,
    });
    context.print({ discarded: true }, ['discarded']);
    return true;
  },
};

const policyConditions: Command = {
  usage: 'policy conditions',
  does: 'the conditions that rules can have',
  async run({ admin, print }) {
    const kinds = await admin.query<Record<string, { texts: { en: { name: string } } }>>('policy.conditions');
    print(
      kinds,
      table(
        ['condition', 'on the page'],
        Object.entries(kinds).map(([kind, { texts }]) => [kind, texts.en.name]),
      ),
    );
    return true;
  },
};

const policyNames: Command = {
  usage: 'policy names',
  does: 'the groups and attributes of people that rules can ask for',
  async run({ admin, print }) {
    const names = await admin.query<{ groups: string[]; attributes: { name: string; values: string[] }[] }>(
      'directory.names',
    );
    print(names, [
      `groups: ${namesLine(names.groups) || '-'}`,
      ...names.attributes.map(({ name, values }) => `attribute ${name}: ${namesLine(values)}`),
    ]);
    return true;
  },
};

export const RULE_WRITING_COMMANDS: Readonly<Record<string, Command>> = {
  'policy discard': policyDiscard,
  'policy conditions': policyConditions,
  'policy names': policyNames,
};
