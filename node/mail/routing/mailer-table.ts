/**
 * The mailer table: which next hop a recipient's mail goes to.
 *
 * The first row that fits overrides DNS; without one the domain's MX decides. Pure.
 */

import type { ConnectionOptions } from 'node:tls';
import { domainToASCII } from 'node:url';
import type { TlsLevel } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { parseNextHop } from '#node/platform/config/written-settings.ts';
import type { QueueHeader } from '#node/storage/queue/queue-header.ts';
import type { WebmailRoute } from '#node/storage/queue/webmail-state.ts';

export type WebmailTls = Pick<WebmailRoute, 'fingerprint' | 'identity'>;

export type RouteRow = Settings['send']['routes'][number];

/** `mx`: the hosts of `domain` are looked up. `isNamed`: an operator chose that domain, as he chooses a host. */
export type HopTarget =
  | { readonly kind: 'host'; readonly host: string }
  | { readonly kind: 'mx'; readonly domain: string; readonly isNamed?: boolean };

/** How hard the servers behind it may be worked; absent: as the settings for all say. */
export interface HopLimits {
  readonly connectionsMax?: number | undefined;
  readonly mailsPerMinute?: number | undefined;
}

/** One next hop as the scheduler sees it: mails with the same `key` share connections and limits. */
export interface DestinationSpec {
  readonly key: string;
  readonly way: HopTarget;
  readonly port: number;
  /** Tried when `way` does not answer or defers, in this order; with `spread` all take turns. */
  readonly others?: readonly { readonly way: HopTarget; readonly port: number }[];
  readonly spread?: boolean;
  readonly tls: TlsLevel;
  readonly user: string | null;
  readonly passwordFile: string | null;
  /** What the domain demands of TLS is not looked at. */
  readonly ignoresDemands?: true;
  /** RFC 8689 §4.2.1: its server must offer REQUIRETLS and prove itself, or the mail is returned. */
  readonly requiresTls?: true;
  readonly limits?: HopLimits;
  /** Of a mail server in a cloud: who the gateway is there (node/mail/send/cloud-routes.ts). */
  readonly tenant?: {
    readonly password: string;
    readonly tlsOptions: ConnectionOptions;
    /** Stands above the mail. */
    readonly front: (header: QueueHeader) => Buffer;
  };
  /** A listener of this gateway. */
  readonly isOwn?: true;
  /** A webmail server, which speaks another protocol (node/mail/send/webmail/). */
  readonly webmail?: WebmailTls;
  /** Why nothing is dialled: its mails wait until more is known. */
  readonly notKnown?: string;
}

export const ignoringTlsPolicy = (spec: DestinationSpec): DestinationSpec => ({
  ...spec,
  key: `${spec.key}/any`,
  ignoresDemands: true,
});

const requiringTls = (spec: DestinationSpec): DestinationSpec => ({
  ...spec,
  key: `${spec.key}/requiretls`,
  requiresTls: true,
});

const SMTP_PORT = 25;

/** What has no other form than the one that it is written in; a last label of digits would be read as an IPv4 address. */
const PLAIN_DOMAIN = /^[a-z0-9.-]+\.[a-z]+$/;

/** The domain of an address in its ASCII form, lower case; the address itself is left as it is. */
export function domainOf(address: string): string {
  const domain = address.slice(address.lastIndexOf('@') + 1).toLowerCase();
  if (domain.startsWith('[')) return domain; // RFC 5321 §4.1.3: address literal
  if (PLAIN_DOMAIN.test(domain)) return domain;
  return domainToASCII(domain) || domain;
}

/** `domain` of a row, made ready: whether it fits an address whose domain is known. */
function compilePattern(pattern: string): (address: string, domain: string) => boolean {
  const wanted = pattern.toLowerCase();
  if (wanted === '*') return () => true;
  if (wanted.includes('@')) {
    const key = `${wanted.slice(0, wanted.lastIndexOf('@'))}@${domainOf(wanted)}`;
    return (address, domain) =>
      `${address.slice(0, address.lastIndexOf('@')).toLowerCase()}@${domain}` === key;
  }
  if (wanted.startsWith('.')) return (_address, domain) => domain.endsWith(wanted);
  if (!wanted.includes('*')) return (_address, domain) => domain === wanted;
  const text = textPattern(wanted);
  return (_address, domain) => text(domain);
}

/** Finds the row for an address; null: none fits, so DNS decides. */
export function rowFinder(rows: readonly RouteRow[]): (address: string) => RouteRow | null {
  const table = rows.map((row) => ({ row, fits: compilePattern(row.domain) }));
  return (address) => {
    const domain = domainOf(address);
    return table.find(({ fits: matches }) => matches(address, domain))?.row ?? null;
  };
}

/**
 * The destination of an address. RFC 8689 §4.2.1: with `requireTls` only an encrypted session with a verified
 * certificate will do, whatever the table says.
 */
export type RouteOf = (
  address: string,
  requireTls: boolean,
  comesBack?: boolean,
  header?: QueueHeader,
) => DestinationSpec;

