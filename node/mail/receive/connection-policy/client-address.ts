/** Checks and canonical forms of client addresses and host names. */

/** The eight groups of an IPv6 address, written in full (RFC 4291 §2.2). */
export function ipv6Groups(address: string): string[] {
  const { hostname } = new URL(`http://[${address.replace(/%.*$/, '')}]/`); // Canonical, without an embedded IPv4 address.
  const [head = '', tail = ''] = hostname.slice(1, -1).split('::');
  const [before = [], after = []] = [head, tail].map((part) => part.split(':').filter(Boolean));
  const zeros = Array<string>(8 - before.length - after.length).fill('0');
  return [...before, ...zeros, ...after].map((group) => group.padStart(4, '0'));
}

/** Whether a name is safe in a Received field and cannot be mistaken for an IP address. */
export const isHostName = (name: string): boolean =>
  /^(?=.{1,253}$)[\w-]+(?:\.[\w-]+)*$/.test(name) && !/^[\d.]+$/.test(name);
