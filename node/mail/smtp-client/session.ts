/**
 * An SMTP session from its greeting until it can carry mail: greeting, EHLO, STARTTLS, EHLO again, AUTH.
 *
 * RFC 5321 §3.1, §3.2, RFC 3207, RFC 4954. Each step has its own time, and running out of it is never taken for a
 * failure of TLS: a server that is slow must not get a mail in clear for it.
 *
 * Errors: `openSession` rejects with `SessionError`; `tls` only when TLS was refused or its handshake failed.
 */

import { createHmac } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import { type ConnectionOptions, connect, TLSSocket } from 'node:tls';
import { type ReplyReader, replyReader } from './reply-reader.ts';
import { HANDSHAKE_FAILED, LOOP_TEXT, LOOPS_BACK, SessionError } from './session-error.ts';
import { NO_STARTTLS } from './tls/tls-failure.ts';

/** What is added to the commands of one transaction, each with its leading space or empty. */
export interface EsmtpParameters {
  readonly mail: string;
  /** In the order of the recipients. */
  readonly recipients: readonly string[];
}

/** What each level of a route asks of a session. */
export const TLS_WANTED = {
  none: 'never',
  opportunistic: 'offered',
  mandatory: 'demanded',
  verified: 'demanded',
} as const;

export interface SessionOptions {
  readonly socket: Socket;
  /** Name to be verified in the certificate, and for SNI. */
  readonly hostname: string;
  readonly port: number;
  /** Given with EHLO. */
  readonly ownName: string;
  /** DNS has named the server: should it be this gateway itself, the mail would go round in circles (RFC 5321 §5.1). */
  readonly isFromDns?: boolean;
  /** `never`: stays in clear; `offered`: encrypts where it can; `demanded`: encrypts or fails. */
  readonly tls: 'never' | 'offered' | 'demanded';
  readonly tlsOptions: ConnectionOptions;
  /** Looks at the certificate after the handshake; null: go on. */
  readonly refusalOf?: ((socket: TLSSocket) => SessionError | null) | undefined;
  readonly limits: CommandLimits;
}

export interface SmtpSession {
  readonly socket: Socket;
  readonly replies: ReplyReader;
  /** What follows the name of this extension in the reply to EHLO; null when it is not offered. */
  offered(extension: string): string | null;
  write(lines: readonly string[]): void;
  logIn(credentials: Credentials): Promise<void>;
}

const PORT_IN_TLS = 465; // RFC 8314 §3.3: TLS begins before the greeting, whatever the route says of it.

type Extensions = ReadonlyMap<string, string>;

export async function openSession(options: SessionOptions): Promise<SmtpSession> {
  const { limits, tls } = options;
  try {
    if (options.port === PORT_IN_TLS) {
      const secured = sessionOver(await handshake(options));
      expectSuccess(await secured.replies.next(limits.replyMs));
      return secured.with(await hello(secured, options), limits);
    }
    const plain = sessionOver(options.socket);
    expectSuccess(await plain.replies.next(limits.replyMs));
    const extensions = await hello(plain, options);
    if (tls === 'never') return plain.with(extensions, limits);
    if (!extensions.has('STARTTLS')) {
      if (tls === 'demanded') throw new SessionError('tls', 'the next hop offers no TLS', null, NO_STARTTLS);
      return plain.with(extensions, limits);
    }
    const reply = await ask(plain, 'STARTTLS', limits.replyMs);
    if (!reply.startsWith('2')) {
      // RFC 3207 §4: the session goes on; whether without TLS is for the client to decide.
      if (tls === 'demanded' || reply.startsWith('421'))
        throw new SessionError('reply', 'no TLS', reply, NO_STARTTLS);
      return plain.with(extensions, limits);
    }
    plain.replies.detach();
    const secured = sessionOver(await handshake(options));
    return secured.with(await hello(secured, options), limits);
  } catch (error) {
    options.socket.destroy();
    throw error;
  }
}

interface Wire {
  readonly socket: Socket;
  readonly replies: ReplyReader;
  write(lines: readonly string[]): void;
  /** The session, now that it is known what is offered in it. */
  with(extensions: Extensions, limits: CommandLimits): SmtpSession;
}

function sessionOver(socket: Socket): Wire {
  const replies = replyReader(socket);
  const wire: Wire = {
    socket,
    replies,
    write(lines) {
      if (socket.writable) socket.write(lines.map((line) => `${line}\r\n`).join(''));
    },
    with: (extensions, limits) => ({
      socket,
      replies,
      write: wire.write,
      offered: (extension) => extensions.get(extension) ?? null,
      logIn: (credentials) =>
        logIn((line) => ask(wire, line, limits.replyMs), extensions.get('AUTH') ?? '', credentials),
    }),
  };
  return wire;
}

function ask(wire: Wire, line: string, timeoutMs: number): Promise<string> {
  wire.write([line]);
  return wire.replies.next(timeoutMs);
}

function expectSuccess(reply: string): string {
  if (!reply.startsWith('2')) throw new SessionError('reply', 'refused', reply);
  return reply;
}

/** EHLO, or HELO where that is not known (RFC 5321 §3.2); then nothing is offered. */
async function hello(wire: Wire, options: SessionOptions): Promise<Extensions> {
  const { ownName, limits, tls, isFromDns = false } = options;
  const reply = await ask(wire, `EHLO ${ownName}`, limits.replyMs);
  const [, name = ''] = /^250[ -](\S+)/.exec(reply) ?? [];
  if (isFromDns && name.toLowerCase() === ownName.toLowerCase())
    throw new SessionError('reply', LOOP_TEXT, null, LOOPS_BACK);
  if (reply.startsWith('2')) return extensionsIn(reply);
  if (reply.startsWith('421') || tls === 'demanded') throw new SessionError('reply', 'EHLO refused', reply);
  expectSuccess(await ask(wire, `HELO ${ownName}`, limits.replyMs));
  return new Map();
}

