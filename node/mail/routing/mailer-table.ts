/**
 * The mailer table, which selects the next hop for a recipient. Pure.
 *
 * The first matching row overrides DNS. If none matches, the domain's MX records are used. A row with a name matches no
 * address, and is used only for messages whose rule chose it.
 */

import { domainToASCII } from 'node:url';
import type { VerifiedTlsLevel } from '#domain/policy/facts.ts';
import type { SmtpTlsOptions, TlsLevel } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { parseNextHop } from '#node/platform/config/address-syntax.ts';
import type { RouteOAuth } from '#node/platform/config/send-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { withoutWildcard } from '#node/platform/config/wildcard-address.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import type { WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { compileTextPattern } from './text-pattern.ts';

export type WebmailTls = Pick<WebmailRoute, 'fingerprint' | 'identity'>;

export type RouteRow = Settings['send']['routes'][number];

/** `mx`: use the MX records of `domain`. `isNamed`: an operator configured that domain, so it is trusted like a named host. */
export type HopTarget =
  | { readonly kind: 'host'; readonly host: string }
  | { readonly kind: 'mx'; readonly domain: string; readonly isNamed?: boolean };

export interface Hop {
  readonly target: HopTarget;
  readonly port: number;
}

/** Load limits for a next hop. The global settings are the default. */
export interface HopLimits {
  readonly connectionsMax?: number | undefined;
  readonly mailsPerMinute?: number | undefined;
}

/** A next hop as the scheduler sees it. Messages with the same `key` share connections and limits. */
export interface DestinationSpec {
  readonly key: string;
  readonly target: HopTarget;
  readonly port: number;
  /** Fallback hosts, tried in order if `target` is unreachable or defers. With `spread`, all are used round-robin. */
  readonly fallbackHops?: readonly Hop[];
  readonly spread?: boolean;
  readonly tls: TlsLevel;
  readonly user: string | null;
  readonly passwordFile: string | null;
  /** The credentials are for the route's named servers, and are not offered to a recipient's MX hosts. */
  readonly skipsLoginAtMx?: true;
  /** Authenticate with an access token. `passwordFile` then has the application's secret. */
  readonly oauth?: RouteOAuth;
  /** Ignore the domain's MTA-STS and DANE policies. */
  readonly ignoresTlsPolicy?: true;
  /** The server must be authenticated and offer REQUIRETLS, or the message bounces (RFC 8689 §4.2.1). */
  readonly requiresTls?: true;
  /** The route is approved for the rules' `tls` method. */
  readonly isApproved?: true;
  /** Only a server that is authenticated at this level may be used. */
  readonly requiredTlsLevel?: VerifiedTlsLevel;
  /** No server is tried, because the route cannot meet `requiredTlsLevel`. */
  readonly isUnverifiable?: true;
  readonly limits?: HopLimits;
  /** Destinations with this key share `limits`, because they differ only in the recipient's MX hosts as a fallback. */
  readonly sharedLimitsKey?: string;
  /** The gateway's credentials for a cloud mail server (node/mail/send/cloud-routes.ts). */
  readonly tenant?: {
    /** The name of the cloud mail server. */
    readonly name: string;
    readonly password: string;
    readonly tlsOptions: SmtpTlsOptions;
    /** The header field to prepend to the message. */
    readonly prefixHeader: (header: QueueHeader) => Buffer;
  };
  /** One of this gateway's own listeners. */
  readonly isOwnListener?: true;
  /** A webmail server, which uses HTTPS instead of SMTP (node/mail/send/webmail/). */
  readonly webmail?: WebmailTls;
  /** If set, no connection is attempted and messages are deferred with this reason. */
  readonly deferralReason?: string;
}

export const ignoringTlsPolicy = (spec: DestinationSpec): DestinationSpec => ({
  ...spec,
  key: `${spec.key}/any`,
  ignoresTlsPolicy: true,
});

const requiringTls = (spec: DestinationSpec): DestinationSpec => ({
  ...spec,
  key: `${spec.key}/requiretls`,
  requiresTls: true,
});

/** Whether the destination is the domain's own mail servers, and nothing else. */
export const isDirect = ({ target, fallbackHops }: DestinationSpec, domain: string): boolean =>
  target.kind === 'mx' && target.domain === domain && fallbackHops === undefined;

