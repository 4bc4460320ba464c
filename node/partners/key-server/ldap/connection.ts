/**
 * One LDAP connection. Requests are handled strictly one at a time, so there is never anything to abandon, and a client
 * that does not read its responses gets backpressure.
 *
 * Access is anonymous and read-only: passwords and all modifications are rejected.
 */

import { once } from 'node:events';
import type { Socket } from 'node:net';
import { type SecureContext, TLSSocket } from 'node:tls';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import type { SniCallback } from '#node/pki/tls/listener-certificate.ts';
import {
  entryMessage,
  type LdapMessage,
  type LdapRequest,
  noticeOfDisconnection,
  PAGED_RESULTS,
  peekMessageSize,
  RESULT,
  type ResultCode,
  readMessage,
  resultMessage,
  singlePageControl,
} from './message.ts';
import type { Search } from './search.ts';
import { START_TLS } from './server-entries.ts';

/** A mail client's address book keeps its connection open for the next lookup. */
const IDLE_TIMEOUT_MS = 60_000;
/** The timeout for receiving one whole message, and for a TLS handshake. */
const MESSAGE_TIMEOUT_MS = 10_000;
/** Asks for referrals as entries; harmless, since there are none. */
const MANAGE_DSA_IT = '2.16.840.1.113730.3.4.2';
const CONTROLS = [PAGED_RESULTS, MANAGE_DSA_IT];

export interface ConnectionDeps {
  readonly search: Search;
  /** Returns null if there is no certificate. */
  readonly secureContext: () => SecureContext | null;
  readonly SNICallback?: SniCallback | undefined;
}

type NextAction = 'continue' | 'start-tls' | 'end';

/** Resolves when the connection has closed for any reason. `encrypted` means implicit TLS. */
export async function serveConnection(
  plain: Socket,
  deps: ConnectionDeps,
  encrypted: boolean,
): Promise<void> {
  const connection = new LdapConnection(plain, deps);
  try {
    await (encrypted ? connection.serveTls() : connection.serve(plain));
  } catch (error) {
    if (!plain.destroyed) throw error; // Otherwise the client just disconnected.
  } finally {
    connection.close();
  }
}

class LdapConnection {
  readonly #plain: Socket;
  readonly #deps: ConnectionDeps;
  readonly #closed = new AbortController();
  #timer: NodeJS.Timeout | undefined;

  constructor(plain: Socket, deps: ConnectionDeps) {
    this.#plain = plain;
    this.#deps = deps;
    plain.setNoDelay(true);
    plain.on('error', () => plain.destroy());
    plain.on('close', () => this.#closed.abort());
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#plain.end();
  }

  async serveTls(): Promise<void> {
    this.#setTimeout(MESSAGE_TIMEOUT_MS);
    const secureContext = this.#deps.secureContext();
    if (secureContext === null) return;
    const secured = new TLSSocket(this.#plain, {
      isServer: true,
      secureContext,
      SNICallback: this.#deps.SNICallback,
    });
    secured.on('error', () => this.#plain.destroy());
    await once(secured, 'secure', { signal: this.#closed.signal });
    await this.serve(secured);
    secured.end();
  }

  async serve(socket: Socket): Promise<void> {
    let bytes = Buffer.alloc(0);
    this.#setTimeout(IDLE_TIMEOUT_MS);
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      if (bytes.length === 0) this.#setTimeout(MESSAGE_TIMEOUT_MS);
      bytes = Buffer.concat([bytes, chunk]);
      try {
        for (
          let size = peekMessageSize(bytes);
          size !== null && size <= bytes.length;
          size = peekMessageSize(bytes)
        ) {
          const message = readMessage(bytes.subarray(0, size));
          bytes = bytes.subarray(size);
          this.#setTimeout(IDLE_TIMEOUT_MS);
          const next = await this.#respond(socket, message);
          if (next === 'end') return;
          if (next === 'start-tls') {
            // Plaintext pipelined after StartTLS must not be treated as encrypted.
            if (bytes.length === 0) await this.serveTls();
            return; // Leaving the loop closes the connection.
          }
          this.#setTimeout(bytes.length === 0 ? IDLE_TIMEOUT_MS : MESSAGE_TIMEOUT_MS);
        }
      } catch (error) {
        if (!(error instanceof Asn1Error)) throw error;
        socket.end(noticeOfDisconnection(RESULT.protocolError, 'malformed request'));
        return;
      }
    }
  }

  async #respond(socket: Socket, { id, request, responseTag, controls }: LdapMessage): Promise<NextAction> {
    const sendResult = async (code: ResultCode, detail = ''): Promise<NextAction> => {
      await this.#send(socket, resultMessage(id, responseTag, code, detail));
      return 'continue';
    };
    if (request.kind === 'unbind') return 'end';
    if (request.kind === 'abandon') return 'continue';
    if (controls.some(({ type, critical }) => critical && !CONTROLS.includes(type)))
      return sendResult(RESULT.unavailableCriticalExtension, 'unsupported critical control');
    switch (request.kind) {
      case 'refused':
        return sendResult(RESULT.unwillingToPerform, 'this directory is read-only');
      case 'bind': {
        const { code, detail } = checkBind(request);
        return sendResult(code, detail);
      }
      case 'extended': {
        const canStartTls = !(socket instanceof TLSSocket) && this.#deps.secureContext() !== null;
        if (request.name !== START_TLS || !canStartTls)
          return sendResult(RESULT.protocolError, 'unsupported extended operation');
        await sendResult(RESULT.success);
        return 'start-tls';
      }
      case 'search': {
        const { code, detail, entries } = await this.#deps.search(request, this.#plain.remoteAddress ?? '');
        for (const entry of entries) await this.#send(socket, entryMessage(id, entry));
        const paged = controls.some(({ type }) => type === PAGED_RESULTS) ? [singlePageControl()] : [];
        await this.#send(socket, resultMessage(id, responseTag, code, detail, paged));
        return 'continue';
      }
    }
  }

  async #send(socket: Socket, message: Buffer): Promise<void> {
    if (!socket.write(message)) await once(socket, 'drain', { signal: this.#closed.signal });
  }

  #setTimeout(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#plain.destroy(), ms);
  }
}

/** Only an anonymous bind succeeds. */
function checkBind({ version, name, password }: Extract<LdapRequest, { kind: 'bind' }>): {
  code: ResultCode;
  detail: string;
} {
  if (version !== 3) return { code: RESULT.protocolError, detail: 'only LDAPv3 is supported' };
  if (password === null)
    return { code: RESULT.authMethodNotSupported, detail: 'only anonymous binds are supported' };
  if (password !== '') return { code: RESULT.invalidCredentials, detail: 'invalid credentials' };
  // RFC 4513 §5.1.2
  if (name !== '')
    return { code: RESULT.unwillingToPerform, detail: 'unauthenticated binds are not allowed' };
  return { code: RESULT.success, detail: '' };
}
