/**
 * One SMTP session: smtp-server's connection with everything that touches mail replaced by ours.
 *
 * Kept of smtp-server 3.21: life of the socket (greeting, idle timer), dispatch of commands, NOOP,
 * RSET, QUIT, HELP, VRFY, and the TLS upgrade, which gives the new TLS session a new parser, so that nothing sent
 * before it is ever read as a command in it. Ours: parser, half-close, HELO, EHLO, MAIL, RCPT, DATA, BDAT, replies, limits.
 */
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { SMTPServer } from 'smtp-server';
import { SMTPConnection, type SMTPConnectionOptions } from 'smtp-server/lib/smtp-connection.js';
import type { ClientCertificate, SessionFacts, Zone } from '#domain/formats/smtp/envelope.ts';
import { heloOf, withoutEndSpace } from './command-line.ts';
import { CommandStream } from './command-stream.ts';
import type { ReceiveContext } from './context.ts';
import { mayRequireTls, offeredExtensions } from './extensions.ts';
import { clientCertificateOf } from './inside/client-certificate.ts';
import { isPathCommand, withStandardPath } from './lenient-path.ts';
import type { MailIntake } from './mail-intake.ts';
import { MessageTransfer } from './message-transfer.ts';
import { REPLIES, type Reply } from './replies.ts';
import { Transaction } from './transaction.ts';

const ERRORS_MAX = 20; // Since the last mail taken, as Postfix: no real client makes more, a dictionary attack does.
const HELO_CHARS_MAX = 255; // RFC 5321 §4.5.3.1.2

type Done = () => void;

export interface Listener {
  readonly name: string;
  readonly zone: Zone;
  readonly offersTls: boolean;
  readonly requireTls?: boolean | undefined;
  /** Only for devices that prove who they are. */
  readonly forDevices?: boolean;
}

export class ReceiveSession extends SMTPConnection {
  readonly #context: ReceiveContext;
  protected readonly listener: Listener;
  /** Undefined: not looked at yet. */
  #certificate: ClientCertificate | null | undefined;
  #helo = '';
  #transaction: Transaction | null = null;
  readonly #message: MessageTransfer;
  #errors = 0;
  /** A message could end at LF.LF, which its author may have written: the rest must not start another transaction. */
  #isLastTransaction = false;
  /** Facts of another client, for whom a proxy speaks: he has none of the proofs of this connection. */
  protected speaksFor: Partial<SessionFacts> | null = null;

