/** Why mail for an address takes the way it takes, by the mailer table of this gateway. Pure. */
import type { Settings } from '#node/platform/config/settings.ts';
import { createRouter, domainOf, type HopTarget, retryPolicyFor, rowFinder } from './mailer-table.ts';

export interface RouteExplanation {
  readonly address: string;
  /** Which row of `send.routes` fits, counted from 1; null: none, so DNS decides. */
  readonly row: number | null;
  /** What stands in it as `domain`. */
  readonly pattern: string;
  /** Rows behind it that fit, too, and do not count. */
  readonly passedOver: readonly number[];
  /** In the order they are tried; `mx` names the domain whose mail servers are looked up. */
  readonly hops: readonly {
    readonly host: string | null;
    readonly mx: string | null;
    readonly port: number;
  }[];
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
  const hop = (way: HopTarget, port: number): RouteExplanation['hops'][number] =>
    way.kind === 'host' ? { host: way.host, mx: null, port } : { host: null, mx: way.domain, port };
  const { retryAfterMs, lifetimeMs } = retryPolicyFor(send)(address);
  return {
    address,
    row: first,
    pattern: first === null ? domainOf(address) : (send.routes[first - 1]?.domain ?? ''),
    passedOver,
    hops: [hop(spec.way, spec.port), ...(spec.others ?? []).map((item) => hop(item.way, item.port))],
    takeTurns: spec.spread ?? false,
    tls: spec.tls,
    user: spec.user,
    connectionsMax: spec.limits?.connectionsMax ?? send.perDestinationMax,
    mailsPerMinute: spec.limits?.mailsPerMinute ?? null,
    retryAfterMs,
    lifetimeMs,
  };
}
