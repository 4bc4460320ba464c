/** For whom and how often an external CA issues: the settings, and how many orders they lead to. */

import {
  type ExternalIssuer,
  isSameIssuer,
  type OrderPolicy,
} from '#domain/pki/certificates/external-issuers.ts';
import type { ReissueScope } from '#domain/pki/certificates/reissue.ts';
import {
  issuerOfUser,
  lookUp,
  needsOrder,
  type OrderDeps,
  wantsCertificate,
} from '#node/pki/ca/external-orders.ts';
import { issuedAt } from '#node/pki/ca/key-status.ts';
import { peopleToReissue } from '#projections/reissue-work.ts';

/** What is absent stays as it is or, for a new connection, gets the protocol's default. */
export interface PolicyChange {
  /** Null for no limit. */
  readonly ordersPerMonth?: number | null | undefined;
  readonly whilePending?: 'wait' | 'internal-ca' | undefined;
  readonly orderFor?: 'senders' | 'known-senders' | 'known-users' | undefined;
  readonly autoRevoke?: boolean | undefined;
}

type Connection = Pick<ExternalIssuer, 'domain' | 'group' | 'protocol' | 'url'>;

/** EST and ACME have none, because gateways of an earlier release could then not read the connection. */
const DEFAULTS: Readonly<Record<ExternalIssuer['protocol'], OrderPolicy>> = {
  est: {},
  acme: {},
  scep: { autoRevoke: true },
  swisssign: { autoRevoke: true, ordersPerMonth: 100 },
  digicert: { autoRevoke: true, ordersPerMonth: 100 },
};

/** Leaves out what needs no field, for the same reason. */
export function policyFrom(
  { externalIssuing }: OrderDeps['models'],
  change: PolicyChange & Connection,
): { [Field in keyof PolicyChange & string]: OrderPolicy[Field] } {
  const known = externalIssuing.issuers.find((item) => isSameIssuer(item, change));
  const before = known?.protocol === change.protocol ? known : { ...DEFAULTS[change.protocol], ...known };
  const { ordersPerMonth = before.ordersPerMonth, whilePending = before.whilePending } = change;
  const { orderFor = before.orderFor, autoRevoke = before.autoRevoke } = change;
  return {
    ordersPerMonth: ordersPerMonth ?? undefined,
    whilePending: whilePending === 'wait' ? whilePending : undefined,
    orderFor: orderFor === 'senders' ? undefined : orderFor,
    autoRevoke: autoRevoke || undefined,
  };
}

export interface OrderForecast {
  /** Includes users about whom the directory has not responded yet. */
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
  at: number,
): Promise<OrderForecast> {
  const { models } = deps;
  const connected = models.externalIssuing.issuers;
  const draft = connection && {
    ...connection,
    user: null,
    trust: null,
    ...policyFrom(models, connection),
  };
  const issuers = draft ? [...connected.filter((item) => !isSameIssuer(item, draft)), draft] : connected;
  const people = reissue
    ? [...peopleToReissue(models, reissue, Infinity, issuedAt)]
    : [...models.people.people()].filter((person) => needsOrder(models, person, at, issuers));
  await lookUp(
    deps,
    people.map(({ address }) => address),
    issuers,
  );
  const choices = people.flatMap((person) => {
    const issuer = issuerOfUser(deps, person, issuers);
    if (issuer === 'unknown') return [draft];
    return issuer && wantsCertificate(issuer, person) && (!draft || issuer === draft) ? [issuer] : [];
  });
  let overLimit = 0;
  for (const [issuer, { length }] of Map.groupBy(choices, (item) => item)) {
    if (issuer?.ordersPerMonth === undefined) continue;
    const left = Math.max(0, issuer.ordersPerMonth - models.externalIssuing.countsOf(issuer, at).orders);
    overLimit += Math.max(0, length - left);
  }
  return { orders: choices.length, overLimit };
}
