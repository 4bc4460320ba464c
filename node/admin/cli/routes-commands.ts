/** `sealgate routes …`: the mailer table of this gateway, and which way the mail for an address takes. */
import { Resolver } from 'node:dns/promises';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { explainRoute, type RouteExplained } from '#node/mail/routing/explain-route.ts';
import { type Command, table, UsageError } from './command.ts';

const DNS_MS = 3000;

export const routesList: Command = {
  usage: 'routes',
  does: 'the mailer table of this gateway (send.routes in sealgate.yaml)',
  async run({ settings, print }) {
    const { routes } = settings.send;
    const cells = routes.map(({ domain, host, otherHosts = [], port, tls, user = '' }, n) => [
      String(n + 1),
      domain,
      [host, ...otherHosts].join(' '),
      String(port),
      tls,
      user,
    ]);
    const others = routes.some(({ domain }) => domain === '*')
      ? []
      : ['all others: the mail servers that the domain names in DNS (MX)'];
    print(routes, [...table(['row', 'domain', 'to', 'port', 'tls', 'user'], cells), ...others]);
    return true;
  },
};

export const routesExplain: Command = {
  usage: 'routes explain ADDRESS',
  does: 'which server gets the mail for an address, and which row of the mailer table says so',
  async run({ settings, words, print }) {
    const mailbox = parseMailbox(words[0] ?? '');
    if (!mailbox.ok) throw new UsageError('a mail address is needed');
    const way = explainRoute(settings, mailbox.address.text);
    const hops = await Promise.all(way.hops.map(hopText));
    print(way, [
      whyText(way),
      `to ${hops.join(way.takeTurns ? ' and, taking turns, ' : ', else ')}`,
      `TLS ${way.tls}${way.user === null ? '' : `, signed in as ${way.user}`}`,
      `at most ${way.connectionsMax} connections${way.mailsPerMinute === null ? '' : `, ${way.mailsPerMinute} mails a minute`}`,
      `tried again after ${way.retryAfterMs.map(spanText).join(', ')}; given up after ${spanText(way.lifetimeMs)}`,
    ]);
    return true;
  },
};

function whyText({ row, pattern, passedOver }: RouteExplained): string {
  if (row === null) return `no row of send.routes fits ${pattern}, so DNS decides`;
  const more = passedOver.length > 1 ? 'rows %s fit' : 'row %s fits';
  const others =
    passedOver.length > 0
      ? ` (${more.replace('%s', () => passedOver.join(', '))}, too; the first one counts)`
      : '';
  return `row ${row} of send.routes fits: ${pattern}${others}`;
}

async function hopText({ host, mx, port }: RouteExplained['hops'][number]): Promise<string> {
  if (mx === null) return `${host}:${port}`;
  const found = await new Resolver({ timeout: DNS_MS, tries: 1 }).resolveMx(mx).then(
    (records) => records.sort((a, b) => a.priority - b.priority).map(({ exchange }) => exchange),
    (error: NodeJS.ErrnoException) => error.code ?? 'no answer',
  );
  const servers = typeof found === 'string' ? `DNS says ${found}` : found.join(', ');
  return `the mail servers of ${mx} (${servers}), port ${port}`;
}

const SPANS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
] as const;

function spanText(ms: number): string {
  const [unit, name] = SPANS.find(([size]) => ms >= size) ?? [1, 'ms'];
  return `${Math.round((ms / unit) * 10) / 10} ${name}`;
}