/** The result gets its own connections. The routes may have changed since the message was bound to the level. */
export function bindToTlsLevel(
  spec: DestinationSpec,
  level: VerifiedTlsLevel,
  address: string,
): DestinationSpec {
  // An unknown route makes the message wait, as it does any other.
  const canMeetLevel =
    spec.deferralReason !== undefined ||
    (level === 'listed' ? spec.isApproved : isDirect(spec, getDomain(address)));
  return canMeetLevel
    ? {
        ...spec,
        key: `${spec.key}/${level}`,
        requiredTlsLevel: level,
        tls: level === 'listed' ? 'verified' : spec.tls,
      }
    : { ...spec, key: `${spec.key}/unverifiable`, requiredTlsLevel: level, isUnverifiable: true };
}

const SMTP_PORT = 25;

/** Domains that need no conversion. A numeric last label would be parsed as an IPv4 address. */
const PLAIN_DOMAIN = /^[a-z0-9.-]+\.[a-z]+$/;

/** The domain of an address, in lower-case ASCII form. */
export function getDomain(address: string): string {
  const domain = address.slice(address.lastIndexOf('@') + 1).toLowerCase();
  if (domain.startsWith('[')) return domain; // RFC 5321 §4.1.3: address literal
  if (PLAIN_DOMAIN.test(domain)) return domain;
  return domainToASCII(domain) || domain;
}

/** Compiles a row's `domain` into a matcher for an address and its normalised domain. */
export function compilePattern(pattern: string): (address: string, domain: string) => boolean {
  const lowerPattern = pattern.toLowerCase();
  if (lowerPattern === '*') return () => true;
  if (lowerPattern.includes('@')) {
    const key = `${lowerPattern.slice(0, lowerPattern.lastIndexOf('@'))}@${getDomain(lowerPattern)}`;
    return (address, domain) =>
      `${address.slice(0, address.lastIndexOf('@')).toLowerCase()}@${domain}` === key;
  }
  if (lowerPattern.startsWith('.')) return (_address, domain) => domain.endsWith(lowerPattern);
  if (!lowerPattern.includes('*')) return (_address, domain) => domain === lowerPattern;
  const matchesText = compileTextPattern(lowerPattern);
  return (_address, domain) => matchesText(domain);
}

/** The returned function finds the row for an address, or null if none matches. */
export function createRowFinder(rows: readonly RouteRow[]): (address: string) => RouteRow | null {
  const table = rows
    .filter(({ name }) => name === undefined)
    .map((row) => ({ row, matches: compilePattern(row.domain) }));
  return (address) => {
    const domain = getDomain(address);
    return table.find(({ matches }) => matches(address, domain))?.row ?? null;
  };
}

export const findNamedRoute = (rows: readonly RouteRow[], name: string): RouteRow | null =>
  rows.find((row) => row.name === name) ?? null;

/** Returns the destination for an address. `requireTls` forces verified TLS, whatever the table says (RFC 8689 §4.2.1). */
export type Router = (
  address: string,
  requireTls: boolean,
  reentersGateway?: boolean,
  header?: QueueHeader,
) => DestinationSpec;

/** This gateway's external listener as a destination; null if there is none. */
export function findOwnListener({ listeners }: Settings['receive']): DestinationSpec | null {
  // Exclude listeners that trust an upstream gateway's status.
  const candidates = listeners.filter(({ zone, afterGateway }) => zone === 'outside' && !afterGateway);
  const listener = candidates.find(({ peers }) => peers.length === 0) ?? candidates[0];
  if (!listener) return null;
  const host = withoutWildcard(listener.address);
  const { port } = listener;
  const key = `own/${host}:${port}`;
  const target = { kind: 'host', host } as const;
  // The traffic stays on this machine, so TLS need not be enforced.
  return { key, target, port, isOwnListener: true, tls: 'opportunistic', user: null, passwordFile: null };
}

/** `listener` is where mail for another organisation in this cluster re-enters the gateway. */
export function createRouter(rows: readonly RouteRow[], listener: DestinationSpec | null = null): Router {
  const findRow = createRowFinder(rows);
  return (address, requireTls, reentersGateway = false, header) => {
    // The rules may have waived encryption because the message stays here, so no other route will do.
    if (reentersGateway) return listener ?? NO_OWN_LISTENER;
    const domain = getDomain(address);
    const name = header?.route;
    const row = name === undefined ? findRow(address) : findNamedRoute(rows, name);
    if (row === null && name !== undefined) return unknownRoute(name);
    const mustVerify = requireTls || (header?.verifiesApprovedRoute && row?.tlsMethod);
    const tls = mustVerify ? 'verified' : (row?.tls ?? 'opportunistic');
    const spec = row === null ? mxDestination(domain, tls) : toDestinationSpec(row, domain, tls);
    return requireTls ? requiringTls(spec) : spec;
  };
}

