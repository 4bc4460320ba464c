/**
 * A session that asks the door before each step, and in which a proxy of ours may say for whom it speaks.
 *
 * The rules are those of the moment: a change works from the next command on, also in a connection that stays open.
 */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { SMTPServer } from 'smtp-server';
import type { SMTPConnectionOptions } from 'smtp-server/lib/smtp-connection.js';
import type { SessionFacts } from '#domain/formats/smtp/envelope.ts';
import type { CompiledRule, Visit } from '#domain/mail/connection-rules/compiled-rules.ts';
import { DOOR_REFUSALS, type Refusal } from '#domain/mail/connection-rules/refusals.ts';
import type { ReceiveContext } from './context.ts';
import { SessionLog } from './door/session-log.ts';
import type { ToldDoor } from './door/told-door.ts';
import { type NamedClient, readXclient, XCLIENT_ATTRIBUTES } from './door/xclient.ts';
import { connectionRefusal, type Judged, mailRefusal, recipientRefusal } from './door-judge.ts';
import type { HeaderJudge } from './mail-intake.ts';
import { ProvenSession } from './proven-session.ts';
import { REPLIES } from './replies.ts';
import type { Listener } from './session.ts';
import { traceRefusal } from './transaction.ts';

type Done = () => void;

/** What the server knows of a connection and the session does not. */
export interface Entrance {
  readonly visit: Visit;
  /** The listener takes its peers by address, and this is one of them. */
  isNamedPeer(address: string): boolean;
  /** The connection counts as one of this client from now on; false: it has too many. */
  countAs(address: string): boolean;
  /** The connection counts no more. */
  left(): void;
}

export class DoorSession extends ProvenSession {
  readonly #entrance: Entrance;
  readonly #log: SessionLog | null;
  #visit: Visit;
  #told: ToldDoor | null = null;
  #rule: CompiledRule | null = null;
  /** For whom a proxy speaks. */
  #client: NamedClient | null = null;

  constructor(
    server: SMTPServer,
    socket: Socket | TLSSocket,
    options: SMTPConnectionOptions | null | undefined,
    context: ReceiveContext,
    listener: Listener,
    entrance: Entrance,
  ) {
    super(server, socket, options, context, listener);
    this.#entrance = entrance;
    this.#visit = entrance.visit;
    const { sessionLog = 'none' } = context.door.current().limits;
    this.#log = sessionLog === 'none' ? null : new SessionLog(context.log, this.id, sessionLog);
  }

