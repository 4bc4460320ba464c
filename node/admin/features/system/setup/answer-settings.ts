/** Turns the answers of the initial setup into changes to `sealgate.yaml`. `tryOut` is demo mode. */

import type { Answers, FirstRun } from '#domain/admin/setup/first-run.ts';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { createValueLookup } from '#node/admin/features/system/settings/settings-entries.ts';
import { parseRouteDomain } from '#node/platform/config/address-syntax.ts';
import type { EntryChange } from '#node/platform/config/apply-yaml-changes.ts';
import { crlListener } from './check-answers.ts';
import type { WebmailListener } from './plan-webmail.ts';
import type { Server } from './probe-server.ts';
import type { RoutesVersion, RouteTarget } from './route-history.ts';

type Row = Readonly<Record<string, unknown>>;

export const formatCaName = (organization: string): string => `${organization} Mail CA`;

function buildListeners(rows: readonly Row[], { mailServer, inbound, listen }: Answers): Row[] {
  const peers = mailServer && 'peers' in mailServer ? mailServer.peers : null;
  const desired = {
    // Only the mail server may count as internal. Without one, the listener keeps its address.
    inside: {
      ...(listen && { port: listen.insidePort }),
      ...(peers && { peers }),
      ...(listen && peers && { address: listen.address }),
    },
    outside: {
      ...(listen && { address: listen.address, port: listen.outsidePort }),
      // Otherwise spammers could bypass the filter.
      ...(inbound && { peers: inbound.kind === 'filter' ? inbound.peers : [] }),
    },
  };
  const result = [...rows];
  for (const zone of ['inside', 'outside'] as const) {
    const index = result.findIndex((row) => row.zone === zone);
    if (index >= 0) result[index] = { ...result[index], ...desired[zone] };
    else if (listen) result.push({ name: zone, zone, ...desired[zone] });
  }
  return result;
}

const matchesDomain = (domain: string) => (row: Row) => parseRouteDomain(String(row.domain)) === domain;

/** A null server stands for no route. */
function isRoutedTo(routes: readonly RouteTarget[], domain: string, server: Server | null): boolean {
  const route = routes.find(matchesDomain(domain));
  return route?.host === server?.host && route?.port === server?.port && route?.tls === server?.tls;
}

/**
 * The domains whose routes differ from an answer that has been in effect; `*` is the smart host. An operator has edited
 * them since, and the old answer could send mail to the wrong server or lower its TLS level.
 */
export function findEditedRoutes(
  current: readonly RouteTarget[],
  { answers: { mailServer, nextHop }, routesAnsweredAt }: FirstRun,
  domains: readonly string[],
  history: readonly RoutesVersion[],
): string[] {
  function findEdited(candidates: readonly string[], server: Server | null, answeredAtMs: number): string[] {
    const versions = history.filter(({ atMs }) => atMs >= answeredAtMs);
    const wasApplied = (domain: string): boolean =>
      versions.some(({ routes }) => isRoutedTo(routes, domain, server));
    // Once the answer has been applied to other domains, a route that is added by hand is an edit too.
    const wasAddedLater = (domain: string): boolean =>
      versions.some(
        ({ routes }) =>
          isRoutedTo(routes, domain, null) && candidates.some((other) => isRoutedTo(routes, other, server)),
      );
    return candidates.filter(
      (domain) => !isRoutedTo(current, domain, server) && (wasApplied(domain) || wasAddedLater(domain)),
    );
  }
  const edited: string[] = [];
  // A domain without a route is new, but a missing smart host means that mail is meant to go by MX.
  const routedDomains = domains.filter((domain) => current.some(matchesDomain(domain)));
  if (mailServer && 'host' in mailServer)
    edited.push(...findEdited(routedDomains, mailServer, routesAnsweredAt.mailServer));
  if (nextHop)
    edited.push(...findEdited(['*'], nextHop.kind === 'relay' ? nextHop : null, routesAnsweredAt.nextHop));
  return edited;
}

