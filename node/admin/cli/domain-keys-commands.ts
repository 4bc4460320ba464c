/** `sealgate domains …-keys`: the keys of whole mail domains, and of the company. */

import type { SharedKeys } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import { type Command, type CommandContext, needed, table, timeText, UsageError } from './command.ts';

function domainOf({ words }: CommandContext): string {
  const [domain] = words;
  if (!domain) throw new UsageError('a mail domain is needed');
  return domain;
}

export const domainsKeys: Command = {
  usage: 'domains keys',
  does: 'keys that sign for a whole mail domain and open its mail, and the key of the company that certifies others',
  async run({ admin, print }) {
    const found = await admin.query<SharedKeys>('domainKeys.list');
    const { company, domains } = found;
    const owners = [...domains, ...(company ? [{ domain: '(company)', keys: [company] }] : [])];
    const cells = owners.flatMap(({ domain, keys }) =>
      keys.map(({ id, endsAtMs }) => [domain, id, endsAtMs === null ? 'no end' : timeText(endsAtMs)]),
    );
    print(found, table(['domain', 'id', 'until'], cells));
    return true;
  },
};

export const domainsRenewKeys: Command = {
  usage: 'domains renew-keys DOMAIN [--technology smime|openpgp] --reason TEXT',
  does: 'makes new keys for a whole mail domain; the old ones still open mail',
  options: ['technology', 'reason'],
  async run(context) {
    const ids = await context.admin.change<string[]>('domainKeys.renew', {
      domain: domainOf(context),
      technology: String(context.options.technology ?? 'smime'),
      reason: needed(context, 'reason'),
    });
    context.print(ids, ids);
    return true;
  },
};

export const domainsRetireKeys: Command = {
  usage: 'domains retire-keys DOMAIN --reason TEXT',
  does: 'the domain signs no more, and partners get no keys of it; the keys still open mail',
  options: ['reason'],
  async run(context) {
    const domain = domainOf(context);
    await context.admin.change('domainKeys.retire', { domain, reason: needed(context, 'reason') });
    context.print({ domain }, ['retired']);
    return true;
  },
};
