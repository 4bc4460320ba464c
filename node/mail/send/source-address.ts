/** Which of the machine's addresses outgoing SMTP connections use, and which IP versions (Postfix: smtp_bind_address, inet_protocols). */
import { isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { Settings } from '#node/platform/config/settings.ts';

export type Source = Partial<Pick<Settings['send'], 'bindAddress' | 'bindAddress6' | 'ipVersions'>>;

const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1';

export const isUsable = (address: string, { ipVersions = 'all' }: Source): boolean =>
  ipVersions === 'all' || isIPv6(address) === (ipVersions === 'ipv6');

/** Undefined: the system chooses. A server on the loopback expects its clients to come from there. */
export function bindAddressFor(address: string, source: Source): string | undefined {
  const wanted = isIPv6(address) ? source.bindAddress6 : source.bindAddress;
  return wanted !== undefined && isLoopback(address) && !isLoopback(wanted) ? undefined : wanted;
}

/** The addresses at which other hosts reach this machine. */
export const ownAddresses = (): string[] =>
  Object.values(networkInterfaces())
    .flatMap((entries = []) => entries.map(({ address }) => address))
    .filter((address) => !isLoopback(address));
