/**
 * One SMTP session: smtp-server's connection, with everything that touches mail replaced.
 *
 * From smtp-server it keeps the life cycle of the socket (greeting, idle timer), command dispatch, NOOP, RSET, QUIT, HELP, VRFY
 * and the TLS upgrade. That upgrade installs a new parser, so nothing sent before it is ever read as a command inside TLS.
 * It replaces the parser, half-close, HELO, EHLO, AUTH, MAIL, RCPT, DATA, BDAT, replies and limits.
 *
 * The connection policy is consulted before each command, so a change also applies to open connections. A trusted proxy may
 * name its client with XCLIENT. Devices are identified and restricted by device-session.ts.
 */

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { SMTPServer } from 'smtp-server';
import { SMTPConnection, type SMTPConnectionOptions } from 'smtp-server/lib/smtp-connection.js';
import type { ClientCertificate, SessionInfo, Zone } from '#domain/formats/smtp/envelope.ts';
import type { ClientConnection, CompiledRule } from '#domain/mail/connection-rules/compiled-rules.ts';
import { POLICY_REJECTIONS, type Rejection } from '#domain/mail/connection-rules/rejections.ts';
import { CommandStream } from './command-stream.ts';
import { isPathCommand, parseHeloName, withoutTrailingSpace, withStandardPath } from './command-syntax.ts';
import type { PublishedPolicy } from './connection-policy/policy-file.ts';
import { SessionLog } from './connection-policy/session-log.ts';
import { parseXclient, XCLIENT_ATTRIBUTES, type XclientAttributes } from './connection-policy/xclient.ts';
import type { ReceiveContext, SessionFacts } from './context.ts';
import { type DeviceAuthentication, DeviceSession } from './device-session.ts';
import { readClientCertificate } from './devices/client-certificate.ts';
import { createSaslExchange, type Exchange, MECHANISMS, type Mechanism } from './devices/sasl.ts';
import { mayRequireTls, offeredExtensions } from './ehlo-extensions.ts';
import type { HeaderCheck, IncomingMessage } from './incoming-message.ts';
import { withoutAuthParameter } from './mail-command.ts';
import { MessageTransfer } from './message-transfer.ts';
import {
  checkConnection,
  checkMailFrom,
  checkRcptTo,
  type PolicyInput,
  traceConnection,
} from './policy-checks.ts';
import { REPLIES, type Reply } from './replies.ts';
import { traceRejection } from './trace-records.ts';
import { Transaction } from './transaction.ts';

const ERRORS_MAX = 20; // Since the last accepted message, as in Postfix. Only a dictionary attack causes more.
const HELO_CHARS_MAX = 255; // RFC 5321 §4.5.3.1.2
const PROXY_RULE = 'proxyProtocol of this listener'; // Traced in place of a connection rule's name.

type Done = () => void;

/** The listener's view of a connection. */
export interface Admission {
  readonly connection: ClientConnection;
  /** Whether the listener has a list of peers that includes this address. */
  isListedPeer(address: string): boolean;
  /** Whether this is a load balancer's own address. */
  isBalancer(address: string): boolean;
  /** Runs the checks that were skipped when a load balancer connected. Called when it begins a message. */
  checkBalancer(): Rejection | null;
  /** Counts the connection against this client from now on. Returns false if it has too many. */
  countAs(address: string): boolean;
  /** Stops counting the connection. */
  release(): void;
}

export interface Listener {
  readonly name: string;
  readonly zone: Zone;
  readonly offersTls: boolean;
  readonly requireTls?: boolean | undefined;
  /** Only authenticated devices may send. */
  readonly forDevices?: boolean;
}

