/** The listen addresses that stand for all addresses of the machine. */

export const isWildcard = (address: string): boolean => ['0.0.0.0', '::', ''].includes(address);

/** The address at which this machine reaches a listener of its own. */
export function withoutWildcard(address: string): string {
  if (address === '0.0.0.0') return '127.0.0.1';
  return address === '::' ? '::1' : address;
}