/** Null: no listener takes mail from outside. */
export function ownListener({ listeners }: Settings['receive']): DestinationSpec | null {
  // Not one that believes what the gateway in front of it says.
  const candidates = listeners.filter(({ zone, afterGateway }) => zone === 'outside' && !afterGateway);
  const listener = candidates.find(({ peers }) => peers.length === 0) ?? candidates[0];
  if (!listener) return null;
  const host = { '0.0.0.0': '127.0.0.1', '::': '::1' }[listener.address] ?? listener.address;
  const way = { kind: 'host', host } as const;
  // It does not leave the machine, so that no network has to be kept from reading it.
  return {
    key: `own/${host}:${listener.port}`,
    way,
    port: listener.port,
    isOwn: true,
    tls: 'opportunistic',
    user: null,
    passwordFile: null,
  };
}

/** `listener`: where mail for another organisation of this cluster comes in again. */
export function createRouter(rows: readonly RouteRow[], listener: DestinationSpec | null = null): RouteOf {
  const rowOf = rowFinder(rows);
  return (address, requireTls, comesBack = false) => {
    if (comesBack && listener) return listener;
    const domain = domainOf(address);
    const row = rowOf(address);
    const tls = requireTls ? 'verified' : (row?.tls ?? 'opportunistic');
    const spec = row === null ? mxOf(domain, tls) : specOf(row, domain, tls);
    return requireTls ? requiringTls(spec) : spec;
  };
}

function mxOf(domain: string, tls: TlsLevel): DestinationSpec {
  const way = { kind: 'mx', domain } as const;
  return { key: `mx/${domain}/${tls}`, way, port: SMTP_PORT, tls, user: null, passwordFile: null };
}

function specOf(row: RouteRow, domain: string, tls: TlsLevel): DestinationSpec {
  const { host, port, otherHosts = [], spread = false, connectionsMax, mailsPerMinute } = row;
  const way = targetOf(host, domain);
  const others = otherHosts.flatMap((text) => {
    const read = parseNextHop(text);
    return read === null ? [] : [{ way: targetOf(read.host, domain), port: read.port ?? port }];
  });
  const hasLimits = connectionsMax !== undefined || mailsPerMinute !== undefined;
  const first =
    way.kind === 'mx' ? `mx/${way.domain}${port === SMTP_PORT ? '' : `:${port}`}` : `${way.host}:${port}`;
  // Rows that differ in what they ask of a server do not share connections to it.
  const more = [
    ...(row.user === undefined ? [] : [row.user]),
    ...(others.length > 0 ? [[...otherHosts, spread ? 'spread' : ''].join(' ')] : []),
    ...(hasLimits ? [`${connectionsMax ?? ''}x${mailsPerMinute ?? ''}`] : []),
  ];
  return {
    key: [`${first}/${tls}`, ...more].join('/'),
    way,
    port,
    ...(others.length > 0 ? { others, spread } : {}),
    tls,
    user: row.user ?? null,
    passwordFile: row.passwordFile ?? null,
    ...(hasLimits ? { limits: { connectionsMax, mailsPerMinute } } : {}),
  };
}

/** `mx:*` asks the recipient's own domain, as without any row. */
function targetOf(host: string, domain: string): HopTarget {
  if (!host.startsWith('mx:')) return { kind: 'host', host };
  const named = host.slice('mx:'.length);
  return named === '*' ? { kind: 'mx', domain } : { kind: 'mx', domain: named, isNamed: true };
}

/** `mail-*.example.org` as a test for a whole text, without case; `*` stands for any text. Linear, whatever strangers write. */
export function textPattern(pattern: string): (text: string) => boolean {
  const [first = '', ...parts] = pattern.toLowerCase().split(/\*+/);
  const last = parts.pop();
  return (given) => {
    const text = given.toLowerCase();
    if (last === undefined) return text === first;
    if (!text.startsWith(first) || !text.endsWith(last)) return false;
    let at = first.length;
    for (const part of parts) {
      const found = text.indexOf(part, at);
      if (found < 0) return false;
      at = found + part.length;
    }
    return at + last.length <= text.length;
  };
}

export interface RetryPolicy {
  readonly retryAfterMs: readonly number[];
  readonly lifetimeMs: number;
}

export type RetryPolicyOf = (address: string) => RetryPolicy;

/** How long a recipient's mail is tried, and how often: the row of the mailer table says it, or the settings for all. Pure. */
export function retryPolicyFor(send: Settings['send']): RetryPolicyOf {
  const hasOverrides = send.routes.some(
    (row) => row.retryAfterMs !== undefined || row.lifetimeMs !== undefined,
  );
  if (!hasOverrides) return () => send;
  const rowOf = rowFinder(send.routes);
  return (address) => {
    const row = rowOf(address);
    return {
      retryAfterMs: row?.retryAfterMs ?? send.retryAfterMs,
      lifetimeMs: row?.lifetimeMs ?? send.lifetimeMs,
    };
  };
}
