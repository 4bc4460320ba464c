/** `sealgate people …`, `sealgate domains …`, `sealgate operators …`: who is ours, and who runs the gateway. */

import type { OperatorRow } from '#node/admin/features/access/operators/operators-service.ts';
import type { MailDomainRow, PersonRow } from '#node/admin/features/users/users/users-types.ts';
import { type Command, type CommandContext, needed, table, timeText, UsageError } from './command.ts';
import { longList, pagedRows, shownOf } from './list-options.ts';
import { doubtsAbout } from './organisation-commands.ts';
import { rolesGiven } from './role-commands.ts';

const SORTS = { address: 'address', name: 'name', since: 'sinceMs' };

function word({ words }: CommandContext, what: string): string {
  const [value] = words;
  if (!value) throw new UsageError(`${what} is needed`);
  return value;
}

const reasonOf = ({ options }: CommandContext): string => String(options.reason ?? '');

export const domainsList: Command = {
  usage: 'domains',
  does: 'our mail domains',
  async run({ admin, print }) {
    const rows = await admin.query<MailDomainRow[]>('people.domains');
    const cells = rows.map((r) => [
      r.domain,
      String(r.people),
      r.language,
      r.recipientCheck,
      r.published === null ? '-' : r.published ? 'published' : 'not published',
      timeText(r.sinceMs),
    ]);
    print(rows, table(['domain', 'people', 'language', 'recipients', 'keys', 'since'], cells));
    return true;
  },
};

export const domainsAdd: Command = {
  usage: 'domains add DOMAIN [--organisation NAME] [--reason TEXT]',
  does: 'adds a mail domain; its people are added automatically with their first mail',
  options: ['organisation', 'reason'],
  async run(context) {
    const domain = word(context, 'a mail domain');
    await context.admin.change('people.addDomain', {
      domain,
      organisation: context.options.organisation,
      reason: reasonOf(context),
    });
    const { organisation } = context.options;
    const doubts = typeof organisation === 'string' ? await doubtsAbout(context.admin, organisation) : [];
    context.print({ domain }, ['added', ...doubts]);
    return true;
  },
};

export const domainsLanguage: Command = {
  usage: 'domains language DOMAIN LANGUAGE [--reason TEXT]',
  does: 'language of notices and reports to people of this domain: en, de, nl, fr',
  options: ['reason'],
  async run(context) {
    const [domain, language] = context.words;
    if (!domain || !language) throw new UsageError('a mail domain and a language are needed');
    const reason = reasonOf(context);
    await context.admin.change('people.setDomainLanguage', { domain, language, reason });
    context.print({ domain, language }, ['changed']);
    return true;
  },
};

export const domainsRecipients: Command = {
  usage: 'domains recipients DOMAIN mail-server|people|none [--reason TEXT]',
  does: 'who gets mail from outside: whom your mail server knows, whom this gateway knows, or everybody',
  options: ['reason'],
  async run(context) {
    const [domain, check] = context.words;
    if (!domain || !check)
      throw new UsageError('a mail domain and one of mail-server, people, none are needed');
    await context.admin.change('people.setRecipientCheck', { domain, check, reason: reasonOf(context) });
    context.print({ domain, check }, ['changed']);
    return true;
  },
};

export const domainsPublish: Command = {
  usage: 'domains publish DOMAIN yes|no [--reason TEXT]',
  does: 'whether the key server gives partners the keys of people of this domain',
  options: ['reason'],
  async run(context) {
    const [domain, answer] = context.words;
    if (!domain || (answer !== 'yes' && answer !== 'no'))
      throw new UsageError('a mail domain and yes or no are needed');
    const published = answer === 'yes';
    await context.admin.change('people.setPublished', { domain, published, reason: reasonOf(context) });
    context.print({ domain, published }, ['changed']);
    return true;
  },
};

export const domainsRemove: Command = {
  usage: 'domains remove DOMAIN --reason TEXT',
  does: 'removes a mail domain; mail for it is no longer accepted from outside',
  options: ['reason'],
  async run(context) {
    const domain = word(context, 'a mail domain');
    await context.admin.change('people.removeDomain', { domain, reason: needed(context, 'reason') });
    context.print({ domain }, ['removed']);
    return true;
  },
};

