/** A gateway's report to the others on the service address, and the state that is derived from it. */

import { z } from 'zod';
import { HEALTH_LEVELS } from '#node/host/address/address-port.ts';
import { placeAddresses } from '#node/host/address/placement.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { filterAssignedAddresses } from '#node/platform/service-address/local-addresses.ts';
import { addressesServedBy, type ServiceListener } from '#node/platform/service-address/service-listeners.ts';
import type { GatewayAddressState } from './address-types.ts';

const PROBLEMS = [
  'no-interface',
  'own-address',
  'keepalived-missing',
  'keepalived-failed',
  'helper-down',
] as const;

export const addressReportSchema = z.object({
  service: z.object({
    addresses: z.array(z.string()),
    interface: z.string().optional(),
    priority: z.number(),
  }),
  local: z.array(z.object({ device: z.string(), cidr: z.string() })),
  listeners: z.array(z.object({ setting: z.string(), address: z.string(), port: z.number() })),
  /** Whether it has a helper that runs keepalived. */
  isManaged: z.boolean(),
  hasKeepalived: z.boolean(),
  /** Its health level in the VRRP election. */
  standing: z.enum(HEALTH_LEVELS).nullable(),
  problem: z.object({ code: z.enum(PROBLEMS), detail: z.string() }).nullable(),
});

export type AddressReport = z.infer<typeof addressReportSchema>;

export interface ReportRow {
  readonly name: string;
  /** Whether this row describes the local gateway. */
  readonly isThis: boolean;
  readonly report: AddressReport | null;
}

export function toAddressState({
  service,
  local,
  listeners,
  isManaged,
  standing,
  problem,
}: AddressReport): GatewayAddressState {
  const { addresses, priority } = service;
  const placement = addresses.length > 0 ? placeAddresses(service, local) : null;
  const unplaced = placement && 'unplaced' in placement ? placement.unplaced : null;
  const served = listeners.map((listener) => addressesServedBy(listener, listeners, addresses, local));
  const smtpAddresses = served.filter((_, index) => listeners[index]?.setting.startsWith('receive.')).flat();
  const isPlaced = placement !== null && 'addresses' in placement;
  return {
    addresses,
    held: filterAssignedAddresses(addresses, local),
    interface: isPlaced ? placement.addresses[0].device : null,
    namedInterface: service.interface ?? null,
    priority,
    isManaged,
    standing,
    problem: unplaced === null ? problem : { code: 'no-interface', detail: unplaced },
    unreachable: isPlaced ? listeners.filter((_, index) => served[index]?.length === 0) : [],
    withoutSmtp: isPlaced ? addresses.filter((address) => !smtpAddresses.includes(address)) : [],
  };
}

export const describeListener = ({ setting, address, port }: ServiceListener): string =>
  `${setting} ${bracketHost(address)}:${port}`;