const NO_OWN_LISTENER: DestinationSpec = {
  key: 'own/none',
  target: { kind: 'host', host: 'localhost' },
  port: 0,
  deferralReason: 'mail between organisations needs an outside listener without afterGateway on this gateway',
  tls: 'verified',
  user: null,
  passwordFile: null,
};

const unknownRoute = (name: string): DestinationSpec => ({
  key: `route/${name}`,
  target: { kind: 'host', host: name },
  port: 0,
  deferralReason: `this gateway has no route named ${name}`,
  tls: 'verified',
  user: null,
  passwordFile: null,
});

function mxDestination(domain: string, tls: TlsLevel): DestinationSpec {
  const target = { kind: 'mx', domain } as const;
  return { key: `mx/${domain}/${tls}`, target, port: SMTP_PORT, tls, user: null, passwordFile: null };
}

/** `domain` is the recipient's. */
export function toDestinationSpec(row: RouteRow, domain: string, tls: TlsLevel): DestinationSpec {
  const { host, port, otherHosts = [], spread = false, connectionsMax, mailsPerMinute } = row;
  const target = toHopTarget(host, domain);
  const fallbackHops = otherHosts.flatMap((text) => {
    const parsed = parseNextHop(text);
    return parsed === null ? [] : [{ target: toHopTarget(parsed.host, domain), port: parsed.port ?? port }];
  });
  const hasLimits = connectionsMax !== undefined || mailsPerMinute !== undefined;
  const targets = [target, ...fallbackHops.map((hop) => hop.target)];
  const isMixed = targets.some(isRecipientMx) && !targets.every(isRecipientMx);
  // Only a route to the MX hosts of one partner can mean its password for them.
  const isPartnerRoute = isRecipientMx(target) && (hasOneDomain(row) || (!isMixed && isWithinDomain(row)));
  const user = targets.every(isRecipientMx) && !isPartnerRoute ? undefined : row.user;
  // Rows with different options do not share connections to the same server.
  const options = [
    ...(user === undefined ? [] : [user]),
    ...(row.oauth ? [Object.values(row.oauth).join(' ')] : []),
    ...(fallbackHops.length > 0 ? [[...fallbackHops.map(hopKey), spread ? 'spread' : ''].join(' ')] : []),
    ...(hasLimits ? [`${connectionsMax ?? ''}x${mailsPerMinute ?? ''}`] : []),
  ];
  return {
    key: [`${hopKey({ target, port })}/${tls}`, ...options].join('/'),
    target,
    port,
    ...(fallbackHops.length > 0 ? { fallbackHops, spread } : {}),
    tls,
    isApproved: row.tlsMethod ? true : undefined,
    user: user ?? null,
    passwordFile: row.passwordFile ?? null,
    ...(isMixed && !isPartnerRoute && { skipsLoginAtMx: true }),
    ...(row.oauth && { oauth: row.oauth }),
    ...(hasLimits ? { limits: { connectionsMax, mailsPerMinute } } : {}),
    ...(hasLimits &&
      isMixed &&
      !isRecipientMx(target) && {
        sharedLimitsKey: `${hopKey({ target, port })}/${connectionsMax}x${mailsPerMinute}`,
      }),
  };
}

export const isRecipientMx = (target: HopTarget): boolean => target.kind === 'mx' && !target.isNamed;

/** Whether all recipients of the route are in the same domain. */
export function hasOneDomain({ name, domain: pattern }: RouteRow): boolean {
  const domain = pattern.slice(pattern.lastIndexOf('@') + 1);
  return name === undefined && !domain.includes('*') && !domain.startsWith('.');
}

/** Whether the route's pattern ends in a fixed domain, as `.example.org` and `mail-*.example.org` do. */
const isWithinDomain = ({ name, domain: pattern }: RouteRow): boolean =>
  name === undefined && /\.[^.*@]+\.[^.*@]+$/.test(pattern);

/** For `mx:*`, the key contains the recipient's domain, because messages with the same key all go to the same servers. */
export function hopKey({ target, port }: Hop): string {
  if (target.kind === 'host') return `${target.host}:${port}`;
  return `${target.isNamed ? 'mx:' : 'mx/'}${target.domain}${port === SMTP_PORT ? '' : `:${port}`}`;
}

/** `mx:*` uses the recipient's own domain, as if there were no row. */
function toHopTarget(host: string, domain: string): HopTarget {
  if (!host.startsWith('mx:')) return { kind: 'host', host };
  const named = host.slice('mx:'.length);
  return named === '*' ? { kind: 'mx', domain } : { kind: 'mx', domain: named, isNamed: true };
}
