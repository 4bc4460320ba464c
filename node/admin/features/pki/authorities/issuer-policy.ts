/** The order policy of an external CA, and a forecast of the orders that it causes. */

import {
  type ExternalIssuer,
  isSameIssuer,
  type OrderPolicy,
} from '#domain/pki/certificates/external-issuers.ts';
import type { ReissueScope } from '#domain/pki/certificates/reissue.ts';
import {
  findIssuerForUser,
  isEligibleForOrder,
  needsOrder,
  type OrderDeps,
  prefetchDirectoryData,
} from '#node/pki/ca/external-orders.ts';
import { issuedAt } from '#node/pki/ca/key-status.ts';
import { usersToReissue } from '#projections/reissue-work.ts';

/** An omitted field keeps its value or, for a new connection, gets the protocol's default. */
export interface PolicyChange {
  /** Null for no limit. */
  readonly ordersPerMonth?: number | null | undefined;
  readonly whilePending?: 'wait' | 'internal-ca' | undefined;
  readonly orderFor?: 'senders' | 'known-senders' | 'known-users' | undefined;
  readonly autoRevoke?: boolean | undefined;
}

type Connection = Pick<ExternalIssuer, 'domain' | 'group' | 'protocol' | 'url'>;

/** EST and ACME have no defaults, because gateways of an earlier release could not read the extra fields. */
const DEFAULTS: Readonly<Record<ExternalIssuer['protocol'], OrderPolicy>> = {
  est: {},
  acme: {},
  scep: { autoRevoke: true },
  swisssign: { autoRevoke: true, ordersPerMonth: 100 },
  digicert: { autoRevoke: true, ordersPerMonth: 100 },
};

/** Omits fields that have their default value, so that gateways of an earlier release can read the result. */
export function resolveOrderPolicy(
  { externalIssuing }: OrderDeps['models'],
  change: PolicyChange & Connection,
): { [Field in keyof PolicyChange & string]: OrderPolicy[Field] } {
  const existing = externalIssuing.issuers.find((issuer) => isSameIssuer(issuer, change));
  const current =
    existing?.protocol === change.protocol ? existing : { ...DEFAULTS[change.protocol], ...existing };
  const { ordersPerMonth = current.ordersPerMonth, whilePending = current.whilePending } = change;
  const { orderFor = current.orderFor, autoRevoke = current.autoRevoke } = change;
  return {
    ordersPerMonth: ordersPerMonth ?? undefined,
    whilePending: whilePending === 'wait' ? whilePending : undefined,
    orderFor: orderFor === 'senders' ? undefined : orderFor,
    autoRevoke: autoRevoke || undefined,
  };
}

export interface OrderForecast {
  /** Includes users whose directory lookup is still pending. */
  readonly orders: number;
  /** How many of them would have to wait for a later month or a higher limit. */
  readonly overLimit: number;
}

export interface ForecastRequest {
  readonly reissue?: ReissueScope | undefined;
  readonly connection?: (Connection & PolicyChange) | undefined;
}

/** The orders that a bulk reissue would place, or that a connection would once it is saved. */
export async function forecastOrders(
  deps: OrderDeps,
  { reissue, connection }: ForecastRequest,
  atMs: number,
): Promise<OrderForecast> {
  const { models } = deps;
  const connected = models.externalIssuing.issuers;
  const draft = connection && {
    ...connection,
    user: null,
    trust: null,
    ...resolveOrderPolicy(models, connection),
  };
  const issuers = draft ? [...connected.filter((issuer) => !isSameIssuer(issuer, draft)), draft] : connected;
  const users = reissue
    ? [...usersToReissue(models, reissue, Infinity, issuedAt)]
    : [...models.users.listEnrolledUsers()].filter((user) => needsOrder(models, user, atMs, issuers));
  await prefetchDirectoryData(
    deps,
    users.map(({ address }) => address),
    issuers,
  );
  const chosenIssuers = users.flatMap((user) => {
    const issuer = findIssuerForUser(deps, user, issuers);
    if (issuer === 'unknown') return [draft];
    return issuer && isEligibleForOrder(issuer, user) && (!draft || issuer === draft) ? [issuer] : [];
  });
  let overLimit = 0;
  for (const [issuer, { length }] of Map.groupBy(chosenIssuers, (chosen) => chosen)) {
    if (issuer?.ordersPerMonth === undefined) continue;
    const remaining = Math.max(
      0,
      issuer.ordersPerMonth - models.externalIssuing.getOrderCounts(issuer, atMs).orders,
    );
    overLimit += Math.max(0, length - remaining);
  }
  return { orders: chosenIssuers.length, overLimit };
}
