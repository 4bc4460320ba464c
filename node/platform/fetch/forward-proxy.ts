/**
 * Connects through a forward proxy: CONNECT for HTTPS (RFC 9110 §9.3.6), the absolute form for HTTP (RFC 9112 §3.2.2).
 *
 * Every response or failure of the proxy itself is a `ProxyError`, so that it is never mistaken for the server's.
 */

import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { ProxySettings } from '#node/platform/config/proxy-settings.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { storedProxyPasswordFile } from '#node/platform/config/stored-secrets.ts';
import { httpClientStream } from '#node/platform/http/client-stream.ts';
import { findPasswordFile } from '#node/platform/levels/shared-secrets.ts';
import { connectTls } from './connect-tls.ts';
import type { ProxyChoice } from './proxy-guard.ts';
import { IdleTimeoutError } from './run-with-timeout.ts';
import { buildTlsOptions, type TlsTrust } from './trust-options.ts';

const AUTHENTICATION_REQUIRED = 407;

export class ProxyError extends Error {
  /** `ENOTFOUND`: the server's name does not exist. `EUNRESOLVED`: it is unknown whether it does. */
  readonly code: 'EPROXY' | 'ENOTFOUND' | 'EUNRESOLVED';
  constructor(message: string, code: ProxyError['code'] = 'EPROXY') {
    super(message);
    this.code = code;
  }
}

export interface ProxyOptions extends Pick<ProxyChoice, 'unresolved'> {
  readonly proxy: ProxySettings;
  /** For a proxy that is reached by HTTPS. */
  readonly trust: TlsTrust;
  readonly headers: Readonly<Record<string, string>>;
  readonly idleTimeoutMs: number;
  readonly signal: AbortSignal;
}

/** The file is read for each request, so that a new password needs no restart. */
export function proxyCredentials(proxy: ProxySettings): Record<string, string> {
  const { user } = proxy;
  if (user === undefined) return {};
  const passwordFile = findPasswordFile(proxy.passwordFile, (layout) =>
    storedProxyPasswordFile(layout, proxy),
  );
  if (passwordFile === undefined) throw new ProxyError(`this gateway has no proxy password for ${user}`);
  try {
    const userAndPassword = Buffer.from(`${user}:${readPasswordFile(passwordFile)}`);
    return { 'proxy-authorization': `Basic ${userAndPassword.toString('base64')}` };
  } catch (error) {
    throw new ProxyError(`fetch.proxy.passwordFile cannot be read: ${(error as Error).message}`);
  }
}

/** The proxy is the administrator's choice: the address guard does not apply to it. */
export async function connectToProxy({ proxy, trust, idleTimeoutMs, signal }: ProxyOptions): Promise<Socket> {
  const url = new URL(proxy.url);
  const isSecure = url.protocol === 'https:';
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const port = Number(url.port || (isSecure ? 443 : 80));
  const socket = isSecure ? connectTls({ port, ...buildTlsOptions(host, trust) }) : connect({ host, port });
  const onTimeout = (): void => void socket.destroy(new IdleTimeoutError(idleTimeoutMs));
  socket.setTimeout(idleTimeoutMs, onTimeout);
  try {
    await once(socket, isSecure ? 'secureConnect' : 'connect', { signal });
    return socket.off('timeout', onTimeout);
  } catch (error) {
    socket.destroy();
    const { code, message } = error as NodeJS.ErrnoException;
    throw new ProxyError(`the proxy ${url.host} cannot be reached (${code ?? message})`);
  }
}

/** Resolves with a tunnel to the server of `url`, ready for the TLS handshake. */
export async function openTunnel(url: URL, options: ProxyOptions): Promise<Duplex> {
  const socket = await connectToProxy(options);
  const target = `${url.hostname}:${url.port || 443}`;
  try {
    const request = httpRequest({
      method: 'CONNECT',
      path: target,
      headers: { ...options.headers, host: target, connection: 'keep-alive' },
      createConnection: () => httpClientStream(socket),
      signal: options.signal,
    });
    const onTimeout = (): void => void socket.destroy(new IdleTimeoutError(options.idleTimeoutMs));
    socket.once('timeout', onTimeout);
    const [response, tunnel] = (await once(request.end(), 'connect')) as [IncomingMessage, Duplex];
    const status = response.statusCode ?? 0;
    if (status < 200 || status >= 300) throw toProxyError(url, status, options);
    socket.off('timeout', onTimeout).setTimeout(0);
    // A stream that closed at the end of its data would destroy the TLS socket on it, along with what is still unread.
    if (tunnel !== socket) tunnel.allowHalfOpen = true;
    return tunnel;
  } catch (error) {
    socket.destroy();
    if (error instanceof ProxyError || error instanceof IdleTimeoutError) throw error;
    throw new ProxyError(`the proxy opened no connection to ${target}: ${(error as Error).message}`);
  }
}

/** Without a tunnel, the proxy's own responses arrive like the server's. */
export const isFromProxy = ({ statusCode = 0, headers }: IncomingMessage): boolean =>
  statusCode === AUTHENTICATION_REQUIRED || (statusCode >= 400 && 'x-squid-error' in headers);

export function toProxyError(url: URL, status: number, { unresolved }: ProxyOptions): ProxyError {
  if (status === AUTHENTICATION_REQUIRED)
    return new ProxyError('the proxy requires a valid user and password (status 407); check fetch.proxy');
  if (status < 500) return new ProxyError(`the proxy denies access to ${url.host} (status ${status})`);
  // Proxies answer alike for a name that does not exist, a resolver that fails and a server that is down.
  if (unresolved === 'absent') return new ProxyError(`there is no host ${url.hostname}`, 'ENOTFOUND');
  return new ProxyError(`the proxy cannot reach ${url.host} (status ${status})`, unresolved && 'EUNRESOLVED');
}
