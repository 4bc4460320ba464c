/** `sealgate organisations`: the tenants that share this cluster. */
import type { Api, Output } from '#node/admin/client/api.ts';
import { arg, type Commands, command, optionalReason, reason } from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { type Lines, table } from '../core/output.ts';

/** Under the common rules, an organisation's mail may be visible to another organisation. */
const formatSharedRuleWarnings = (rows: Output<'organisations.list'>): Lines =>
  rows
    .filter((row) => row.domains.length > 0 && row.readElsewhere.length > 0)
    .map(({ name, readElsewhere: foreignRecipients }) => [
      `!  ${name} has no rules of its own. The common rules send copies of its mail, or alerts about it, to ${foreignRecipients.join(', ')}`,
      `   to change this: sealgate policy draft FILE --organisation ${name}`,
    ]);

export async function fetchSharedRuleWarnings(api: Api, organisation: string): Promise<Lines> {
  const rows = await api.organisations.list.query();
  return formatSharedRuleWarnings(rows.filter(({ name }) => name === organisation));
}

export const commands: Commands = {
  'organisations list': command({
    summary: 'List organisations with their domains and operators',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.organisations.list.query();
      print(
        rows,
        table(rows, {
          name: (r) => r.name,
          domains: (r) => r.domains.join(' ') || '-',
          rules: (r) => (r.ownRules ? 'own' : 'common'),
          operators: (r) => r.operators.join(' ') || '-',
          lists: (r) => r.lists.join(', ') || '-',
        }),
        rows
          .filter((row) => row.needsIsolation)
          .map(({ name }) => [
            `!  ${name} is not isolated: its rules see other organisations' lists and webmail accounts`,
            `   to change this: assign the lists that it needs, then run sealgate organisations isolate ${name}`,
          ]),
        formatSharedRuleWarnings(rows),
      );
    },
  }),

  'organisations add': command({
    summary: 'Add an organisation',
    details: 'NAME consists of lower-case letters, digits and hyphens.',
    args: { name: arg('NAME') },
    options: { reason: optionalReason },
    run: mutate((api) => api.organisations.add, 'added'),
  }),

  'organisations remove': command({
    summary: 'Remove an organisation that has no domains or operators',
    args: { name: arg('NAME') },
    options: { reason },
    run: mutate((api) => api.organisations.remove, 'removed'),
  }),

  'organisations assign-domain': command({
    summary: 'Move a mail domain and its users to an organisation',
    details: 'The default organisation is called `first`.',
    args: { domain: arg('DOMAIN'), organisation: arg('NAME') },
    options: { reason },
    async run({ api, print }, { reason, ...change }) {
      await api.organisations.giveDomain.mutate({ ...change, reason });
      print(change, 'assigned', await fetchSharedRuleWarnings(api, change.organisation));
    },
  }),

  'organisations assign-list': command({
    summary: 'Choose whose rules use a list of users or groups',
    details:
      "`all` shares the list with every organisation. `none` removes the assignment: the list then describes each organisation's users to that organisation, and external addresses to the default one.",
    args: { list: arg('LIST'), name: arg('NAME|all|none') },
    options: { reason },
    async run({ api, print }, { list, name, reason }) {
      const isNone =
        name === 'none' && !(await api.organisations.list.query()).some((row) => row.name === name);
      const change = { list, organisation: isNone ? null : name };
      const { exists } = await api.organisations.assignList.mutate({ ...change, reason });
      print(
        { ...change, exists },
        exists ? 'assigned' : 'assigned; no list with this name has been imported yet',
      );
    },
  }),

  'organisations isolate': command({
    summary: 'Stop sharing lists and webmail facts between an organisation and the others',
    details: 'Only organisations that were added before an upgrade need this. It cannot be undone.',
    args: { name: arg('NAME') },
    options: { reason },
    run: mutate((api) => api.organisations.isolate, 'isolated'),
  }),

  'organisations assign-operator': command({
    summary: 'Restrict an operator to one organisation',
    details: '`all` gives access to every organisation and to the gateway itself.',
    args: { id: arg('ID'), name: arg('NAME|all') },
    options: { reason },
    async run({ api, print }, { id, name, reason }) {
      const organisation = name === 'all' ? null : name;
      await api.operators.setScope.mutate({ id, organisation, reason });
      print({ id, organisation }, 'changed');
    },
  }),
};