  #ruleNow(): CompiledRule | null {
    const told = this.context.door.current();
    if (told !== this.#told) {
      this.#told = told;
      this.#rule = told.ruleFor?.(this.#visit) ?? null;
    }
    return this.#rule;
  }

  override send(code: number, data?: string | string[] | null, context?: string | false): void {
    this.#log?.reply(code, [data ?? ''].flat().join(', '));
    super.send(code, data, context);
  }

  override _onClose(): void {
    if (!this._closed) {
      this.#entrance.left();
      this.#log?.ended(this.sessionFacts());
    }
    super._onClose();
  }

  override _onCommand(said: Buffer, callback?: Done): void {
    this.#log?.command(said);
    const rule = this._upgrading || this._nextHandler ? null : this.#ruleNow();
    if (rule === null) {
      super._onCommand(said, callback);
      return;
    }
    const verb = /^[a-z]+/i.exec(said.toString('latin1', 0, 20))?.[0].toUpperCase() ?? '';
    if (verb === 'XCLIENT' && this.#isProxy(rule)) this.#takeClient(said, rule);
    else if (rule.without.has(verb)) {
      this.#refuse(DOOR_REFUSALS.command, said, rule);
      if (verb === 'BDAT') this.close(); // What follows are octets of a mail, and no commands.
    } else {
      super._onCommand(said, callback);
      return;
    }
    callback?.();
  }

  protected override offers(): string[] {
    const rule = this.#ruleNow();
    if (rule === null) return super.offers();
    const offered = super.offers().filter((line) => !rule.without.has(line.split(' ')[0] ?? ''));
    return this.#isProxy(rule) ? [...offered, `XCLIENT ${XCLIENT_ATTRIBUTES.join(' ')}`] : offered;
  }

  /** Whom a proxy has named speaks now, perhaps word by word: he is one himself only if the rule has his address. */
  #isProxy({ rule: { xclient, peers } }: CompiledRule): boolean {
    return xclient !== undefined && (this.#client === null || peers !== undefined);
  }

  override handler_MAIL(command: Buffer, callback: Done): void {
    const judged = this.transaction ? null : this.#judged();
    if (judged === null) {
      super.handler_MAIL(command, callback);
      return;
    }
    const { rule } = judged;
    void this.#unlessBroken(mailRefusal(this.context, judged, command)).then((refused) => {
      if (refused) {
        this.#refuse(refused, command, rule);
        callback();
        return;
      }
      super.handler_MAIL(command, () => {
        if (rule?.rule.received) this.transaction?.judgeHeaderBy(judgeBy(rule));
        callback();
      });
    });
  }

  override handler_RCPT(command: Buffer, callback: Done): void {
    const judged = this.transaction ? this.#judged() : null;
    if (judged === null) {
      super.handler_RCPT(command, callback);
      return;
    }
    void this.#unlessBroken(recipientRefusal(this.context, judged, command)).then((refused) => {
      if (!refused) {
        super.handler_RCPT(command, callback);
        return;
      }
      this.#refuse(refused, command, judged.rule);
      callback();
    });
  }

  /** A client that gets no answer waits for minutes. */
  #unlessBroken(judging: Promise<Refusal | null>): Promise<Refusal | null> {
    return judging.catch((error: Error) => {
      this.context.log.error({ error: error.message }, 'not judged at the door');
      return REPLIES.localError;
    });
  }

  /** Null: nobody has anything to say, as without any rule. */
  #judged(): Judged | null {
    const rule = this.#ruleNow();
    const { dns } = this.context.door.current().limits;
    if (rule === null && dns === undefined) return null;
    return { rule, facts: this.sessionFacts(), isSecure: this.hasCurrentTls };
  }

  #refuse(refused: Refusal, command: Buffer, rule: CompiledRule | null): void {
    const more = rule ? { rule: rule.rule.name } : {};
    traceRefusal(this.context, this.sessionFacts(), refused, command, this.transaction?.sender ?? null, more);
    this.reply(refused);
  }

  /**
   * The session begins anew as that of the client. Whether it may say XCLIENT again is up to the rule of its own address: a proxy may pass
   * on what the client says.
   */
  #takeClient(command: Buffer, { rule }: CompiledRule): void {
    // Who has signed in speaks for himself: his name must not stick to another client.
    const isLate = this.transaction !== null || this.hasSignedIn;
    const named = isLate ? null : readXclient(command.toString('utf8').trimEnd());
    if (named === null) {
      this.reply(isLate ? REPLIES.nestedMail : REPLIES.syntax);
      return;
    }
    const isNext = named.address !== undefined && this.#client?.address !== undefined;
    const client: NamedClient = isNext ? named : { ...this.#client, ...named }; // Nothing of another client stays.
    this.#client = client;
    const { peer, localAddress, localPort } = this.#visit;
    this.#visit = {
      ...this.#visit,
      peer: client.address === undefined ? peer : (client.address ?? 'unknown'),
      localAddress: client.localAddress ?? localAddress,
      localPort: client.localPort ?? localPort,
    };
    this.#told = null;
    this.remoteAddress = this.#visit.peer;
    this.remotePort = client.port ?? this.remotePort;
    this.localPort = this.#visit.localPort;
    this.speaksFor = this.#factsOf(client, rule.xclient === 'login');
    this.hostNameAppearsAs = false; // It has to say EHLO again.
    this.openingCommand = false;
    this._resetSession();
    this.#greetAnew(named.address !== undefined);
  }

  #factsOf(
    { address, name, login, helo, isExtended }: NamedClient,
    believesLogin: boolean,
  ): Partial<SessionFacts> {
    const isOurs = believesLogin && typeof login === 'string';
    const isNamed = address === undefined || (address !== null && this.#entrance.isNamedPeer(address));
    return {
      zone: isOurs || (this.listener.zone === 'inside' && isNamed) ? 'inside' : 'outside',
      authenticatedAs: isOurs ? login : null,
      ...(typeof name === 'string' && { peerName: name }),
      ...(typeof helo === 'string' && { helo }),
      ...(isExtended !== undefined && { esmtp: isExtended }),
    };
  }

  #greetAnew(isOther: boolean): void {
    const refused = isOther ? connectionRefusal(this.context, this.#visit) : null;
    const full = isOther && !refused && !this.#entrance.countAs(this.#visit.peer);
    const reply = refused ?? (full ? REPLIES.tooManyConnections : null);
    if (reply === null) this._sendGreeting();
    else {
      this.reply(reply);
      this.close();
    }
  }
}

const judgeBy =
  (rule: CompiledRule): HeaderJudge =>
  (header) => {
    const lines = header
      .toString('latin1')
      .replace(/\r\n[ \t]+/g, ' ')
      .split('\r\n');
    return rule.ofReceived(lines.filter((line) => /^received[ \t]*:/i.test(line)));
  };
