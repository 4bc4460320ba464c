/**
 * The published IP ranges from which cloud providers send mail. They change, so an administrator can override them per
 * server.
 *
 * All customers of a provider share these addresses, so an address alone proves nothing.
 */
import type { CloudKind } from './cloud-server.ts';

interface CloudAddresses {
  /** CIDR. */
  readonly ranges: readonly string[];
  /** The ranges from which Google relays mail that it could not verify. Such mail is never attributed to an internal user. */
  readonly unverified: readonly string[];
  /** The list's publication date (ISO 8601). */
  readonly asOf: string;
  readonly source: string;
}

export const CLOUD_ADDRESSES: Readonly<Record<CloudKind, CloudAddresses>> = {
  'exchange-online': {
    ranges: [
      '40.92.0.0/15',
      '40.107.0.0/16',
      '52.100.0.0/14',
      '104.47.0.0/17',
      '2a01:111:f400::/48',
      '2a01:111:f403::/48',
    ],
    unverified: [],
    asOf: '2023-10-01',
    source: 'Office 365 URLs and IP address ranges, worldwide endpoints, row 10',
  },
  'google-workspace': {
    ranges: [
      '35.190.247.0/24',
      '64.233.160.0/19',
      '66.102.0.0/20',
      '66.249.80.0/20',
      '72.14.192.0/18',
      '74.125.0.0/16',
      '108.177.8.0/21',
      '108.177.96.0/19',
      '172.217.0.0/19',
      '172.217.32.0/20',
      '172.217.128.0/19',
      '172.217.160.0/20',
      '172.217.192.0/19',
      '172.253.56.0/21',
      '172.253.112.0/20',
      '173.194.0.0/16',
      '209.85.128.0/17',
      '216.58.192.0/19',
      '216.239.32.0/19',
      '2001:4860:4000::/36',
      '2404:6800:4000::/36',
      '2607:f8b0:4000::/36',
      '2800:3f0:4000::/36',
      '2a00:1450:4000::/36',
      '2c0f:fb50:4000::/36',
    ],
    unverified: ['108.177.16.0/23', '142.250.220.0/23', '2600:1901:101::/48'],
    asOf: '2021-10-01',
    source:
      'SPF record _spf.google.com, and the address ranges that Google names for mail routed after a failed SPF check',
  },
};
