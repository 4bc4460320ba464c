/** `sealgate tls …`: what protects mail on its way to a domain, and how connections to other domains went. */
import type {
  HostWay,
  ReportedWay,
  WayCheck,
  WaySafety,
  WayStatistics,
} from '#node/admin/features/mail/tls-out/tls-out-types.ts';
import { type Command, counted, printable, table, typedNumber, UsageError } from './command.ts';

const SAFETY: Readonly<Record<WaySafety, string>> = {
  proven: 'encrypted, and only to the right server',
  named: 'encrypted, with a valid certificate; DNS names the server without a signature',
  encrypted: 'encrypted; the server is not checked',
  offered: 'encrypted if the server offers it, else in clear text',
  clear: 'in clear text',
  closed: 'not now: it waits',
};
const BY = { dane: 'DANE', 'mta-sts': 'MTA-STS', '': '-' } as const;
const DAYS = 7;

export const tlsCheck: Command = {
  usage: 'tls check DOMAIN',
  does: 'what protects mail on its way to this domain; sends no mail',
  async run({ admin, words, print }) {
    const [domain] = words;
    if (!domain) throw new UsageError('a domain is needed');
    const way = await admin.query<WayCheck>('tlsOut.check', { domain });
    print(way, wayLines(way).map(printable));
    return way.problem === '';
  },
};

function wayLines(way: WayCheck): string[] {
  const first = `Mail to ${way.domain} leaves ${SAFETY[way.safety]}.`;
  if (way.route) {
    const { host, port, level } = way.route;
    return [first, `The mailer table sends it to ${host}:${port}, tls: ${level}.`];
  }
  const signed =
    way.isSigned === null
      ? 'off: no resolver that validates is set (send.resolver)'
      : way.isSigned
        ? 'DNSSEC protects the names of the mail servers'
        : 'not possible: the resolver finds no DNSSEC signatures';
  const policy = way.mtaSts;
  return [
    first,
    ...(way.problem === '' ? [] : [`!  ${way.problem}`]),
    '',
    ...table(['mail server', 'mail leaves', 'by'], way.hosts.map(hostCells)),
    '',
    `DANE     ${signed}`,
    `MTA-STS  ${policy ? `${policy.mode}, for ${policy.mx.join(' ')}, ${policy.days} days` : 'no policy'}`,
    `Reports  ${way.reports.join(' ') || 'not wanted'}`,
  ];
}

const hostCells = ({ host, safety, by, problem }: HostWay): string[] => [
  host,
  problem === '' ? SAFETY[safety] : `not now: ${problem}`,
  BY[by],
];

function daysIn(options: Readonly<Record<string, string | boolean | undefined>>, most: number): number {
  const days = typedNumber(options.days ?? DAYS);
  if (!Number.isInteger(days) || days < 1 || days > most) throw new UsageError(`--days is 1 to ${most}`);
  return days;
}

const whyOf = (faults: WayStatistics['domains'][number]['faults']): string =>
  faults.map(({ type, host }) => `${type}${host && ` (${host})`}`).join(', ') || '-';

export const tlsReports: Command = {
  usage: 'tls reports [--days NUMBER]',
  does: 'what others report on TLS with your mail servers, from reports that came through this gateway',
  options: ['days'],
  async run({ admin, options, print }) {
    const ways = await admin.query<readonly ReportedWay[]>('tlsOut.reported', { days: daysIn(options, 366) });
    const rows = ways.map((one) => [
      one.domain,
      String(one.succeeded),
      String(one.failed),
      whyOf(one.faults),
      `${one.by.join(', ')}${one.isUnproven ? ' (not checked)' : ''}`,
    ]);
    const none = 'No reports have come. To get some, publish a record _smtp._tls of your domain.';
    print(ways, rows.length === 0 ? [none] : table(['domain', 'good', 'failed', 'why', 'reported by'], rows));
    return ways.every(({ failed }) => failed === 0);
  },
};

export const tlsResults: Command = {
  usage: 'tls results [--days NUMBER]',
  does: 'how TLS with the mail servers of other domains went, on this gateway',
  options: ['days'],
  async run({ admin, options, print }) {
    const found = await admin.query<WayStatistics>('tlsOut.statistics', { days: daysIn(options, 30) });
    const rows = found.domains.map((one) => [
      one.domain,
      String(one.succeeded),
      String(one.failed),
      whyOf(one.faults),
    ]);
    print(found, [
      `${counted(found.succeeded, 'connection was', 'connections were')} as it should be, ${found.failed} not.`,
      ...(rows.length === 0 ? [] : table(['domain', 'good', 'failed', 'why'], rows)),
      ...(found.isCut ? [`the ${rows.length} domains with most failures and connections`] : []),
    ]);
    return found.failed === 0;
  },
};
