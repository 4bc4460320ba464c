/**
 * `service`: the name and the virtual IP addresses at which clients reach whichever gateway is ready.
 *
 * A privileged helper writes these values into keepalived's configuration, so they allow nothing but names and addresses.
 */
import { isIP } from 'node:net';
import { z } from 'zod';
import { splitRangeList } from './address-syntax.ts';
import { editable } from './editable.ts';

const ADDRESSES_MAX = 16;
const DNS_NAME = /^(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z][a-z0-9-]{0,61}[a-z0-9]$/;
/** Loopback, multicast, unspecified, IPv4-mapped and IPv6 link-local addresses. */
const NOT_ASSIGNABLE =
  /^(?:0\.|127\.|2(?:2[4-9]|[3-5]\d)\.|ff[0-9a-f]{2}:|fe[89ab][0-9a-f]:|[0:]+1?$|[0:]+:ffff:)/i;

const IPV4_BITS = 32;
const IPV6_BITS = 128;

function isNetworkOrBroadcast(ipv4Address: string, prefixLength: number): boolean {
  const subnetSize = 2 ** (IPV4_BITS - prefixLength);
  if (subnetSize <= 2) return false; // A /31 has neither (RFC 3021), and nor does a /32.
  const host = ipv4Address.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0) % subnetSize;
  return host === 0 || host === subnetSize - 1;
}

export function isVirtualAddress(text: string): boolean {
  const [, address = '', prefix] = /^([0-9a-f.:]+)\/([1-9]\d{0,2})$/i.exec(text) ?? [];
  const version = isIP(address);
  if (version === 0 || NOT_ASSIGNABLE.test(address)) return false;
  const prefixLength = Number(prefix);
  if (version === 6) return prefixLength <= IPV6_BITS;
  return prefixLength <= IPV4_BITS && !isNetworkOrBroadcast(address, prefixLength);
}

export const serviceSettings = z.strictObject({
  name: editable(
    z.string().toLowerCase().max(253).regex(DNS_NAME, 'a DNS name such as mail.example.org').optional(),
    { role: 'network' },
  ),
  addresses: editable(
    z
      .preprocess(
        splitRangeList,
        z
          .array(z.string().refine(isVirtualAddress, 'a host address with its prefix, such as 192.0.2.10/24'))
          .max(ADDRESSES_MAX),
      )
      .default([]),
    { role: 'network' },
  ),
  interface: editable(
    z
      .string()
      .regex(/^[a-z0-9][a-z0-9_.-]{0,14}$/i, 'the name of an interface')
      .optional(),
    { role: 'network', sharing: 'individual' },
  ),
  routerId: editable(z.number().int().min(1).max(255).optional(), { role: 'network' }),
  priority: editable(z.number().int().min(1).max(200).default(100), {
    role: 'network',
    sharing: 'individual',
  }),
});

export type ServiceSettings = z.infer<typeof serviceSettings>;
