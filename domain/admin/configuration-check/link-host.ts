/** Determines from a URL alone whether a recipient on the Internet can reach it. */

/**
 * `loopback`: it leads to the recipient's own device. The others may work on an intranet: a `private` address, an
 * `internal` name, a name reserved for an `example`, or plain `http`.
 */
export type LinkProblem = 'loopback' | 'private' | 'internal' | 'example' | 'http';

const LOOPBACK_NAME = /(?:^|\.)localhost(?:\.localdomain)?$|^ip6-(?:localhost|loopback)$/;
/** RFC 6762 and its appendix G, RFC 8375. */
const INTERNAL_NAME = /\.(?:local|localdomain|internal|intranet|private|corp|home|lan|home\.arpa)$/;
/** RFC 2606. */
const EXAMPLE_NAME = /\.(?:example|test|invalid)$|(?:^|\.)example\.(?:com|net|org)$/;

/** Returns null if the URL looks publicly reachable. DNS and firewalls are not tested. */
export function findLinkProblem(url: string): LinkProblem | null {
  // The parser normalises an address as browsers do, such as `127.1`, `2130706433` or `[0:0::1]`.
  const parsed = URL.parse(url);
  if (!parsed) return 'internal';
  return (
    findHostProblem(parsed.hostname.replace(/\.$/, '')) ?? (parsed.protocol === 'https:' ? null : 'http')
  );
}

function findHostProblem(host: string): LinkProblem | null {
  if (host.startsWith('[')) return findIpv6Problem(host.slice(1, -1));
  if (/^[\d.]+$/.test(host)) return findIpv4Problem(host.split('.').map(Number));
  if (LOOPBACK_NAME.test(host)) return 'loopback';
  if (!host.includes('.') || INTERNAL_NAME.test(host)) return 'internal';
  return EXAMPLE_NAME.test(host) ? 'example' : null;
}

/** RFC 6890. */
function findIpv4Problem([first = 0, second = 0, third = 0]: readonly number[]): LinkProblem | null {
  if (first === 127 || first === 0) return 'loopback';
  if (['192.0.2', '198.51.100', '203.0.113'].includes(`${first}.${second}.${third}`)) return 'example';
  const isPrivate =
    first === 10 ||
    first >= 224 ||
    (first === 100 && second >= 64 && second < 128) ||
    (first === 169 && second === 254) ||
    (first === 172 && second >= 16 && second < 32) ||
    (first === 192 && second === 168) ||
    (first === 198 && (second === 18 || second === 19));
  return isPrivate ? 'private' : null;
}

function findIpv6Problem(address: string): LinkProblem | null {
  if (address === '::' || address === '::1') return 'loopback';
  const mapped = /^::ffff:([0-9a-f]+):([0-9a-f]+)$/.exec(address);
  if (mapped) {
    const groups = mapped.slice(1).map((group) => Number.parseInt(group, 16));
    return findIpv4Problem(groups.flatMap((group) => [group >> 8, group & 0xff]));
  }
  if (address.startsWith('2001:db8:')) return 'example';
  const isGlobalUnicast = /^[23][0-9a-f]{3}:/.test(address);
  return isGlobalUnicast ? null : 'private';
}
