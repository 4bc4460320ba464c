/** Explains how this gateway's mailer table routes an address. Pure. */
import type { Settings } from '#node/platform/config/settings.ts';
import { createRouter, domainOf, type HopTarget, retryPolicyFor, rowFinder } from './mailer-table.ts';

export interface RouteExplanation {
  readonly address: string;
  /** The matching row of `send.routes`, counted from 1; null if none matches and DNS decides. */
  readonly row: number | null;
  /** That row's `domain`. */
  readonly pattern: string;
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
  readonly connectionsMax: number;
  readonly mailsPerMinute: number | null;
  readonly retryAfterMs: readonly number[];
  readonly lifetimeMs: number;
}

export function explainRoute({ send }: Pick<Settings, 'send'>, address: string): RouteExplanation {
  const matches = send.routes.flatMap((row, n) => (rowFinder([row])(address) === null ? [] : [n + 1]));
  const [first = null, ...passedOver] = matches;
  const spec = createRouter(send.routes)(address, false);
  const hop = (target: HopTarget, port: number): RouteExplanation['hops'][number] =>
    target.kind === 'host' ? { host: target.host, mx: null, port } : { host: null, mx: target.domain, port };
  const { retryAfterMs, lifetimeMs } = retryPolicyFor(send)(address);
  return {
    address,
    row: first,
    pattern: first === null ? domainOf(address) : (send.routes[first - 1]?.domain ?? ''),
    passedOver,
    hops: [hop(spec.target, spec.port), ...(spec.others ?? []).map((item) => hop(item.target, item.port))],
    takeTurns: spec.spread ?? false,
    tls: spec.tls,
    user: spec.user,
    connectionsMax: spec.limits?.connectionsMax ?? send.perDestinationMax,
    mailsPerMinute: spec.limits?.mailsPerMinute ?? null,
    retryAfterMs,
    lifetimeMs,
  };
}
