/**
 * The schema of a network change. The privileged service writes only values that pass it. It allows nothing but names
 * and addresses, so no input can inject a line or setting into a system file.
 */
import { isIP } from 'node:net';
import { z } from 'zod';

const LIST_MAX = 32;
const DNS_SERVERS_MAX = 3; // The limit of resolv.conf(5).
const SEARCH_DOMAINS_MAX = 6;
const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?';

/** RFC 1123 §2.1 */
const nameSchema = z
  .string()
  .max(253)
  .regex(new RegExp(`^${LABEL}(?:\\.${LABEL})*$`, 'i'), 'a host name: letters, digits, hyphens and dots');
/** Rejects zone identifiers (`%eth0`), for which `isIP` accepts almost any text. */
const isAddress = (text: string): boolean => /^[0-9a-f.:]+$/i.test(text) && isIP(text) !== 0;
const addressSchema = z.string().refine(isAddress, 'an IP address');

function isRange(text: string): boolean {
  const [, host = '', bits] = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? [];
  return isAddress(host) && Number(bits) <= (isIP(host) === 4 ? 32 : 128);
}
/** Loopback, multicast and unspecified addresses. */
const NOT_ASSIGNABLE = /^(?:0\.|127\.|2(?:2[4-9]|[3-5]\d)\.|ff[0-9a-f]{2}:|[0:]+1?\/)|\/0$/i;
const assignableAddressSchema = z
  .string()
  .refine(
    (text) => isRange(text) && !NOT_ASSIGNABLE.test(text),
    'an address with its prefix, as 192.0.2.10/24',
  );

const routeSchema = z
  .strictObject({
    to: z
      .string()
      .refine((text) => text === 'default' || isRange(text), '"default", or a range as 10.0.0.0/8'),
    via: addressSchema,
  })
  .refine(
    ({ to, via }) => to === 'default' || to.includes(':') === via.includes(':'),
    'IPv4 and IPv6 in one route',
  );

const linkSchema = z
  .strictObject({
    /** Excludes systemd.network(5) wildcards, command-line options and paths. */
    name: z.string().regex(/^[a-z0-9][a-z0-9_.-]{0,14}$/i, 'the name of an interface'),
    /** Also requests an IPv4 address by DHCP. */
    dhcp: z.boolean(),
    addresses: z.array(assignableAddressSchema).max(LIST_MAX),
    routes: z.array(routeSchema).max(LIST_MAX),
  })
  .refine(({ dhcp, addresses }) => dhcp || addresses.length > 0, 'an interface needs DHCP or an address');

/** Omitted settings are left unchanged. */
export const networkChangeSchema = z
  .strictObject({
    hostname: nameSchema.max(64).optional(), // HOST_NAME_MAX
    interfaces: z.array(linkSchema).min(1).max(LIST_MAX).optional(),
    dns: z
      .strictObject({
        servers: z.array(addressSchema).min(1).max(DNS_SERVERS_MAX),
        search: z.array(nameSchema).max(SEARCH_DOMAINS_MAX),
      })
      .optional(),
    /** If empty, the system default or DHCP applies. */
    timeServers: z
      .array(z.union([addressSchema, nameSchema]))
      .max(LIST_MAX)
      .optional(),
  })
  .refine((change) => Object.values(change).some((part) => part !== undefined), 'nothing is changed');

export type NetworkChange = z.infer<typeof networkChangeSchema>;
export type LinkSettings = z.infer<typeof linkSchema>;

export const TRIAL_SECONDS_MAX = 1800; // The longest that a mistake can lock an operator out.
