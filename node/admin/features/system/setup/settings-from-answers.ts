/** What the answers of the first run change in `sealgate.yaml`. Listeners and routes that they say nothing of stay. */
import type { Answers } from '#domain/admin/setup/first-run.ts';
import { valuesOf } from '#node/admin/features/system/settings/settings-entries.ts';
import type { EntryChange } from '#node/platform/config/changed-yaml.ts';
import { routeDomain } from '#node/platform/config/written-settings.ts';
import { listListener } from './check-answers.ts';
import type { Server } from './probe-server.ts';

type Row = Readonly<Record<string, unknown>>;

export const authorityName = (organization: string): string => `${organization} Mail CA`;

function listeners(rows: readonly Row[], { mailServer, listen }: Answers): Row[] {
  const peers = mailServer && 'peers' in mailServer ? mailServer.peers : null;
  const wanted = {
    // Nobody else may count as inside: without a mail server to name, it stays where it is.
    inside: { ...(listen && { port: listen.insidePort }), ...(peers && { peers }) },
    outside: listen ? { address: listen.address, port: listen.outsidePort } : {},
  };
  if (listen && peers) Object.assign(wanted.inside, { address: listen.address });
  const all = [...rows];
  for (const zone of ['inside', 'outside'] as const) {
    const first = all.findIndex((row) => row.zone === zone);
    if (first >= 0) all[first] = { ...all[first], ...wanted[zone] };
    else if (listen) all.push({ name: zone, zone, ...wanted[zone] });
  }
  return all;
}

function routes(rows: readonly Row[], { mailServer, nextHop }: Answers, domains: readonly string[]): Row[] {
  const isFor = (domain: string) => (row: Row) => routeDomain(String(row.domain)) === domain;
  // A route to the same server keeps what else it says, as its password.
  const to = (domain: string, { host, port, tls }: Server): Row => {
    const same = rows.find((row) => isFor(domain)(row) && row.host === host);
    return { ...same, domain, host, port, tls };
  };
  const own = mailServer && 'host' in mailServer ? domains.map((domain) => to(domain, mailServer)) : [];
  const replaced = [...own.map(({ domain }) => String(domain)), ...(nextHop ? ['*'] : [])];
  const others = rows.filter((row) => !replaced.some((domain) => isFor(domain)(row)));
  // The first row that fits counts: a route for one address stays in front of that for its domain.
  const isAddress = (row: Row): boolean => routeDomain(String(row.domain))?.includes('@') === true;
  return [
    ...(own.length > 0
      ? [...others.filter(isAddress), ...own, ...others.filter((r) => !isAddress(r))]
      : others),
    ...(nextHop?.kind === 'relay' ? [to('*', nextHop)] : []),
  ];
}

interface Situation {
  /** Of the file. */
  readonly text: string;
  /** Those that the gateway will have. */
  readonly domains: readonly string[];
  /** A try-out opens no port to others: the mail that came would be lost. */
  readonly staysTryOut: boolean;
  readonly namesAuthority: boolean;
}

export function settingsFromAnswers(answers: Answers, situation: Situation): EntryChange[] {
  const { hostname, authority } = answers;
  const of = valuesOf(situation.text);
  const wanted: Record<string, unknown> = hostname ? { hostname } : {};
  if (authority?.kind === 'own' && situation.namesAuthority) {
    wanted['ca.commonName'] = authorityName(authority.organization);
    for (const key of ['organization', 'country', 'crlUrl'] as const) wanted[`ca.${key}`] = authority[key];
  }
  if (!situation.staysTryOut) {
    const list = listListener(answers, hostname ?? String(of('hostname').value));
    if (list && situation.namesAuthority && !of('web.crl').isWritten) wanted['web.crl'] = list;
    wanted['receive.listeners'] = listeners(of('receive.listeners').value as Row[], answers);
    wanted['send.routes'] = routes(of('send.routes').value as Row[], answers, situation.domains);
    wanted.tryOut = false;
  }
  return Object.entries(wanted)
    .filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(of(name).value))
    .map(([name, value]) => ({ path: name.split('.'), value }));
}
