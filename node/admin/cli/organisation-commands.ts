/** `sealgate organisations …`: the companies that share this cluster, and what is whose. */

import type { OrganisationRow } from '#node/admin/features/access/organisations/organisations-service.ts';
import type { AdminClient } from './admin-client.ts';
import { type Command, type CommandContext, needed, table, UsageError } from './command.ts';

function words({ words: given }: CommandContext, ...what: readonly string[]): string[] {
  if (given.length < what.length) throw new UsageError(`${what.join(' and ')} are needed`);
  return [...given];
}

/** Mail of an organisation without rules of its own may be read in another one. */
function readElsewhere(rows: readonly OrganisationRow[]): string[] {
  return rows
    .filter((row) => row.domains.length > 0 && row.readElsewhere.length > 0)
    .flatMap(({ name, readElsewhere: readers }) => [
      `!  ${name} has no rules of its own. The common rules give copies of its mail, or alerts about it, to ${readers.join(', ')}`,
      `   to change this: sealgate policy draft FILE --organisation ${name}`,
    ]);
}

/** What somebody has to know who has just given it a mail domain. */
export async function doubtsAbout(admin: AdminClient, organisation: string): Promise<string[]> {
  const rows = await admin.query<OrganisationRow[]>('organisations.list');
  return readElsewhere(rows.filter(({ name }) => name === organisation));
}

export const organisationsList: Command = {
  usage: 'organisations',
  does: 'the organisations that share this gateway, with their mail domains and operators',
  async run({ admin, print }) {
    const rows = await admin.query<OrganisationRow[]>('organisations.list');
    const cells = rows.map((r) => [
      r.name,
      r.domains.join(' ') || '-',
      r.ownRules ? 'own' : 'common',
      r.operators.join(' ') || '-',
    ]);
    print(rows, [...table(['name', 'domains', 'rules', 'operators'], cells), ...readElsewhere(rows)]);
    return true;
  },
};

export const organisationsAdd: Command = {
  usage: 'organisations add NAME [--reason TEXT]',
  does: 'adds an organisation; NAME has lower-case letters, digits and hyphens',
  options: ['reason'],
  async run(context) {
    const [name] = context.words;
    if (!name) throw new UsageError('a name is needed');
    await context.admin.change('organisations.add', { name, reason: String(context.options.reason ?? '') });
    context.print({ name }, ['added']);
    return true;
  },
};

export const organisationsRemove: Command = {
  usage: 'organisations remove NAME --reason TEXT',
  does: 'removes an organisation that has no mail domains and operators any more',
  options: ['reason'],
  async run(context) {
    const [name] = context.words;
    if (!name) throw new UsageError('a name is needed');
    await context.admin.change('organisations.remove', { name, reason: needed(context, 'reason') });
    context.print({ name }, ['removed']);
    return true;
  },
};

export const organisationsDomain: Command = {
  usage: 'organisations domain DOMAIN NAME --reason TEXT',
  does: 'gives a mail domain, with its people, to an organisation; `first` is the one without a name',
  options: ['reason'],
  async run(context) {
    const [domain = '', organisation = ''] = words(context, 'a mail domain', 'an organisation');
    const reason = needed(context, 'reason');
    await context.admin.change('organisations.giveDomain', { domain, organisation, reason });
    const doubts = await doubtsAbout(context.admin, organisation);
    context.print({ domain, organisation }, ['given', ...doubts]);
    return true;
  },
};

export const organisationsOperator: Command = {
  usage: 'organisations operator ID NAME|all --reason TEXT',
  does: 'lets an operator see and change only this organisation, or all of them and the gateway itself',
  options: ['reason'],
  async run(context) {
    const [id, name] = words(context, 'an operator', 'an organisation');
    const organisation = name === 'all' ? null : name;
    await context.admin.change('operators.setScope', { id, organisation, reason: needed(context, 'reason') });
    context.print({ id, organisation }, ['changed']);
    return true;
  },
};