function extensionsIn(reply: string): Extensions {
  const lines = reply.split('\n').slice(1);
  return new Map(
    lines.map((line) => {
      const [, name = '', rest = ''] = /^([^\s=]*)[\s=]*(.*)$/.exec(line.slice(4).trim()) ?? [];
      return [name.toUpperCase(), rest];
    }),
  );
}

/** Errors that say something of the network, not of TLS. */
const NETWORK_ERRORS = new Set(['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH', 'ENETDOWN', 'EHOSTDOWN']);

function handshake({ socket, hostname, tlsOptions, refusalOf, limits }: SessionOptions): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const fail = (fault: SessionError): void => {
      clearTimeout(timer);
      secured?.destroy();
      reject(fault);
    };
    const timer = setTimeout(
      () => fail(new SessionError('timeout', 'the TLS handshake did not finish in time')),
      limits.replyMs,
    );
    let secured: TLSSocket | undefined;
    try {
      const servername = isIP(hostname) ? {} : { servername: hostname };
      secured = connect({ socket, host: hostname, ...servername, ...tlsOptions });
    } catch (error) {
      fail(new SessionError('tls', `${HANDSHAKE_FAILED}: ${(error as Error).message}`));
      return;
    }
    const done = secured;
    const onClose = (): void =>
      fail(new SessionError('tls', `${HANDSHAKE_FAILED}: connection closed during the handshake`));
    done.on('error', (error: NodeJS.ErrnoException) => {
      const { code = '', message } = error;
      if (NETWORK_ERRORS.has(code)) fail(new SessionError('closed', message));
      else fail(new SessionError('tls', `${HANDSHAKE_FAILED}: ${message}`, null, code));
    });
    done.once('close', onClose);
    done.once('secureConnect', () => {
      clearTimeout(timer);
      done.off('close', onClose);
      const refusal = refusalOf?.(done) ?? null;
      if (refusal === null) resolve(done);
      else fail(refusal);
    });
  });
}

/** What a certificate that was taken all the same would have been refused for, as OpenSSL names it; null: nothing. */
export function certificateErrorOf({ socket }: SmtpSession): string | null {
  if (!(socket instanceof TLSSocket) || socket.authorized) return null;
  return String(socket.authorizationError);
}

/** `TLSv1.3 TLS_AES_256_GCM_SHA384`, null in clear. */
export function tlsOf({ socket }: SmtpSession): string | null {
  if (!(socket instanceof TLSSocket)) return null;
  return `${socket.getProtocol() ?? 'TLS'} ${socket.getCipher().name}`;
}

/**
 * How long a next hop may take for each step. Every reply has its own time, so a long list of recipients gets through
 * and a slow server is not mistaken for a broken one.
 *
 * RFC 5321 §4.5.3.2 gives the shortest times that a client should allow; they are the ones of the default setting,
 * `idleTimeoutMs` of five minutes, and grow and shrink with it.
 */
export interface CommandLimits {
  /** The greeting, and the reply to EHLO, STARTTLS, AUTH, MAIL and RCPT; the TLS handshake. */
  readonly replyMs: number;
  /** The reply to DATA. */
  readonly dataMs: number;
  /** Until the next hop has taken one more block of the mail. */
  readonly blockMs: number;
  /** The reply to the final dot: the next hop may check the whole mail first. */
  readonly endMs: number;
}

export function commandLimits(idleTimeoutMs: number): CommandLimits {
  return {
    replyMs: idleTimeoutMs, // 5 minutes
    dataMs: (idleTimeoutMs * 2) / 5, // 2 minutes
    blockMs: (idleTimeoutMs * 3) / 5, // 3 minutes
    endMs: idleTimeoutMs * 2, // 10 minutes
  };
}

export interface Credentials {
  readonly user: string;
  readonly password: string;
}

/** Sends a line and gives the reply. */
type Ask = (line: string) => Promise<string>;

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/**
 * Signs in at a next hop: AUTH PLAIN, LOGIN or CRAM-MD5, the first of them that it offers (RFC 4954, 4616, 2195).
 * `offered`: what follows AUTH in the reply to EHLO. Rejects with `SessionError`.
 */
export async function logIn(ask: Ask, offered: string, { user, password }: Credentials): Promise<void> {
  const mechanisms = offered.toUpperCase().split(/[\s=]+/);
  let reply: string;
  if (mechanisms.includes('PLAIN') || !mechanisms.some((name) => name === 'LOGIN' || name === 'CRAM-MD5')) {
    reply = await ask(`AUTH PLAIN ${base64(`\0${user}\0${password}`)}`);
  } else if (mechanisms.includes('LOGIN')) {
    await expectChallenge(ask, 'AUTH LOGIN');
    await expectChallenge(ask, base64(user));
    reply = await ask(base64(password));
  } else {
    const challenge = Buffer.from(await expectChallenge(ask, 'AUTH CRAM-MD5'), 'base64').toString();
    reply = await ask(base64(`${user} ${createHmac('md5', password).update(challenge).digest('hex')}`));
  }
  if (!reply.startsWith('2')) throw new SessionError('reply', 'authentication failed', reply);
}

/** Gives what the next hop wants to be answered. */
async function expectChallenge(ask: Ask, line: string): Promise<string> {
  const reply = await ask(line);
  if (!reply.startsWith('334')) throw new SessionError('reply', 'authentication failed', reply);
  return reply.slice(4).trim();
}