function buildRoutes(
  rows: readonly Row[],
  { mailServer, nextHop: answeredNextHop }: Answers,
  domains: readonly string[],
  keptDomains: readonly string[],
): Row[] {
  const nextHop = keptDomains.includes('*') ? null : answeredNextHop;
  // A route to the same server keeps its other fields, such as its password.
  const routeTo = (domain: string, { host, port, tls }: Server): Row => {
    const existingRoute = rows.find((row) => matchesDomain(domain)(row) && row.host === host);
    return { ...existingRoute, domain, host, port, tls };
  };
  const domainRoutes =
    mailServer && 'host' in mailServer
      ? domains.filter((domain) => !keptDomains.includes(domain)).map((domain) => routeTo(domain, mailServer))
      : [];
  const replacedDomains = [...domainRoutes.map(({ domain }) => String(domain)), ...(nextHop ? ['*'] : [])];
  const keptRoutes = rows.filter((row) => !replacedDomains.some((domain) => matchesDomain(domain)(row)));
  const smartHostRoutes = nextHop?.kind === 'relay' ? [routeTo('*', nextHop)] : [];
  if (domainRoutes.length === 0) return [...keptRoutes, ...smartHostRoutes];
  // The first matching route wins, so routes for single addresses stay ahead of their domain's.
  const isAddressRoute = (row: Row): boolean => parseRouteDomain(String(row.domain))?.includes('@') === true;
  return [
    ...keptRoutes.filter(isAddressRoute),
    ...domainRoutes,
    ...keptRoutes.filter((row) => !isAddressRoute(row)),
    ...smartHostRoutes,
  ];
}

interface SetupContext {
  /** The text of the settings file. */
  readonly text: string;
  readonly shared?: readonly SharedValue[];
  /** The domains that the gateway will have. */
  readonly domains: readonly string[];
  /** The domains whose routes stay as they are. */
  readonly editedRoutes: readonly string[];
  /** Demo mode opens no port to other hosts, because their mail would be lost. */
  readonly staysInDemo: boolean;
  readonly renamesCa: boolean;
  /** Where the CRL is served if the answers leave the listeners as they are. */
  readonly keptListeners?: Answers['listen'];
  /** The local port for a URL without a port. */
  readonly httpPort: number;
  /** Null leaves the built-in webmail as it is. */
  readonly webmail: WebmailListener | null;
}

/** The changes to `sealgate.yaml`. Listeners and routes that the answers do not mention are kept. */
export function settingsFromAnswers(answers: Answers, context: SetupContext): EntryChange[] {
  const { hostname, timeZone, authority } = answers;
  const lookupEntry = createValueLookup(context.text, context.shared);
  const desired: Record<string, unknown> = {};
  // Once the answer has become the service name, each gateway has a host name of its own.
  if (hostname && hostname.toLowerCase() !== lookupEntry('service.name').value) desired.hostname = hostname;
  if (timeZone) desired.timeZone = timeZone;
  if (authority?.kind === 'own' && context.renamesCa) {
    desired['ca.commonName'] = formatCaName(authority.organization);
    for (const key of ['organization', 'country', 'crlUrl'] as const) desired[`ca.${key}`] = authority[key];
  }
  if (!context.staysInDemo) {
    const crlEndpoint = crlListener(
      { ...answers, listen: answers.listen ?? context.keptListeners },
      hostname ?? String(lookupEntry('hostname').value),
      context.httpPort,
    );
    if (crlEndpoint && context.renamesCa && !lookupEntry('web.crl').isWritten)
      desired['web.crl'] = crlEndpoint;
    desired['receive.listeners'] = buildListeners(lookupEntry('receive.listeners').value as Row[], answers);
    desired['send.routes'] = buildRoutes(
      lookupEntry('send.routes').value as Row[],
      answers,
      context.domains,
      context.editedRoutes,
    );
    if (context.webmail)
      desired.webmail = { ...(lookupEntry('webmail').value as Row | undefined), ...context.webmail };
    desired.tryOut = false;
  }
  return Object.entries(desired)
    .filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(lookupEntry(name).value))
    .map(([name, value]) => ({ path: name.split('.'), value }));
}
