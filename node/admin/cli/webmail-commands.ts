/** `sealgate webmail …`: the webmail servers and their policy. `sealgate webmail` alone is such a server. */
import type { WebmailPolicy } from '#domain/partners/webmail/webmail-policy.ts';
import type {
  WebmailServerRow,
  WebmailStatistics,
} from '#node/admin/features/partners/webmail/webmail-types.ts';
import { type Command, needed, table, timeText, UsageError } from './command.ts';

const GIGABYTE = 1024 ** 3;

function serverLines(rows: readonly WebmailServerRow[], isPast = false): string[] {
  if (rows.length === 0) return ['There is no webmail server yet. See: sealgate webmail add'];
  const cells = rows.map(({ name, host, port, health }) => {
    const free = health?.counts ? `${(health.counts.freeBytes / GIGABYTE).toFixed(1)} GB` : '-';
    // Its time is written down when it stops answering.
    const last = health?.problem === null ? 'now' : timeText(health?.seenAtMs ?? null);
    return [
      name,
      `${host}:${port}`,
      isPast ? '-' : stateText(health),
      last,
      String(health?.counts?.items ?? '-'),
      free,
    ];
  });
  return [
    ...table(['name', 'address', 'state', 'last answer', 'mails', 'free'], cells),
    ...(rows.length === 1
      ? ['There is only one: if its disk is lost, the mails in all mailboxes are lost. Add a second one.']
      : []),
  ];
}

function stateText(health: WebmailServerRow['health']): string {
  if (health === null) return 'just added';
  const { problem, behindSinceMs } = health;
  if (problem !== null) return `${problem.text} (since ${timeText(problem.sinceMs)})`;
  return behindSinceMs === null ? 'well' : `lacks mails of another server since ${timeText(behindSinceMs)}`;
}

export const webmailServers: Command = {
  usage: 'webmail servers',
  does: 'the webmail servers that the gateways know, and how each of them is',
  async run({ admin, print, pastMs }) {
    const rows = await admin.query<WebmailServerRow[]>('webmail.servers');
    print(rows, serverLines(rows, pastMs !== undefined));
    return true;
  },
};

export const webmailStatus: Command = {
  usage: 'webmail status',
  does: 'servers, accounts and mailboxes in figures; exit code 1 when something is wrong',
  async run({ admin, print }) {
    const [servers, figures] = await Promise.all([
      admin.query<WebmailServerRow[]>('webmail.servers'),
      admin.query<WebmailStatistics>('webmail.statistics'),
    ]);
    const { byState, items, refusedPosts, letters, readWithinDay, answered } = figures;
    print({ servers, ...figures }, [
      ...serverLines(servers),
      `accounts: ${byState.chosen} in use, ${byState.told + byState.invited} wait for the first sign-in, ${byState.closed} closed`,
      `mails in mailboxes: ${items ?? '-'}`,
      `of ${letters} letters in the last 30 days: ${readWithinDay} read within a day, ${answered} answered`,
      ...(refusedPosts > 0 ? [`!  answers of partners that could not be taken: ${refusedPosts}`] : []),
    ]);
    return refusedPosts === 0 && servers.every(({ health }) => !health?.problem);
  },
};

export const webmailAdd: Command = {
  usage: 'webmail add NAME TOKEN [--reason TEXT]',
  does: 'makes a webmail server known to the gateways; it has shown the token at its first start',
  options: ['reason'],
  async run({ admin, words: [name, token], options, print }) {
    if (!name || !token) throw new UsageError('a name and the token are needed');
    await admin.change('webmail.addServer', { name, token, reason: String(options.reason ?? '') });
    const { url } = await admin.query<WebmailPolicy>('webmail.policy');
    const next = url === null ? '; next: sealgate webmail set-policy url=https://… --reason TEXT' : '';
    print({ name }, [`added${next}`]);
    return true;
  },
};

export const webmailRemove: Command = {
  usage: 'webmail remove NAME --reason TEXT',
  does: 'forgets a webmail server; what lies on it stays there',
  options: ['reason'],
  async run(context) {
    const [name] = context.words;
    if (!name) throw new UsageError('the name of a webmail server is needed');
    await context.admin.change('webmail.removeServer', { name, reason: needed(context, 'reason') });
    context.print({ name }, ['removed']);
    return true;
  },
};

export const webmailPolicyShow: Command = {
  usage: 'webmail policy',
  does: 'where partners find webmail, how long mails stay, how they are announced',
  async run({ admin, print }) {
    const policy = await admin.query<WebmailPolicy>('webmail.policy');
    print(
      policy,
      Object.entries(policy).map(([key, value]) => `${key}=${value ?? '-'}`),
    );
    return true;
  },
};

export const webmailPolicySet: Command = {
  usage: 'webmail set-policy KEY=VALUE … --reason TEXT',
  does: 'changes what is given; the keys are those that `webmail policy` prints, - means none',
  options: ['reason'],
  async run(context) {
    const reason = needed(context, 'reason');
    if (context.words.length === 0) throw new UsageError('at least one KEY=VALUE is needed');
    const before = await context.admin.query<Record<string, unknown>>('webmail.policy');
    const changes = context.words.map((word) => {
      const [, key = '', value = ''] = /^([A-Za-z]+)=(.+)$/.exec(word) ?? [];
      if (!Object.hasOwn(before, key))
        throw new UsageError(`${word}: write KEY=VALUE, with one of ${Object.keys(before).join(', ')}`);
      return [key, settingOf(key, value, typeof before[key])];
    });
    const policy = { ...before, ...Object.fromEntries(changes) };
    await context.admin.change('webmail.setPolicy', { policy, reason });
    context.print(policy, ['changed']);
    return true;
  },
};

const SWITCHED: Readonly<Record<string, boolean>> = { yes: true, true: true, no: false, false: false };

/** As the setting before it is. */
function settingOf(key: string, value: string, type: string): unknown {
  if (value === '-') return null;
  if (type === 'boolean') return SWITCHED[value] ?? wrongValue(key, 'yes or no');
  if (type === 'number') return /^\d{1,9}$/.test(value) ? Number(value) : wrongValue(key, 'a number');
  return value;
}

function wrongValue(key: string, wanted: string): never {
  throw new UsageError(`${key} is ${wanted}`);
}
