/** Explains how this gateway's mailer table or a cloud mail server routes an address. Pure. */
import type { CloudSettings } from '#domain/mail/cloud/cloud-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import { createRouter, createRowFinder, getDomain, type HopTarget, type RouteRow } from './mailer-table.ts';
import { createRetryPolicyLookup } from './retry-policy.ts';

export interface RouteExplanation {
  readonly address: string;
  /** The matching row of `send.routes`, counted from 1; null if none matches and DNS decides. */
  readonly row: number | null;
  /** That row's `domain`. */
  readonly pattern: string;
  /** That row's `name`, if the route was requested by name. */
  readonly name?: string;
  /** The cloud mail server that has the mailbox. Its route comes before `send.routes`, so `row` is null. */
  readonly cloud?: string;
  /** The cloud mail servers that deliver their own users' messages to this address, in place of this route. */
  readonly cloudRelays?: readonly string[];
  /** The names of the routes that a rule can choose instead. */
  readonly named?: readonly string[];
  /** Later rows that also match but are ignored. */
  readonly passedOver: readonly number[];
  /** In the order in which they are tried. `mx` is the domain whose MX records are looked up. */
  readonly hops: readonly {
    readonly host: string | null;
    readonly mx: string | null;
    readonly port: number;
  }[];
  /** The hops are used round-robin. */
  readonly takeTurns: boolean;
  readonly tls: string;
  readonly user: string | null;
  /** The provider of the access token, if the route authenticates with OAuth. */
  readonly oauth?: string;
  readonly connectionsMax: number;
  readonly mailsPerMinute: number | null;
  readonly retryAfterMs: readonly number[];
  readonly lifetimeMs: number;
}

interface CloudServer {
  readonly name: string;
  /** The gateway delivers mail back through it. */
  readonly returns: boolean;
  readonly settings: Pick<CloudSettings, 'domains' | 'host' | 'port' | 'wayOut'>;
}

/** `via` names an existing route that a rule chooses. */
export function explainRoute(
  { send }: Pick<Settings, 'send'>,
  address: string,
  via?: string,
  cloudServers: readonly CloudServer[] = [],
): RouteExplanation {
  const route = explainTableRoute(send, address, via);
  const servers = via === undefined ? cloudServers.filter(({ returns }) => returns) : [];
  const mailboxServer = servers.find(({ settings }) => settings.domains.includes(getDomain(address)));
  if (!mailboxServer) {
    const cloudRelays = servers
      .filter(({ settings }) => settings.wayOut === 'tenant')
      .map(({ name }) => name);
    return { ...route, ...(cloudRelays.length > 0 && { cloudRelays }) };
  }
  const { host, port } = mailboxServer.settings;
  const { named, retryAfterMs, lifetimeMs } = route;
  return {
    ...explainTableRoute({ ...send, routes: [] }, address),
    ...(named && { named }),
    cloud: mailboxServer.name,
    hops: [{ host, mx: null, port }],
    tls: 'verified',
    retryAfterMs,
    lifetimeMs,
  };
}

function explainTableRoute(send: Settings['send'], address: string, via?: string): RouteExplanation {
  const isMatch = (row: RouteRow): boolean =>
    via === undefined ? createRowFinder([row])(address) !== null : row.name === via;
  const matches = send.routes.flatMap((row, index) => (isMatch(row) ? [index + 1] : []));
  const named = send.routes.flatMap(({ name }) => (name === undefined || name === via ? [] : [name]));
  const [first = null, ...passedOver] = matches;
  const spec = createRouter(send.routes)(
    address,
    false,
    false,
    via === undefined ? undefined : ({ route: via } as QueueHeader),
  );
  const toHop = (target: HopTarget, port: number): RouteExplanation['hops'][number] =>
    target.kind === 'host' ? { host: target.host, mx: null, port } : { host: null, mx: target.domain, port };
  const { retryAfterMs, lifetimeMs } = createRetryPolicyLookup(send)(address, via);
  return {
    address,
    row: first,
    pattern: first === null ? getDomain(address) : (send.routes[first - 1]?.domain ?? ''),
    ...(via !== undefined && { name: via }),
    ...(named.length > 0 && { named }),
    passedOver,
    hops: [
      toHop(spec.target, spec.port),
      ...(spec.fallbackHops ?? []).map((hop) => toHop(hop.target, hop.port)),
    ],
    takeTurns: spec.spread ?? false,
    tls: spec.tls,
    user: spec.user,
    ...(spec.oauth && { oauth: spec.oauth.provider }),
    connectionsMax: spec.limits?.connectionsMax ?? send.perDestinationMax,
    mailsPerMinute: spec.limits?.mailsPerMinute ?? null,
    retryAfterMs,
    lifetimeMs,
  };
}
