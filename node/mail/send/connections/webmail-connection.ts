/**
 * A connection to a webmail server that behaves like an SMTP connection, with one HTTP request per message.
 *
 * A message that got no response is sent again, and the server deduplicates it.
 */

import { Agent, type IncomingMessage, request } from 'node:http';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import type { WebmailTls } from '#node/mail/routing/mailer-table.ts';
import {
  type DeliveryResult,
  localResult,
  parseReplyResult,
} from '#node/mail/smtp-client/delivery-result.ts';
import type { DialedConnection } from '#node/mail/smtp-client/dial-host.ts';
import type { TransactionResult } from '#node/mail/smtp-client/transaction.ts';
import type { NextHopCapabilities, Transmission } from '#node/mail/smtp-client/transmission.ts';
import { DELIVERY_BYTES_MAX, DELIVERY_PATH } from '#node/partners/webmail/protocol/delivery.ts';
import { httpClientStream } from '#node/platform/http/client-stream.ts';
import { OUTDATED_SERVER } from '#node/storage/queue/queue-answer.ts';
import { upgradeToPinnedTls } from '../webmail/webmail-tls.ts';
import { type Connection, ConnectionError, type ConnectionSettings } from './connection.ts';

const RESPONSE_TIMEOUT_MS = 600_000; // As for the final dot of SMTP (RFC 5321 §4.5.3.2.6).
const RESPONSE_CHARS_MAX = 300;
const PREFIX_BYTES_MAX = 64 * 1024; // Room for the metadata that precedes the message.

/** Maps the server's HTTP statuses to SMTP replies. */
const REPLIES: Readonly<Record<number, string>> = {
  204: '250 2.0.0 delivered to the mailbox',
  400: `451 4.3.3 ${OUTDATED_SERVER}`,
  403: '454 4.7.0 the webmail server does not know this gateway',
  413: '552 5.3.4 too large for the webmail server',
  507: '452 4.3.1 the disk of the webmail server is full',
};

const CAPABILITIES: NextHopCapabilities = {
  dsn: true, // This is final delivery, so no `relayed` report is needed.
  eightBitMime: true,
  binaryMime: true,
  smtpUtf8: true,
  requireTls: true,
  sizeBytesMax: DELIVERY_BYTES_MAX - PREFIX_BYTES_MAX,
};

/** The content could not be read to its end. */
class UnreadableContentError extends Error {}

export async function openWebmailConnection(
  dialled: DialedConnection,
  tls: WebmailTls,
  settings: Pick<ConnectionSettings, 'idleTimeoutMs'>,
): Promise<Connection> {
  const socket = await upgradeToPinnedTls(dialled.socket, tls, settings.idleTimeoutMs).catch(
    (error: Error) => {
      throw new ConnectionError(
        localResult('deferred', '4.7.5', `webmail server: ${error.message}`),
        true,
        '',
      );
    },
  );
  return new WebmailConnection(socket, dialled);
}

class WebmailConnection implements Connection {
  readonly server: Connection['server'];
  readonly nextHop: string;
  readonly tls: string;
  readonly proof = null;
  readonly certificateError = null;
  readonly capabilities = CAPABILITIES;
  readonly openedAtMs = performance.now();
  readonly #socket: TLSSocket;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  #sentCount = 0;

  constructor(socket: TLSSocket, { hostname, address, port }: DialedConnection) {
    this.#socket = socket;
    this.#agent.createConnection = () => httpClientStream(socket);
    socket.on('error', () => {}); // The close that follows fails any request in progress.
    this.server = { name: hostname, address, mxDomain: null };
    this.nextHop = `webmail ${hostname}[${address}]:${port}`;
    this.tls = `${socket.getProtocol()} ${socket.getCipher().name}`;
  }

  get usable(): boolean {
    return !this.#socket.destroyed && this.#socket.writable;
  }

  get sentCount(): number {
    return this.#sentCount;
  }

  async deliver(
    { addresses }: Transmission,
    content: Buffer | Readable,
    sizeBytes: number,
  ): Promise<TransactionResult> {
    const isFirst = this.#sentCount === 0;
    this.#sentCount += 1;
    const forAllRecipients = (result: DeliveryResult): DeliveryResult[] => addresses.map(() => result);
    try {
      const { response, isFullySent } = await post(this.#agent, content, sizeBytes);
      const { statusCode = 0 } = response;
      const responseText = (await text(response)).slice(0, RESPONSE_CHARS_MAX);
      if (!isFullySent()) this.#socket.destroy(); // Rejected before the end: the remaining data would not be a valid request.
      const reply =
        REPLIES[statusCode] ?? `451 4.3.0 the webmail server returned ${statusCode}: ${responseText}`;
      return { results: forAllRecipients(parseReplyResult(reply, false)), termination: 'replied' };
    } catch (error) {
      this.#socket.destroy();
      const result = localResult('deferred', '4.4.2', `lost connection: ${(error as Error).message}`);
      if (error instanceof UnreadableContentError)
        return { results: forAllRecipients(result), termination: 'unreadable' };
      return { results: forAllRecipients(result), termination: isFirst ? 'lost' : 'lost-before-data' };
    } finally {
      if (!Buffer.isBuffer(content)) content.destroy(); // Releases the underlying file in all cases.
    }
  }

  onEnd(listener: () => void): void {
    this.#socket.once('close', listener);
  }

  quit(): void {
    this.#socket.end();
  }

  drop(): void {
    this.#socket.destroy();
  }
}

/** `isFullySent` reports whether the entire message was sent. */
function post(
  agent: Agent,
  content: Buffer | Readable,
  sizeBytes: number,
): Promise<{ response: IncomingMessage; isFullySent: () => boolean }> {
  return new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/octet-stream', 'content-length': sizeBytes };
    const httpRequest = request({
      agent,
      method: 'POST',
      path: DELIVERY_PATH,
      headers,
      timeout: RESPONSE_TIMEOUT_MS,
    });
    httpRequest.once('response', (response) =>
      resolve({ response, isFullySent: () => httpRequest.writableFinished }),
    );
    httpRequest.once('error', reject);
    httpRequest.once('timeout', () => httpRequest.destroy(new Error('no answer in time')));
    if (Buffer.isBuffer(content)) httpRequest.end(content);
    else
      content
        .once('error', ({ message }) => httpRequest.destroy(new UnreadableContentError(message)))
        .pipe(httpRequest);
  });
}