  constructor(
    server: SMTPServer,
    socket: Socket | TLSSocket,
    options: SMTPConnectionOptions | null | undefined,
    context: ReceiveContext,
    listener: Listener,
  ) {
    super(server, socket, options);
    this.#context = context;
    this.listener = listener;
    this.#message = new MessageTransfer(context, {
      reply: (reply) => this.#reply(reply),
      close: () => this.close(),
      divertTo: (taker) => {
        if (this._parser instanceof CommandStream) this._parser.divertTo(taker);
      },
      setWaiting: (waits) => {
        this._handlerPending = waits; // No idle timeout meanwhile.
      },
      ended: (intake, reply) => this.#messageEnded(intake, reply),
    });
  }

  /** No wait for early talkers: the 100 ms that smtp-server waits would be most of a mail's time. */
  override init(): void {
    this._setListeners(() => this.connectionReady());
  }

  override _createParser(): CommandStream {
    const parser = new CommandStream({
      command: (line) => new Promise((resolve) => this._onCommand(line, resolve)),
      lineTooLong: (start) => this.#refuseLine(start, REPLIES.lineTooLong),
      bareLineFeed: () => {
        if (this.#isLenient) return true;
        this.#reply(REPLIES.bareLineFeed);
        this.close();
        return false;
      },
    });
    // A client may close its side after its last command, as Exim does. It still gets every reply (RFC 1047), or it would
    // send the message again. During a TLS handshake no parser is attached, and the socket closes at once.
    parser.on('pipe', (socket: Socket) => {
      socket.allowHalfOpen = true;
    });
    parser.on('unpipe', (socket: Socket) => {
      socket.allowHalfOpen = false;
    });
    parser.on('finish', () => {
      if (parser === this._parser) this.close();
    });
    return parser;
  }

  /** Clients inside may use the syntax of old devices and scripts. */
  get #isLenient(): boolean {
    return this.listener.forDevices === true || this.sessionFacts().zone === 'inside';
  }

  /** The negotiated version; null without TLS. */
  get #tlsProtocol(): string | null {
    return this.secure && this._socket instanceof TLSSocket ? this._socket.getProtocol() : null;
  }

  /** TLS 1.0 and 1.1 are better than no encryption, but they satisfy no requirement and prove no client (RFC 8996). */
  protected get hasCurrentTls(): boolean {
    return this.#tlsProtocol === 'TLSv1.2' || this.#tlsProtocol === 'TLSv1.3';
  }

  protected get context(): ReceiveContext {
    return this.#context;
  }

  protected reply(reply: Reply): void {
    this.#reply(reply);
  }

  protected get transaction(): Transaction | null {
    return this.#transaction;
  }

  /** True while octets of a message come in or its fsync runs: the stop waits for these. */
  get receivesMessage(): boolean {
    return this.#message.isOpen;
  }

  refuseFurther(): void {
    this.#reply(REPLIES.stopping);
  }

  #reply(reply: Reply): void {
    this.send(reply.code, reply.text, reply.status);
  }

  override send(code: number, data?: string | string[] | null, context?: string | false): void {
    this.#write(code, data, context);
    if (code < 500) return;
    this.#errors += 1;
    if (this.#errors === ERRORS_MAX) {
      const { tooManyErrors } = REPLIES;
      this.#write(tooManyErrors.code, tooManyErrors.text, tooManyErrors.status);
    }
  }

  /** Replaces smtp-server's `send`, which writes nothing to a half-closed connection. */
  #write(code: number, data?: string | string[] | null, context?: string | false): void {
    const status = this._getEnhancedStatusCode(code, context);
    const lines = [data ?? ''].flat().map((text, i, all) => {
      const start = `${code}${i < all.length - 1 ? '-' : ' '}${status ? `${status} ` : ''}`;
      return `${start}${text.replace(/[\x00-\x1f\x7f-\x9f]/g, ' ')}\r\n`;
    });
    if (!this._upgrading && this._socket.writable) this._socket.write(lines.join(''));
    if (code === 421) this.close();
  }

  /** Our replies bring their own code as the context. */
  override _getEnhancedStatusCode(code: number, context?: string | false): string {
    if (typeof context === 'string' && /^\d\.\d+\.\d+$/.test(context)) return context;
    if (code === 421) return REPLIES.tooManyErrors.status;
    return super._getEnhancedStatusCode(code, context);
  }

  override _onTimeout(): void {
    if (this._closing || this._handlerPending) super._onTimeout();
    else this.#reply(REPLIES.idle);
  }

  override _onCommand(said: Buffer, callback?: Done): void {
    const line = this.#inStandardSyntax(withoutEndSpace(said));
    if (!this._upgrading && line.some((octet) => octet < 0x20 || octet === 0x7f)) {
      this.#refuseLine(line, REPLIES.controlCharacter);
      callback?.();
      return;
    }
    super._onCommand(line, callback);
  }

  #inStandardSyntax(line: Buffer): Buffer {
    if (!isPathCommand(line) || !this.#isLenient) return line;
    // Postfix does not insist on HELO either. A client that has used STARTTLS or XCLIENT knows ESMTP and must greet again.
    if (!this.secure && this.speaksFor === null) this.hostNameAppearsAs ||= 'unknown';
    const { settings, recipients } = this.#context;
    return withStandardPath(line, recipients.homeDomain(settings.hostname) ?? settings.hostname);
  }

  /** Behind a BDAT follow octets of a mail. Whoever has passed it on has read them so: they must not be commands here. */
  #refuseLine(line: Buffer, reply: Reply): void {
    this.#reply(reply);
    if (/^bdat/i.test(line.toString('latin1', 0, 4))) this.close();
  }

  override _resetSession(): void {
    super._resetSession();
    this.#message.drop();
    this.#transaction = null;
  }

  /** A message whose end has come is finished also when nobody waits for the answer any more. */
  override _onClose(): void {
    if (!this._handlerPending) this.#message.cut();
    super._onClose();
  }

  /** RFC 2920 §3.1: some commands end a group. What is sent behind them was not written for our answer. */
  #isPipelined(): boolean {
    if (!(this._parser instanceof CommandStream) || !this._parser.hasMore) return false;
    this.#reply(REPLIES.pipelined);
    this.close();
    return true;
  }

  override handler_HELO(command: Buffer, callback: Done): void {
    if (this.#acceptGreeting(command)) this.send(250, this.name, false);
    callback();
  }

  override handler_EHLO(command: Buffer, callback: Done): void {
    if (this.#acceptGreeting(command)) this.send(250, [this.name, ...this.offers()], false);
    callback();
  }

  /** Returns false if the command has been rejected. */
  #acceptGreeting(command: Buffer): boolean {
    const helo = heloOf(command);
    if (helo === '' || helo.length > HELO_CHARS_MAX || (helo.includes(' ') && !this.#isLenient)) {
      this.#reply(REPLIES.syntax);
      return false;
    }
    if (this.#isPipelined()) return false;
    this.#helo = helo;
    this.hostNameAppearsAs = helo;
    this._resetSession(); // RFC 5321 §4.1.4: as RSET.
    return true;
  }

  protected offers(): string[] {
    const { sizeBytesMax, recipientsMax } = this.#context.settings.receive;
    const isOwnMachine = this.remoteAddress === this.localAddress;
    return offeredExtensions({
      sizeBytesMax,
      recipientsMax,
      startTls: this.listener.offersTls && !this.secure,
      requireTls: this.hasCurrentTls && mayRequireTls(this.listener, isOwnMachine),
    });
  }

  override handler_STARTTLS(command: Buffer, callback: Done): void {
    this.#helo = '';
    if (this._socket.readableEnded) {
      this.close(); // No handshake can follow.
      callback();
    } else super.handler_STARTTLS(command, callback);
  }

  override handler_MAIL(command: Buffer, callback: Done): void {
    if (this.#transaction) this.#reply(REPLIES.nestedMail);
    else if (this.#isLastTransaction) this.#reply(REPLIES.oneMessageOnly);
    else if (!this.#context.takesMail()) this.#reply(REPLIES.notAccepting);
    else {
      const requireTls = this.secure && this.offers().includes('REQUIRETLS');
      const begun = Transaction.begin(command, { requireTls }, this.sessionFacts(), this.#context);
      const resumed = begun.ok ? this.#message.resume(begun.transaction) : null;
      if (begun.ok) this.#transaction = resumed?.transaction ?? begun.transaction;
      // RFC 1845 §5: the offset comes first, so there is no enhanced code.
      if (resumed) this.send(355, `${resumed.offset} is the transaction offset`, false);
      else this.#reply(begun.reply);
    }
    callback();
  }

  override handler_RCPT(command: Buffer, callback: Done): void {
    if (!this.#transaction) this.#reply(REPLIES.mailFirst);
    else if (this.#message.isOpen) {
      this.#reply(this.#transaction.knows(command) ? REPLIES.recipientOk : REPLIES.messageBegun);
    } else {
      void this.#addRecipient(this.#transaction, command).then(callback);
      return;
    }
    callback();
  }

  async #addRecipient(transaction: Transaction, command: Buffer): Promise<void> {
    this._handlerPending = true; // The client waits for us: no idle timeout.
    const reply = await transaction.addRecipient(command);
    this._handlerPending = false;
    this.#reply(reply);
  }

  override handler_DATA(command: Buffer, callback: Done): void {
    const missing =
      this.#missingFor(command.length === 4) ?? (this.#transaction?.isBinary ? REPLIES.binaryByData : null);
    if (missing !== null) this.#reply(missing);
    else if (this.#message.isChunked) this.#reply(REPLIES.messageBegun);
    else if (!this.#isPipelined()) {
      const lfEndsLines = this._parser instanceof CommandStream && this._parser.endedWithBareLf;
      this.#isLastTransaction = lfEndsLines;
      this.#message.takeData(this.#transaction!, lfEndsLines);
      this.send(354, 'End data with <CR><LF>.<CR><LF>');
    }
    callback();
  }

  /** RFC 3030 §2. Found by smtp-server by its name. */
  handler_BDAT(command: Buffer, callback: Done): void {
    const missing = this.hostNameAppearsAs && this.#helo !== '' ? this.#missingFor(true) : REPLIES.heloFirst;
    this.#message.takeChunk(command, this.#transaction, missing, callback);
  }

  /** RFC 1985 §5. Found by smtp-server by its name. */
  handler_ETRN(command: Buffer, callback: Done): void {
    const refusal = this.hostNameAppearsAs ? REPLIES.nestedMail : REPLIES.heloFirst;
    const isFree = this.hostNameAppearsAs && !this.#transaction;
    const answer = isFree ? this.#context.startQueue(command, this.sessionFacts()) : Promise.resolve(refusal);
    void answer.then((reply) => this.#reply(reply)).then(callback);
  }

  #missingFor(syntaxOk: boolean): Reply | null {
    if (!syntaxOk) return REPLIES.syntax;
    if (!this.#transaction) return REPLIES.mailFirst;
    if (!this.#message.isOpen && !this.#context.takesMail()) return REPLIES.notAccepting;
    return this.#transaction.hasRecipients ? null : REPLIES.recipientFirst;
  }

  #messageEnded(intake: MailIntake | null, reply: Reply): void {
    if (reply.code < 300) this.#errors = 0;
    if (intake) this.#transaction?.traceEnd(intake, reply);
    this._resetSession();
    this.#reply(reply);
    if (this.#context.isStopping()) this.refuseFurther();
  }

  /** What the connection says and proves; a mail gets them as they are at its MAIL. */
  protected sessionFacts(): Omit<SessionFacts, 'receivedAtMs'> {
    const cipher = this.tlsOptions || null;
    if (this.#certificate === undefined && this.hasCurrentTls)
      this.#certificate = clientCertificateOf(this._socket);
    return {
      sessionId: this.id,
      listener: this.listener.name,
      zone: this.listener.zone,
      peerAddress: this.remoteAddress,
      peerPort: this.remotePort,
      localPort: this.localPort,
      helo: this.#helo,
      esmtp: this.openingCommand === 'EHLO',
      tls: cipher && { protocol: this.#tlsProtocol ?? cipher.version, cipher: cipher.name },
      authenticatedAs: null,
      ...(this.speaksFor ?? (this.#certificate && { clientCertificate: this.#certificate })),
    };
  }
}
