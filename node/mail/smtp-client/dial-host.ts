/**
 * Opens a TCP connection to a host, trying each address with its own timeout (RFC 5321 §5.1).
 *
 * Rejects with a `DialError` that is always temporary, because a host in the mailer table is expected to exist.
 */

import { connect, isIP, isIPv6, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { type DeliveryResult, localResult } from './delivery-result.ts';
import { createHostResolver } from './host-resolver.ts';
import { NO_REQUIREMENT, type TlsRequirement } from './tls/tls-requirement.ts';

export interface DialedConnection {
  readonly socket: Socket;
  /** The name for SNI and certificate verification. */
  readonly hostname: string;
  readonly address: string;
  readonly port: number;
  /** Our source address. */
  readonly sourceAddress?: string | undefined;
  /** The recipient domain's TLS requirement for this connection. */
  readonly requirement: TlsRequirement;
  /** Looks `requirement` up again; false if it has changed or the lookup fails. Absent if no domain's policy applies. */
  readonly isRequirementCurrent?: () => Promise<boolean>;
  /** Set if `hostname` comes from this domain's MX records rather than from a route. */
  readonly recipientDomain?: string;
  /** Set if this is one of a route's fallback hosts. */
  readonly fallbackHop?: string;
  /** The destination has other servers too. */
  readonly hasOtherServers?: boolean;
}

/** Identifies a server. One address can have several, on different ports. */
export const formatServer = ({ address, port }: Pick<DialedConnection, 'address' | 'port'>): string =>
  `[${address}]:${port}`;

export class DialError extends Error {
  readonly result: DeliveryResult;
  constructor(result: DeliveryResult) {
    super(result.text);
    this.result = result;
  }
}

export interface DialOptions {
  /** Per address. */
  readonly connectTimeoutMs: number;
  /** The servers already tried in this attempt, in the format of `formatServer`. */
  readonly excludedServers: readonly string[];
  /** By default, the system chooses. */
  readonly source?: SourceAddressOptions | undefined;
  /** Only this machine may be contacted. */
  readonly isDemo?: boolean;
}

const lookupAddresses = createHostResolver();

export async function dialHost(
  host: string,
  port: number,
  options: DialOptions,
): Promise<DialedConnection & { readonly server: string }> {
  const dialError = (status: string, error: unknown): DialError => {
    const { code, message } = error as NodeJS.ErrnoException;
    return new DialError(localResult('deferred', status, `${host}:${port}: ${code ?? message}`));
  };
  const { source = {} } = options;
  let addresses = [host];
  if (!isIP(host)) {
    try {
      addresses = (await lookupAddresses(host)).filter((address) => isAllowedIpVersion(address, source));
    } catch (error) {
      throw dialError('4.4.3', error);
    }
  }
  if (addresses.length === 0)
    throw dialError('4.4.4', new Error('send.ipVersions excludes all its addresses'));
  if (options.isDemo) {
    const ownAddresses = listOwnAddresses();
    addresses = addresses.filter((address) => isLoopback(address) || ownAddresses.includes(address));
    if (addresses.length === 0)
      throw dialError('4.4.1', new Error('other machines are not contacted in demo mode'));
  }
  let lastError = dialError('4.4.1', new Error('no address is left to try'));
  for (const address of addresses) {
    const server = formatServer({ address, port });
    if (options.excludedServers.includes(server)) continue;
    const localAddress = chooseBindAddress(address, source);
    try {
      const socket = await connectSocket(address, port, localAddress, options.connectTimeoutMs);
      const hasOtherServers = addresses.length > 1;
      return { socket, server, hostname: host, address, port, requirement: NO_REQUIREMENT, hasOtherServers };
    } catch (error) {
      const isBind = (error as NodeJS.ErrnoException).syscall === 'bind';
      lastError = dialError(
        '4.4.1',
        isBind ? new Error(`cannot bind to the source address ${localAddress}`) : error,
      );
    }
  }
  throw lastError;
}

function connectSocket(
  address: string,
  port: number,
  localAddress: string | undefined,
  timeoutMs: number,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: address, port, noDelay: true, ...(localAddress && { localAddress }) });
    const fail = (error: Error): void => {
      clearTimeout(timer);
      socket.destroy();
      reject(error);
    };
    const timer = setTimeout(() => fail(new Error('connection timed out')), timeoutMs);
    socket.once('error', fail);
    socket.once('connect', () => {
      clearTimeout(timer);
      socket.off('error', fail);
      resolve(socket);
    });
  });
}

export type SourceAddressOptions = Partial<
  Pick<Settings['send'], 'bindAddress' | 'bindAddress6' | 'ipVersions'>
>;

/** Whether the configured IP versions allow this address (like Postfix's inet_protocols). */
export const isAllowedIpVersion = (address: string, { ipVersions = 'all' }: SourceAddressOptions): boolean =>
  ipVersions === 'all' || isIPv6(address) === (ipVersions === 'ipv6');

/** Like Postfix's smtp_bind_address; undefined lets the system choose. A loopback server expects a loopback client. */
function chooseBindAddress(address: string, source: SourceAddressOptions): string | undefined {
  const configured = isIPv6(address) ? source.bindAddress6 : source.bindAddress;
  return configured !== undefined && isLoopback(address) && !isLoopback(configured) ? undefined : configured;
}

/** The addresses at which other hosts reach this machine. */
export const listOwnAddresses = (): string[] =>
  Object.values(networkInterfaces())
    .flatMap((entries = []) => entries.map(({ address }) => address))
    .filter((address) => !isLoopback(address));
