/**
 * Runs one LDAP session, from bind to close, with the address guard and a size limit.
 *
 * A lost connection is not reopened: the new one would be anonymous, and the server would silently return partial
 * results.
 */
import { type BlockList, connect, type Socket } from 'node:net';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { Client, type MessageParser, PagedResultsControl, SearchReference, SearchResponse } from 'ldapts';
import { assertPublicLiteral, guardedLookup } from './address-guard.ts';
import { connectTls } from './connect-tls.ts';
import { describeEarlyClose, describeLdapError } from './ldap-result.ts';
import type { DirectoryServer } from './port.ts';
import { IdleTimeoutError } from './run-with-timeout.ts';
import { buildTlsOptions, withoutNodeAdvice } from './trust-options.ts';

export class TooLargeError extends Error {}

export async function withDirectory<T>(
  { server, startTls, trust, user, bytesMax, idleTimeoutMs }: DirectoryServer,
  allowed: BlockList | null,
  signal: AbortSignal,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const name = new URL(server).hostname.replace(/^\[|\]$/g, '');
  assertPublicLiteral(name, allowed);
  const lookup = guardedLookup(allowed);
  const getTlsOptions = () => buildTlsOptions(name, { exclusiveCas: trust, extraCas: [] });
  let socket: Socket | undefined;
  let failure: Error | undefined;
  const watchSocket = <S extends Socket>(newSocket: S): S => {
    socket = newSocket;
    if (idleTimeoutMs !== undefined) {
      newSocket.setTimeout(idleTimeoutMs, () => {
        failure = new IdleTimeoutError(idleTimeoutMs);
        newSocket.destroy(failure);
      });
    }
    let size = 0;
    newSocket.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size <= bytesMax) return;
      failure = new TooLargeError();
      newSocket.destroy(failure);
    });
    return newSocket;
  };
  const connectOnce = (open: () => Socket): Socket => {
    if (socket) throw new Error('the connection was lost');
    return watchSocket(open());
  };
  const client = new Client({
    url: server,
    createConnection: ((port: number, host: string) =>
      connectOnce(() => connect({ port, host, lookup }))) as typeof connect,
    // Options instead of a port mean a StartTLS upgrade.
    createSecureConnection: ((port: number | ConnectionOptions) =>
      typeof port === 'number'
        ? connectOnce(() => connectTls({ ...getTlsOptions(), port, lookup }))
        : watchSocket(connectTls({ ...port, ...getTlsOptions() }))) as (
      port: number | ConnectionOptions,
    ) => TLSSocket,
  });
  continueAfterEmptyPages(client);
  let hasResponded = false;
  getMessageParser(client).once('message', () => {
    hasResponded = true;
  });
  const abort = (): void => void socket?.destroy(new Error('no answer in time'));
  signal.addEventListener('abort', abort);
  try {
    // Some of the servers that share these settings may use LDAPS.
    if (startTls && server.startsWith('ldap:')) await client.startTLS(getTlsOptions());
    if (user) await client.bind(user.dn, user.password);
    const result = await use(client);
    if (failure) throw failure;
    return result;
  } catch (error) {
    if (error instanceof Error) error.message = withoutNodeAdvice(error.message);
    throw (
      failure ??
      (hasResponded ? describeLdapError(error as Error) : describeEarlyClose(error as Error, server))
    );
  } finally {
    signal.removeEventListener('abort', abort);
    socket?.destroy();
  }
}

const getMessageParser = (client: Client): MessageParser => Reflect.get(client, 'messageParser');

/**
 * Active Directory can return an empty page when its time limit expires, although more follow (RFC 2696 §2: only an
 * empty cookie ends the search). ldapts treats an empty page as the last one; a dummy reference makes it continue.
 */
function continueAfterEmptyPages(client: Client): void {
  getMessageParser(client).prependListener('message', (message) => {
    if (!(message instanceof SearchResponse)) return;
    const pages = message.controls?.find((control) => control instanceof PagedResultsControl);
    if (pages?.value?.cookie?.length)
      message.searchReferences.push(new SearchReference({ messageId: message.messageId }));
  });
}