export class ReceiveSession extends SMTPConnection {
  readonly #context: ReceiveContext;
  readonly #listener: Listener;
  /** Undefined until it has been read. */
  #certificate: ClientCertificate | null | undefined;
  #helo = '';
  #transaction: Transaction | null = null;
  readonly #transfer: MessageTransfer;
  #errors = 0;
  /** Set if bare LFs end lines. An LF.LF in the message's text could then end it, so what follows must not start a transaction. */
  #isLastTransaction = false;
  /** The facts of a proxied client, which inherits none of this connection's authentication. */
  #proxiedFacts: Partial<SessionInfo> | null = null;
  /** The client that a proxy has named with XCLIENT. */
  #client: XclientAttributes | null = null;
  readonly #device: DeviceSession;
  readonly #admission: Admission;
  readonly #log: SessionLog | null;
  #connection: ClientConnection;
  /** The connection policy from which `#rule` was chosen. */
  #policy: PublishedPolicy | null = null;
  #rule: CompiledRule | null = null;

  constructor(
    server: SMTPServer,
    socket: Socket | TLSSocket,
    options: SMTPConnectionOptions | null | undefined,
    context: ReceiveContext,
    listener: Listener,
    admission: Admission,
  ) {
    super(server, socket, options);
    this.#context = context;
    this.#listener = listener;
    this.#device = new DeviceSession(context.deviceAccess, this, listener.forDevices === true);
    this.#admission = admission;
    this.#connection = admission.connection;
    const { sessionLog = 'none' } = context.policy.current().limits;
    this.#log =
      sessionLog === 'none' || this.#isBalancer ? null : new SessionLog(context.log, this.id, sessionLog);
    this.#transfer = new MessageTransfer(context, {
      reply: (reply) => this.#reply(reply),
      close: () => this.close(),
      divertTo: (consumer) => {
        if (this._parser instanceof CommandStream) this._parser.divertTo(consumer);
      },
      setWaiting: (isWaiting) => {
        this._handlerPending = isWaiting; // Suspends the idle timeout.
      },
      onMessageEnd: (incoming, reply) => this.#onMessageEnd(incoming, reply),
    });
  }

  /** Skips smtp-server's 100 ms wait for early talkers, which would be most of the time that a message takes. */
  override init(): void {
    this._setListeners(() => this.connectionReady());
  }

  override _createParser(): CommandStream {
    const parser = new CommandStream({
      command: (line) => new Promise((resolve) => this._onCommand(line, resolve)),
      lineTooLong: (start) => this.#rejectLine(start, REPLIES.lineTooLong),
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

  /** Whether the client's address is a load balancer's, and so says nothing about the sender. */
  get #isBalancer(): boolean {
    return this.#admission.isBalancer(this.#connection.peer);
  }

  /** Clients inside may use the syntax of old devices and scripts. */
  get #isLenient(): boolean {
    return this.#device.isRequired || this.#sessionFacts().zone === 'inside';
  }

  /** The negotiated version; null without TLS. */
  get #tlsProtocol(): string | null {
    return this.secure && this._socket instanceof TLSSocket ? this._socket.getProtocol() : null;
  }

  /** TLS 1.0 and 1.1 are better than no encryption, but they satisfy no requirement and prove no client (RFC 8996). */
  get #hasModernTls(): boolean {
    return this.#tlsProtocol === 'TLSv1.2' || this.#tlsProtocol === 'TLSv1.3';
  }

  /** True while a message is being received or synced. Shutdown waits for these sessions. */
  get isReceivingMessage(): boolean {
    return this.#transfer.isOpen;
  }

  closeForShutdown(): void {
    this.#reply(REPLIES.stopping);
  }

  #reply(reply: Reply): void {
    if (reply.isAcceptance) this.#log?.countAccepted();
    this.send(reply.code, reply.text, reply.status);
  }

  override send(code: number, data?: string | string[] | null, context?: string | false): void {
    this.#log?.reply(code, [data ?? ''].flat().join(', '));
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

  /** Our replies pass their enhanced code as the context. */
  override _getEnhancedStatusCode(code: number, context?: string | false): string {
    if (typeof context === 'string' && /^\d\.\d+\.\d+$/.test(context)) return context;
    if (code === 421) return REPLIES.tooManyErrors.status;
    return super._getEnhancedStatusCode(code, context);
  }

  override _onTimeout(): void {
    if (this._closing || this._handlerPending) super._onTimeout();
    else this.#reply(REPLIES.idle);
  }

  override _onCommand(raw: Buffer, callback?: Done): void {
    this.#log?.command(raw);
    if (this.#rejectProxyHeader(raw) || this.#interceptByRule(raw)) return void callback?.();
    const line = this.#normaliseSyntax(withoutTrailingSpace(raw));
    if (!this._upgrading && line.some((octet) => octet < 0x20 || octet === 0x7f)) {
      this.#rejectLine(line, REPLIES.controlCharacter);
      callback?.();
    } else super._onCommand(line, callback);
  }

  /** Rejects a PROXY protocol header: the listener has consumed any legitimate one. In version 2, the third line is a single NUL. */
  #rejectProxyHeader(line: Buffer): boolean {
    if (this.#helo !== '' || !/^(PROXY |\0$)/.test(line.toString('latin1', 0, 6))) return false;
    traceConnection(this.#context, this.#connection, REPLIES.proxyProtocolNotAllowed, PROXY_RULE);
    this.#reply(REPLIES.proxyProtocolNotAllowed);
    return true;
  }

  /** Handles XCLIENT, and commands that the connection rule disables. Returns false for any other command. */
  #interceptByRule(command: Buffer): boolean {
    const rule = this._upgrading || this._nextHandler ? null : this.#currentRule();
    if (rule === null) return false;
    const verb = /^[a-z]+/i.exec(command.toString('latin1', 0, 20))?.[0].toUpperCase() ?? '';
    if (verb === 'XCLIENT' && this.#isProxy(rule)) {
      this.#applyXclient(command, rule);
      return true;
    }
    if (!rule.disabledFeatures.has(verb)) return false;
    this.#reject(POLICY_REJECTIONS.command, command, rule);
    if (verb === 'BDAT') this.close(); // What follows is message content, not commands.
    return true;
  }

  #normaliseSyntax(line: Buffer): Buffer {
    if (!isPathCommand(line) || !this.#isLenient) return line;
    // Postfix does not insist on HELO either. A client that has used STARTTLS or XCLIENT knows ESMTP and must greet again.
    if (!this.secure && this.#proxiedFacts === null) this.hostNameAppearsAs ||= 'unknown';
    const { settings, recipients } = this.#context;
    return withStandardPath(line, recipients.homeDomain(settings.hostname) ?? settings.hostname);
  }

  /** Message data follows a BDAT line. An upstream relay treated it as data, so it must not be read as commands here. */
  #rejectLine(line: Buffer, reply: Reply): void {
    this.#reply(reply);
    if (/^bdat/i.test(line.toString('latin1', 0, 4))) this.close();
  }

  override _resetSession(): void {
    super._resetSession();
    this.#transfer.drop();
    this.#transaction = null;
  }

  override _onClose(): void {
    if (!this._closed) {
      this.#admission.release();
      this.#log?.logSummary(this.#sessionFacts());
      // A device is not offered AUTH without TLS, and usually disconnects by itself.
      const greetedWithoutTls = !this.secure && !this._upgrading && this.openingCommand !== false;
      if (this.#device.isRequired && greetedWithoutTls && !this.#isBalancer)
        this.#device.recordRejection(null, 'no-tls');
    }
    // A completely received message is spooled even if the client no longer waits for the reply.
    if (!this._handlerPending) this.#transfer.interrupt();
    super._onClose();
  }

  /** Some commands must end a pipelined group (RFC 2920 §3.1). Anything after them was sent without waiting for our reply. */
  #rejectIfPipelined(): boolean {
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
    if (this.#acceptGreeting(command)) this.send(250, [this.name, ...this.#ehloExtensions()], false);
    callback();
  }

  /** Returns false if the command has been rejected. */
  #acceptGreeting(command: Buffer): boolean {
    const helo = parseHeloName(command);
    if (helo === '' || helo.length > HELO_CHARS_MAX || (helo.includes(' ') && !this.#isLenient)) {
      this.#reply(REPLIES.syntax);
      return false;
    }
    if (this.#rejectIfPipelined()) return false;
    this.#helo = helo;
    this.hostNameAppearsAs = helo;
    this._resetSession(); // Acts like RSET (RFC 5321 §4.1.4).
    return true;
  }

  /** The extensions in the reply to EHLO. */
  #ehloExtensions(): string[] {
    const { sizeBytesMax, recipientsMax } = this.#context.settings.receive;
    const isLocalHost = this.remoteAddress === this.localAddress;
    const extensions = offeredExtensions({
      sizeBytesMax,
      recipientsMax,
      startTls: this.#listener.offersTls && !this.secure,
      requireTls: this.#hasModernTls && mayRequireTls(this.#listener, isLocalHost),
    });
    if (this.#device.isRequired && this.secure && !this.#device.isAuthenticated)
      extensions.push(`AUTH ${MECHANISMS.join(' ')}`);
    const rule = this.#currentRule();
    if (rule === null) return extensions;
    const offered = extensions.filter((line) => !rule.disabledFeatures.has(line.split(' ')[0] ?? ''));
    return this.#isProxy(rule) ? [...offered, `XCLIENT ${XCLIENT_ATTRIBUTES.join(' ')}`] : offered;
  }

  /** The server may gain or lose its certificate during a session. The session keeps the STARTTLS offer that it began with. */
  override _isSupported(command: string): boolean {
    if (command === 'STARTTLS' && !this.#listener.offersTls) return false;
    return super._isSupported(command);
  }

  override handler_STARTTLS(command: Buffer, callback: Done): void {
    this.#helo = '';
    if (this._socket.readableEnded) {
      this.close(); // No handshake can follow.
      callback();
    } else super.handler_STARTTLS(command, callback);
  }

  /** The connection policy decides first, then the restrictions of a device, then the transaction itself. */
  override handler_MAIL(command: Buffer, callback: Done): void {
    const rejection = this.#isBalancer ? this.#admission.checkBalancer() : null;
    if (rejection !== null) {
      this.#reject(rejection, command, null);
      return void callback();
    }
    const input = this.#transaction ? null : this.#policyInput();
    this.#checkPolicy(input, checkMailFrom, command, callback, () => {
      if (this.#transaction) this.#reply(REPLIES.nestedMail);
      else this.#mailFrom(withoutAuthParameter(command));
      if (input?.rule?.rule.received) this.#transaction?.addHeaderCheck(createReceivedCheck(input.rule));
      callback();
    });
  }

  #mailFrom(command: Buffer): void {
    const deviceAuth = this.#identifyDevice(this.#connectionFacts());
    const rejection = this.#device.checkMail(command, deviceAuth?.device ?? null);
    if (rejection !== null) {
      traceRejection(this.#context, this.#sessionFacts(), { reply: rejection, command, sender: null });
      this.#reply(rejection);
    } else if (this.#isLastTransaction) this.#reply(REPLIES.oneMessageOnly);
    else if (!this.#context.acceptsMail()) this.#reply(REPLIES.notAccepting);
    else {
      this.#beginTransaction(command);
      if (deviceAuth) this.#transaction?.addHeaderCheck(this.#device.headerCheck(deviceAuth));
    }
  }

  /** Begins a transaction or resumes an interrupted one, and replies to MAIL. */
  #beginTransaction(command: Buffer): void {
    const requireTls = this.secure && this.#ehloExtensions().includes('REQUIRETLS');
    const started = Transaction.begin(command, { requireTls }, this.#sessionFacts(), this.#context);
    if (!started.ok) {
      this.#reply(started.reply);
      return;
    }
    const resumed = this.#transfer.resume(started.transaction);
    this.#transaction = resumed?.transaction ?? started.transaction;
    // RFC 1845 §5: the offset comes first, so there is no enhanced code.
    if (resumed) this.send(355, `${resumed.offset} is the transaction offset`, false);
    else this.#reply(started.reply);
  }

  override handler_RCPT(command: Buffer, callback: Done): void {
    const input = this.#transaction ? this.#policyInput() : null;
    this.#checkPolicy(input, checkRcptTo, command, callback, () => this.#rcptTo(command, callback));
  }

  #rcptTo(command: Buffer, callback: Done): void {
    const transaction = this.#transaction;
    if (transaction && !this.#transfer.isOpen) {
      void this.#addRecipient(transaction, command).then(callback);
      return;
    }
    if (!transaction) this.#reply(REPLIES.mailFirst);
    else this.#reply(transaction.hasRecipient(command) ? REPLIES.recipientOk : REPLIES.transferInProgress);
    callback();
  }

  async #addRecipient(transaction: Transaction, command: Buffer): Promise<void> {
    this._handlerPending = true; // Suspends the idle timeout while the client waits for us.
    const reply = await transaction.addRecipient(command);
    this._handlerPending = false;
    this.#reply(reply);
  }

  override handler_DATA(command: Buffer, callback: Done): void {
    const rejection =
      (command.length === 'DATA'.length ? this.#checkSequence() : REPLIES.syntax) ??
      (this.#transaction?.isBinary ? REPLIES.binaryRequiresBdat : null);
    if (rejection !== null) this.#reply(rejection);
    else if (this.#transfer.isChunked) this.#reply(REPLIES.transferInProgress);
    else if (!this.#rejectIfPipelined()) {
      const lfEndsLines = this._parser instanceof CommandStream && this._parser.endedWithBareLf;
      this.#isLastTransaction = lfEndsLines;
      this.#transfer.receiveData(this.#transaction!, lfEndsLines);
      this.send(354, 'End data with <CR><LF>.<CR><LF>');
    }
    callback();
  }

  /** RFC 3030 §2. smtp-server finds handlers by name. */
  handler_BDAT(command: Buffer, callback: Done): void {
    const rejection = this.hostNameAppearsAs && this.#helo !== '' ? this.#checkSequence() : REPLIES.heloFirst;
    this.#transfer.receiveChunk(command, this.#transaction, rejection, callback);
  }

  /** RFC 1985 §5. */
  handler_ETRN(command: Buffer, callback: Done): void {
    const rejection = this.hostNameAppearsAs ? REPLIES.nestedMail : REPLIES.heloFirst;
    const isIdle = this.hostNameAppearsAs && !this.#transaction;
    const pendingReply = isIdle
      ? this.#context.etrn(command, this.#sessionFacts())
      : Promise.resolve(rejection);
    void pendingReply.then((reply) => this.#reply(reply)).then(callback);
  }

  /** Returns the rejection if the message cannot be sent now. */
  #checkSequence(): Reply | null {
    if (!this.#transaction) return REPLIES.mailFirst;
    // The client may have connected while the gateway was still ready.
    const { acceptsMail, replicator, lacksReplicaTarget } = this.#context;
    if (!this.#transfer.isOpen && (!acceptsMail() || !replicator.isAccepting() || lacksReplicaTarget()))
      return REPLIES.notAccepting;
    return this.#transaction.hasRecipients ? null : REPLIES.recipientFirst;
  }

  #onMessageEnd(incoming: IncomingMessage | null, reply: Reply): void {
    if (reply.code < 300) this.#errors = 0;
    if (incoming) this.#transaction?.traceEnd(incoming, reply);
    this._resetSession();
    this.#reply(reply);
    if (this.#context.isStopping()) this.closeForShutdown();
  }

  /** The session's attributes, including device authentication. A message gets a snapshot at its MAIL command. */
  #sessionFacts(): SessionFacts {
    const facts = this.#connectionFacts();
    const deviceAuth = this.#identifyDevice(facts);
    return deviceAuth
      ? { ...facts, zone: 'inside', authenticatedAs: deviceAuth.device.name, provenBy: deviceAuth.method }
      : facts;
  }

  /** The session facts without device authentication. */
  #connectionFacts(): SessionFacts {
    const cipher = this.tlsOptions || null;
    if (this.#certificate === undefined && this.#hasModernTls)
      this.#certificate = readClientCertificate(this._socket);
    return {
      sessionId: this.id,
      listener: this.#listener.name,
      zone: this.#listener.zone,
      peerAddress: this.remoteAddress,
      peerPort: this.remotePort,
      localPort: this.localPort,
      helo: this.#helo,
      esmtp: this.openingCommand === 'EHLO',
      tls: cipher && { protocol: this.#tlsProtocol ?? cipher.version, cipher: cipher.name },
      ...(this.#rule?.rule.tls === 'required' && { isTlsRequired: true }),
      authenticatedAs: null,
      ...(this.#proxiedFacts ?? (this.#certificate && { clientCertificate: this.#certificate })),
      ...(this.#isBalancer && { zone: 'outside', authenticatedAs: null }),
    };
  }

  // Device authentication

  #identifyDevice(facts: SessionFacts): DeviceAuthentication | null {
    return this.#isBalancer ? null : this.#device.identify(facts);
  }

  /** RFC 4954 §4. */
  override handler_AUTH(command: Buffer, callback: Done): void {
    const [, requested = '', initial, ...extra] = command.toString('latin1').split(/ +/);
    const mechanism = MECHANISMS.find((candidate) => candidate === requested.toUpperCase());
    const rejection = this.#checkAuth(mechanism) ?? (extra.length > 0 ? REPLIES.syntax : null);
    if (rejection !== null || mechanism === undefined) {
      this.#reply(rejection ?? REPLIES.unknownMechanism);
      callback();
      return;
    }
    const exchange = createSaslExchange(mechanism, this.#context.deviceAccess.passwords, this.remoteAddress);
    void this.#authStep(exchange, initial === undefined ? null : Buffer.from(initial), callback);
  }

  #checkAuth(mechanism: Mechanism | undefined): Reply | null {
    if (!this.secure) return REPLIES.tlsFirst;
    if (this.#isBalancer) return REPLIES.authTemporaryFailure;
    if (this.#device.isAuthenticated || this.#transaction) return REPLIES.alreadyAuthenticated;
    return mechanism === undefined ? REPLIES.unknownMechanism : null;
  }

  /** `response` is still in base64, where `=` means an empty response. */
  async #authStep(exchange: Exchange, response: Buffer | null, callback: Done): Promise<void> {
    const text = response?.toString('latin1') ?? null;
    if (text === '*') this.#reply(REPLIES.authCancelled);
    else if (text !== null && !/^(?:[A-Za-z0-9+/]*={0,2})$/.test(text)) this.#reply(REPLIES.syntax);
    else {
      const step = await exchange(text === null ? null : Buffer.from(text, 'base64'));
      if (step === 'malformed') this.#reply(REPLIES.syntax);
      else if ('challenge' in step) {
        this._nextHandler = (line, next) => void this.#authStep(exchange, line, next);
        this.send(334, Buffer.from(step.challenge).toString('base64'), false);
      } else this.#reply(this.#device.finishAuth(step.name, step.outcome));
    }
    callback();
  }

  // Connection policy and XCLIENT

  /** Calls `proceed` unless the policy rejects the command; synchronously when no policy applies. */
  #checkPolicy(
    input: PolicyInput | null,
    check: typeof checkMailFrom,
    command: Buffer,
    callback: Done,
    proceed: () => void,
  ): void {
    if (input === null) {
      proceed();
      return;
    }
    void check(this.#context, input, command)
      .catch((error: Error) => {
        this.#context.log.error({ error: error.message }, 'connection policy check failed');
        return REPLIES.localError; // Without a reply the client would wait for minutes.
      })
      .then((rejection) => {
        if (!rejection) return proceed();
        this.#reject(rejection, command, input.rule);
        callback();
      });
  }

  #currentRule(): CompiledRule | null {
    const policy = this.#context.policy.current();
    if (policy !== this.#policy) {
      this.#policy = policy;
      this.#rule = policy.findRule?.(this.#connection) ?? null;
    }
    return this.#rule;
  }

  /**
   * After XCLIENT, the proxy may relay its client's commands verbatim. That client is a proxy only if the rule lists
   * its address.
   */
  #isProxy({ rule: { xclient, peers } }: CompiledRule): boolean {
    return xclient !== undefined && !this.#isBalancer && (this.#client === null || peers !== undefined);
  }

  /** Returns null if neither a rule nor a DNS check applies. */
  #policyInput(): PolicyInput | null {
    const rule = this.#currentRule();
    const { dns } = this.#context.policy.current().limits;
    if (rule === null && dns === undefined) return null;
    return { rule, facts: this.#sessionFacts(), isSecure: this.#hasModernTls };
  }

  #reject(rejection: Rejection, command: Buffer, rule: CompiledRule | null): void {
    const sender = this.#transaction?.sender ?? null;
    traceRejection(this.#context, this.#sessionFacts(), {
      reply: rejection,
      command,
      sender,
      rule: rule?.rule.name,
    });
    this.#reply(rejection);
  }

  /**
   * Restarts the session as the proxied client. The rule for that client's address decides whether XCLIENT is allowed
   * again, because a proxy may relay its commands.
   */
  #applyXclient(command: Buffer, { rule }: CompiledRule): void {
    // Not after AUTH: the authenticated identity must not carry over to another client.
    const isOutOfSequence = this.#transaction !== null || this.#device.isAuthenticated;
    const attributes = isOutOfSequence ? null : parseXclient(command.toString('utf8').trimEnd());
    if (attributes === null) {
      this.#reply(isOutOfSequence ? REPLIES.nestedMail : REPLIES.syntax);
      return;
    }
    const isNewClient = attributes.address !== undefined && this.#client?.address !== undefined;
    // Nothing carries over from a previous client.
    const client: XclientAttributes = isNewClient ? attributes : { ...this.#client, ...attributes };
    this.#client = client;
    const { peer, localAddress, localPort } = this.#connection;
    this.#connection = {
      ...this.#connection,
      peer: client.address === undefined ? peer : (client.address ?? 'unknown'),
      localAddress: client.localAddress ?? localAddress,
      localPort: client.localPort ?? localPort,
    };
    this.#policy = null;
    this.remoteAddress = this.#connection.peer;
    this.remotePort = client.port ?? this.remotePort;
    this.localPort = this.#connection.localPort;
    this.#proxiedFacts = this.#toProxiedFacts(client, rule);
    this.hostNameAppearsAs = false; // The client must send EHLO again.
    this.openingCommand = false;
    this._resetSession();
    if (attributes.address === undefined) this._sendGreeting();
    else this.#greetNewAddress();
  }

  #toProxiedFacts(
    { address, name, login, helo, isExtended }: XclientAttributes,
    { xclient }: CompiledRule['rule'],
  ): Partial<SessionInfo> {
    const isAuthenticated = xclient === 'login' && typeof login === 'string';
    const isListedPeer = address === undefined || (address !== null && this.#admission.isListedPeer(address));
    return {
      zone: isAuthenticated || (this.#listener.zone === 'inside' && isListedPeer) ? 'inside' : 'outside',
      authenticatedAs: isAuthenticated ? login : null,
      ...(typeof name === 'string' && { peerName: name }),
      ...(typeof helo === 'string' && { helo }),
      ...(isExtended !== undefined && { esmtp: isExtended }),
    };
  }

  /** A new client address must pass the same checks as a new connection. */
  #greetNewAddress(): void {
    const rejection =
      checkConnection(this.#context, this.#connection) ??
      (this.#admission.countAs(this.#connection.peer) ? null : REPLIES.tooManyConnections);
    if (rejection === null) this._sendGreeting();
    else {
      this.#reply(rejection);
      this.close();
    }
  }
}

const createReceivedCheck =
  (rule: CompiledRule): HeaderCheck =>
  (header) => {
    const lines = header
      .toString('latin1')
      .replace(/\r\n[ \t]+/g, ' ')
      .split('\r\n');
    return rule.checkReceived(lines.filter((line) => /^received[ \t]*:/i.test(line)));
  };
