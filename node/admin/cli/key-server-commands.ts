/** `sealgate key-servers …` and `sealgate certs find`: where keys of partners are looked for, and a search by hand. */

import { SECOND_MS } from '#domain/kernel/time-units.ts';
import type { KeySearch, KeySource } from '#domain/pki/partners/key-search.ts';
import type { ImportEntry, ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type {
  KeySearchState,
  SourceFindings,
} from '#node/admin/features/pki/key-search/key-search-service.ts';
import { readAuthorityFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, type CommandContext, needed, table, timeText, UsageError } from './command.ts';

const KINDS: readonly KeySource['kind'][] = ['wkd', 'ldap', 'dane', 'vks', 'hkp'];

const listOf = (text: string | boolean | undefined): string[] =>
  String(text ?? '')
    .split(/[\s,;]+/)
    .filter((part) => part !== '');

const textOf = ({ options }: CommandContext, name: string): string =>
  typeof options[name] === 'string' ? options[name] : '';

async function searchOf({ admin }: CommandContext): Promise<KeySearch> {
  return (await admin.query<KeySearchState>('keySearch.state')).search;
}

export const keyServersList: Command = {
  usage: 'key-servers',
  does: 'where keys of partners are looked for, in this order',
  async run(context) {
    const search = await searchOf(context);
    const rows = search.sources.map((source) => [
      source.name,
      source.kind,
      'server' in source ? source.server : "the partner's own",
      source.addresses.join(' ') || 'everybody',
      source.vouches ? 'used at once' : 'checked first',
    ]);
    if (rows.length === 0) {
      context.print(search, ['Keys of partners are looked for nowhere yet. See: sealgate key-servers add']);
      return true;
    }
    context.print(search, [
      ...table(['name', 'kind', 'server', 'for', 'its keys are'], rows),
      `Each lookup waits ${search.waitMs / SECOND_MS} seconds at most.`,
      ...(search.never.length > 0 ? [`Nobody is asked about: ${search.never.join(' ')}`] : []),
    ]);
    return true;
  },
};

export const keyServersAdd: Command = {
  usage:
    'key-servers add KIND [SERVER] [--name NAME] [--for ADDRESSES] [--believe] [--base DN] [--filter FILTER] ' +
    '[--user DN --password-file FILE] [--start-tls] [--authority FILE] --reason TEXT',
  does: `looks for partners' keys there; KIND is ${KINDS.join(', ')}`,
  options: ['name', 'for', 'base', 'filter', 'user', 'password-file', 'authority', 'reason'],
  switches: ['believe', 'start-tls'],
  async run(context) {
    const { admin, words, options } = context;
    const kind = KINDS.find((one) => one === words[0]);
    if (!kind) throw new UsageError(`the kind is one of ${KINDS.join(', ')}`);
    const hasServer = kind !== 'wkd' && kind !== 'dane';
    if (hasServer !== (words[1] !== undefined))
      throw new UsageError(hasServer ? `${kind} needs a server` : `${kind} asks the partner's own server`);
    const reason = needed(context, 'reason');
    const search = await searchOf(context);
    const name = textOf(context, 'name') || (words[1] ?? kind).replace(/^\w+:\/\//, '');
    const authority = textOf(context, 'authority');
    const source = {
      kind,
      name,
      addresses: listOf(options.for),
      // The partner's own domain says whose key it is.
      vouches: options.believe === true || !hasServer,
      ...(hasServer && {
        server: words[1],
        authority: authority === '' ? null : readAuthorityFile(authority),
      }),
      ...(kind === 'ldap' && {
        startTls: options['start-tls'] === true,
        base: textOf(context, 'base'),
        filter: textOf(context, 'filter'),
        user: userOf(context),
      }),
    };
    const changed = { ...search, sources: [...search.sources, source] };
    await admin.change('keySearch.set', { search: changed, reason });
    context.print({ name }, [`added: ${name}`]);
    return true;
  },
};

function userOf(context: CommandContext): { dn: string; password: string } | null {
  const dn = textOf(context, 'user');
  return dn === '' ? null : { dn, password: readPasswordFile(needed(context, 'password-file')) };
}

export const keyServersRemove: Command = {
  usage: 'key-servers remove NAME --reason TEXT',
  does: 'asks this one no longer',
  options: ['reason'],
  async run(context) {
    const [name] = context.words;
    if (!name) throw new UsageError('a name is needed');
    const reason = needed(context, 'reason');
    const search = await searchOf(context);
    const sources = search.sources.filter((source) => source.name.toLowerCase() !== name.toLowerCase());
    if (sources.length === search.sources.length)
      throw new CommandFailed(`There is no key server ${name}. See: sealgate key-servers`);
    await context.admin.change('keySearch.set', { search: { ...search, sources }, reason });
    context.print({ name }, ['removed']);
    return true;
  },
};

export const keyServersLimits: Command = {
  usage: 'key-servers limits [--never ADDRESSES] [--wait SECONDS] --reason TEXT',
  does: 'whom nobody is asked about, and how long one lookup at all of them may take',
  options: ['never', 'wait', 'reason'],
  async run(context) {
    const { never, wait } = context.options;
    if (never === undefined && wait === undefined) throw new UsageError('--never or --wait is needed');
    const search = await searchOf(context);
    const changed = {
      ...search,
      ...(never !== undefined && { never: listOf(never) }),
      ...(wait !== undefined && { waitMs: Number(wait) * SECOND_MS }),
    };
    await context.admin.change('keySearch.set', { search: changed, reason: needed(context, 'reason') });
    context.print(changed, ['changed']);
    return true;
  },
};

export const certsFind: Command = {
  usage: 'certs find ADDRESS [--import ID --reason TEXT]',
  does: 'asks the key servers about an address now; with --import, takes one of the keys that they have',
  options: ['import', 'reason'],
  async run(context) {
    const { admin, words, print } = context;
    const [address] = words;
    if (!address) throw new UsageError('an address is needed');
    const wanted = textOf(context, 'import');
    const reason = wanted === '' ? '' : needed(context, 'reason');
    const findings = await admin.change<SourceFindings[]>('keySearch.find', { address });
    if (wanted !== '') return take(context, findings, wanted, reason);
    const rows = findings.flatMap(({ source, problem, keys }) => [
      ...keys.map(({ entry }) => [source, entry.id ?? '-', entry.name, validityText(entry), entry.note]),
      ...(problem === '' ? [] : [[source, `no result: ${problem}`, '', '', '']]),
      ...(problem === '' && keys.length === 0 ? [[source, 'knows none', '', '', '']] : []),
    ]);
    print(
      findings,
      rows.length > 0 ? table(['at', 'id', 'for', '', ''], rows) : ['Nobody is to be asked about it.'],
    );
    const entries = findings.flatMap(({ keys }) => keys.map(({ entry }) => entry));
    // One server may still have the key as it was before its revocation.
    const revoked = new Set(entries.filter((entry) => entry.revoked).map(({ id }) => id));
    return entries.some(
      (entry) => entry.outcome !== 'refused' && !revoked.has(entry.id) && !isExpired(entry),
    );
  },
};

const isExpired = ({ about }: ImportEntry): boolean => (about?.notAfterMs ?? Infinity) <= Date.now();

function validityText(entry: ImportEntry): string {
  if (entry.revoked) return 'revoked';
  if (!entry.about) return '';
  if (entry.about.notAfterMs === null) return 'does not expire';
  return `${isExpired(entry) ? 'expired' : 'until'} ${timeText(entry.about.notAfterMs).slice(0, 10)}`;
}

async function take(
  { admin, print }: CommandContext,
  findings: readonly SourceFindings[],
  wanted: string,
  reason: string,
): Promise<boolean> {
  const found = findings.flatMap(({ source, keys }) => keys.map((key) => ({ source, ...key })));
  const fitting = found.filter(({ entry }) => entry.id?.startsWith(wanted.toLowerCase()));
  const [one] = fitting;
  if (!one || new Set(fitting.map(({ entry }) => entry.id)).size > 1)
    throw new CommandFailed(`${one ? 'More than one' : 'No'} key was found whose id begins with ${wanted}.`);
  const { source, base64 } = one;
  const report = await admin.change<ImportReport>('certificates.import', {
    fileName: source,
    base64,
    reason: `found at ${source}: ${reason}`,
  });
  print(
    report,
    report.entries.map(({ name, outcome, note }) => `${outcome}: ${name}${note === '' ? '' : ` (${note})`}`),
  );
  return report.entries.every(({ outcome }) => outcome !== 'refused');
}
