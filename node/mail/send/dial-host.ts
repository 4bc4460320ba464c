/**
 * Opens a TCP connection to a host: each of its addresses is tried, with a time of its own (RFC 5321 §5.1).
 *
 * Errors: `DialError`, never permanent: the mailer table names the host, so it is there, or will be.
 */
import { connect, isIP, type Socket } from 'node:net';
import { type Answer, ownAnswer } from './answer.ts';
import { hostAddresses } from './host-addresses.ts';
import { bindAddressFor, isUsable, type Source } from './source-address.ts';
import { NO_DEMAND, type TlsDemand } from './tls/tls-demand.ts';

export interface Dialled {
  readonly socket: Socket;
  /** Name to be verified in the peer's certificate, and for SNI. */
  readonly hostname: string;
  readonly address: string;
  readonly port: number;
  /** Own address. */
  readonly from?: string | undefined;
  /** What the domain that the mail is for wants of this connection. */
  readonly demand: TlsDemand;
  /** The destination has more than this one server. */
  readonly hasOthers?: boolean;
}

/** Identifies a server: one address can have several, on different ports. */
export const serverOf = ({ address, port }: Pick<Dialled, 'address' | 'port'>): string =>
  `[${address}]:${port}`;

export class DialError extends Error {
  readonly answer: Answer;
  constructor(answer: Answer) {
    super(answer.text);
    this.answer = answer;
  }
}

export interface DialOptions {
  /** For one address. */
  readonly connectTimeoutMs: number;
  /** Servers that this attempt has already tried, as `serverOf` writes them. */
  readonly avoid: readonly string[];
  /** Absent: the system chooses. */
  readonly source?: Source | undefined;
}

const addressesOf = hostAddresses();

export async function dialHost(
  host: string,
  port: number,
  options: DialOptions,
): Promise<Dialled & { readonly server: string }> {
  const failed = (status: string, error: unknown): DialError => {
    const { code, message } = error as NodeJS.ErrnoException;
    return new DialError(ownAnswer('later', status, `${host}:${port}: ${code ?? message}`));
  };
  const { source = {} } = options;
  let addresses = [host];
  if (!isIP(host)) {
    try {
      addresses = (await addressesOf(host)).filter((address) => isUsable(address, source));
    } catch (error) {
      throw failed('4.4.3', error);
    }
  }
  if (addresses.length === 0) throw failed('4.4.4', new Error('send.ipVersions excludes all its addresses'));
  let last = failed('4.4.1', new Error('no address is left to try'));
  for (const address of addresses) {
    const server = serverOf({ address, port });
    if (options.avoid.includes(server)) continue;
    const localAddress = bindAddressFor(address, source);
    try {
      const socket = await connected(address, port, localAddress, options.connectTimeoutMs);
      return {
        socket,
        server,
        hostname: host,
        address,
        port,
        demand: NO_DEMAND,
        hasOthers: addresses.length > 1,
      };
    } catch (error) {
      const isBind = (error as NodeJS.ErrnoException).syscall === 'bind';
      last = failed('4.4.1', isBind ? new Error(`cannot bind to the source address ${localAddress}`) : error);
    }
  }
  throw last;
}

function connected(
  address: string,
  port: number,
  localAddress: string | undefined,
  limitMs: number,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: address, port, noDelay: true, ...(localAddress && { localAddress }) });
    const fail = (error: Error): void => {
      clearTimeout(timer);
      socket.destroy();
      reject(error);
    };
    const timer = setTimeout(() => fail(new Error('connection timed out')), limitMs);
    socket.once('error', fail);
    socket.once('connect', () => {
      clearTimeout(timer);
      socket.off('error', fail);
      resolve(socket);
    });
  });
}
