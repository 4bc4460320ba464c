/** `sealgate dkim …`: keys by which mail domains sign what leaves, and the checks of mail from outside. */

import type { DkimKeysRow, DkimState, FoundRecord } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { type Command, type CommandContext, needed, table, timeText, UsageError } from './command.ts';

function domainIn({ words: [domain] }: CommandContext): string {
  if (!domain) throw new UsageError('a mail domain is needed');
  return domain;
}

function keysIn(context: CommandContext): { domain: string; name: string } {
  const [, name] = context.words;
  if (!name) throw new UsageError('the name of the keys is needed: `sealgate dkim` shows it');
  return { domain: domainIn(context), name };
}

const DOES: Readonly<Record<DkimKeysRow['status'], string>> = {
  new: 'do not sign yet',
  signing: 'sign',
  former: 'signed until then',
  revoked: 'revoked',
};

const recordLines = ({ records }: DkimKeysRow): string[] => records.map(({ zoneLine }) => zoneLine);

export const dkimList: Command = {
  usage: 'dkim [DOMAIN]',
  does: 'keys by which mail domains sign what leaves (DKIM), and what is checked of mail from outside; of one domain also the DNS records',
  async run({ admin, print, words: [wanted] }) {
    const state = await admin.query<DkimState>('dkim.state');
    const domains = state.domains.filter(({ domain }) => !wanted || domain === wanted.toLowerCase());
    if (wanted && domains.length === 0) throw new UsageError(`${wanted} is not one of our mail domains`);
    const cells = domains.flatMap(({ domain, keys }) =>
      keys.map(({ name, status, sinceMs, recordsUntilMs }) => {
        const until = recordsUntilMs === null ? '' : `records have to stay until ${timeText(recordsUntilMs)}`;
        return [domain, name, DOES[status], timeText(sinceMs), until];
      }),
    );
    const { listeners, seals, sealer } = state.checks;
    const checked = listeners === 'all' ? 'all listeners' : listeners.join(', ') || 'off';
    const lines = [
      ...table(['domain', 'keys', 'they', 'since', ''], cells),
      '',
      `checks of mail from outside: ${checked}; results under ${state.resultsName}`,
      `seals (ARC): ${seals ? `by ${sealer ?? 'the mail domain of the recipient'}` : 'off'}`,
    ];
    const records = wanted ? domains.flatMap(({ keys }) => keys.flatMap(recordLines)) : [];
    print(wanted ? domains : state, records.length > 0 ? [...lines, '', ...records] : lines);
    return true;
  },
};

export const dkimMake: Command = {
  usage: 'dkim make DOMAIN --reason TEXT',
  does: 'makes the next keys of a mail domain and shows the DNS records to publish; they do not sign yet',
  options: ['reason'],
  async run(context) {
    const request = { domain: domainIn(context), reason: needed(context, 'reason') };
    const made = await context.admin.change<DkimKeysRow>('dkim.make', request);
    const next = `Publish these records, then: sealgate dkim use ${request.domain} ${made.name} --reason TEXT`;
    context.print(made, [...recordLines(made), '', next]);
    return true;
  },
};

export const dkimCheck: Command = {
  usage: 'dkim check DOMAIN KEYS',
  does: 'asks DNS whether the records of these keys are published',
  async run(context) {
    const found = await context.admin.change<readonly FoundRecord[]>('dkim.look', keysIn(context));
    const cells = found.map((one) => [one.name, one.found === 'ours' ? 'published' : FOUND[one.found]]);
    context.print(found, table(['record', ''], cells));
    return found.every((one) => one.found === 'ours');
  },
};

const FOUND: Readonly<Record<Exclude<FoundRecord['found'], 'ours'>, string>> = {
  missing: 'not published',
  revoked: 'published as revoked',
  another: 'published with another key',
  several: 'published several times',
  unknown: 'DNS does not answer',
};

export const dkimUse: Command = {
  usage: 'dkim use DOMAIN KEYS [--unchecked] --reason TEXT',
  does: 'signs with these keys from now on, if DNS has their records; --unchecked where the gateway sees another DNS than the Internet',
  options: ['reason'],
  switches: ['unchecked'],
  async run(context) {
    const unchecked = context.options.unchecked === true;
    const request = { ...keysIn(context), unchecked, reason: needed(context, 'reason') };
    await context.admin.change('dkim.use', request);
    context.print({ done: true }, [`${request.domain} signs with ${request.name}`]);
    return true;
  },
};

export const dkimStop: Command = {
  usage: 'dkim stop DOMAIN --reason TEXT',
  does: 'this mail domain signs no more',
  options: ['reason'],
  async run(context) {
    const request = { domain: domainIn(context), reason: needed(context, 'reason') };
    await context.admin.change('dkim.stop', request);
    context.print({ done: true }, ['stopped; let the records stay for two weeks']);
    return true;
  },
};

export const dkimRevoke: Command = {
  usage: 'dkim revoke DOMAIN KEYS --reason TEXT',
  does: 'these keys never sign again; shows the DNS records that say so to others',
  options: ['reason'],
  async run(context) {
    const request = { ...keysIn(context), reason: needed(context, 'reason') };
    const revoked = await context.admin.change<DkimKeysRow>('dkim.revoke', request);
    context.print(revoked, ['Publish these records in place of the old ones:', ...recordLines(revoked)]);
    return true;
  },
};

export const dkimChecks: Command = {
  usage:
    'dkim checks [--listeners all|none|NAME,NAME] [--seal yes|no] [--sealer DOMAIN|recipient] --reason TEXT',
  does: 'checks mail from outside (SPF, DKIM, DMARC, ARC) and tells the own mail server, with a seal (ARC) of a mail domain',
  options: ['listeners', 'seal', 'sealer', 'reason'],
  async run(context) {
    const { listeners, seal, sealer } = context.options;
    if (typeof seal === 'string' && !['yes', 'no'].includes(seal))
      throw new UsageError('--seal is yes or no');
    const { checks } = await context.admin.query<DkimState>('dkim.state');
    await context.admin.change('dkim.chooseChecks', {
      ...checks,
      ...(typeof listeners === 'string' && { listeners: listenersIn(listeners) }),
      ...(typeof seal === 'string' && { seals: seal === 'yes' }),
      ...(typeof sealer === 'string' && { sealer: sealer === 'recipient' ? null : sealer }),
      reason: needed(context, 'reason'),
    });
    context.print({ done: true }, ['done']);
    return true;
  },
};

function listenersIn(text: string): 'all' | string[] {
  if (text === 'all') return 'all';
  return text === 'none' ? [] : text.split(/[,\s]+/).filter((name) => name !== '');
}