export const peopleList = longList(SORTS, {
  usage: 'people [--search TEXT]',
  does: 'our people, and whether they have keys',
  options: ['search'],
  async run(context) {
    const { print, options } = context;
    const search = String(options.search ?? '');
    const page = await pagedRows<PersonRow>(context, SORTS, 'people.list', { search });
    const cells = page.rows.map((r) => [
      r.address,
      r.name,
      [...(r.smime > 0 ? ['S/MIME'] : []), ...(r.openpgp > 0 ? ['OpenPGP'] : [])].join(' ') || '-',
      timeText(r.sinceMs),
    ]);
    print(page, [...table(['address', 'name', 'keys', 'since'], cells), shownOf(page)]);
    return true;
  },
});

export const peopleEnroll: Command = {
  usage: 'people enroll ADDRESS --name NAME [--reason TEXT]',
  does: 'adds a person of our mail domains; their first mail does this automatically',
  options: ['name', 'reason'],
  async run(context) {
    const address = word(context, 'an address');
    const name = needed(context, 'name');
    await context.admin.change('people.enroll', { address, name, reason: reasonOf(context) });
    context.print({ address }, ['added']);
    return true;
  },
};

export const peopleWithdraw: Command = {
  usage: 'people withdraw ADDRESS --reason TEXT',
  does: 'removes a person; the keys stay for reading old mail',
  options: ['reason'],
  async run(context) {
    const address = word(context, 'an address');
    await context.admin.change('people.withdraw', { address, reason: needed(context, 'reason') });
    context.print({ address }, ['removed']);
    return true;
  },
};

export const operatorsList: Command = {
  usage: 'operators',
  does: 'who may sign in to the admin page, and in which roles',
  async run({ admin, print }) {
    const rows = await admin.query<OperatorRow[]>('operators.list');
    const cells = rows.map((r) => [
      r.id,
      r.name,
      [...r.roles, ...(r.ownRoles ?? [])].join(' '),
      r.enabled ? (r.mustChange ? 'must set a password' : 'enabled') : 'disabled',
    ]);
    print(rows, table(['id', 'name', 'roles', 'state'], cells));
    return true;
  },
};

export const operatorsAdd: Command = {
  usage: 'operators add ID --name NAME --roles ROLE,ROLE… [--organisation NAME] [--reason TEXT]',
  does: 'adds an operator and shows the first password, once',
  options: ['name', 'roles', 'organisation', 'reason'],
  async run(context) {
    const id = word(context, 'the name to sign in with');
    const { password } = await context.admin.change<{ password: string }>('operators.create', {
      id,
      name: needed(context, 'name'),
      ...rolesGiven(context),
      organisation: context.options.organisation,
      reason: reasonOf(context),
    });
    context.print({ id, password }, [`password, shown only now: ${password}`]);
    return true;
  },
};

export const operatorsReset: Command = {
  usage: 'operators reset-password ID --reason TEXT',
  does: 'makes a new password and shows it, once; it must be changed at sign-in',
  options: ['reason'],
  async run(context) {
    const id = word(context, 'the name to sign in with');
    const { password } = await context.admin.change<{ password: string }>('operators.resetPassword', {
      id,
      reason: needed(context, 'reason'),
    });
    context.print({ id, password }, [`password, shown only now: ${password}`]);
    return true;
  },
};

function enabling(usage: string, does: string, enabled: boolean): Command {
  return {
    usage,
    does,
    options: ['reason'],
    async run(context) {
      const id = word(context, 'the name to sign in with');
      await context.admin.change('operators.setEnabled', { id, enabled, reason: needed(context, 'reason') });
      context.print({ id, enabled }, ['done']);
      return true;
    },
  };
}

export const operatorsDisable = enabling(
  'operators disable ID --reason TEXT',
  'signs an operator out everywhere, and allows no new sign-in',
  false,
);
export const operatorsEnable = enabling(
  'operators enable ID --reason TEXT',
  'lets an operator sign in again',
  true,
);
