/** Sends the production benchmark's mail to one side, and checks what arrives. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { dkimVerdicts } from '#test/system/gateway/mail-verifier.ts';
import { TlsClient } from './bare-smtp.ts';
import { latestMessage } from './bench-gateway.ts';
import { assertTransport } from './production-settings.ts';
import type { Side, Surroundings } from './production-sides.ts';
import { buildMessage } from './sample-messages.ts';
import { type AddressedMessage, sendMessages, type TimedSink } from './timed-load.ts';

const OUTPUT_BYTES_MAX = 2 ** 27;

export interface Turn {
  readonly perSecond: number;
  /** CPU time per message. */
  readonly ms: number;
}

const withoutSpace = (text: string): string => text.replace(/\s/g, '');

/** The body of the attachment or, in a letter, of the HTML version. */
function lastBody(entity: string): string {
  const lastPart = entity.slice(entity.lastIndexOf('Content-Type:'));
  return lastPart.slice(lastPart.indexOf('\r\n\r\n'), lastPart.indexOf('\r\n--'));
}

export class Traffic {
  readonly side: Side;
  readonly tls = new TlsClient();
  readonly #sink: TimedSink;
  readonly #around: Surroundings;
  #sent = 0;

  constructor(side: Side, around: Surroundings) {
    this.side = side;
    this.#sink = around.sink;
    this.#around = around;
  }

  /** Each entity goes over a connection of its own, and by default from the next sender to the next recipient. */
  async send(entities: readonly Buffer[], { takesTurns = true } = {}): Promise<Turn> {
    const messages = entities.map((entity) => this.#address(entity, takesTurns ? this.#sent++ : 0));
    const beforeMs = await this.side.time();
    this.#sink.forget();
    const { perSecond, deliveryMs } = await sendMessages(this.#sink, messages, {
      port: this.side.ports,
      keepConnections: false,
      tls: this.tls,
      arrivesAs: /smime-type=(?:enveloped|authEnveloped)-data/,
    });
    const ms = ((await this.side.time()) - beforeMs) / messages.length;
    deliveryMs(); // Throws unless each message has arrived.
    assertTransport(this.#sink.arrivals, { tlsIn: true, tlsOut: true, dkim: true });
    return { perSecond, ms };
  }

  /** Sends one message. Its DKIM signatures must satisfy dkimpy, and OpenSSL must decrypt it and find the sender's signature. */
  async sendAndOpen(entity: Buffer): Promise<void> {
    await this.send([entity]);
    const { from, to } = this.#sink.arrivals[0]!;
    const { people } = this.#around;
    const arrived = this.#sink.latest(to[0]!)!;
    const verdicts = dkimVerdicts(arrived.toString('latin1'), this.side.resolver.server);
    assert.deepEqual(verdicts, new Array(this.side.signatures).fill(true), `${this.side.name}: DKIM`);
    const pathTo = (name: string): string => join(people.folder, name);
    const cms = (input: Buffer, ...args: string[]): Buffer =>
      execFileSync('openssl', ['cms', ...args], { input, stdio: 'pipe', maxBuffer: OUTPUT_BYTES_MAX });
    const signed = cms(
      arrived,
      '-decrypt',
      '-recip',
      pathTo(`${to[0]}.pem`),
      '-inkey',
      pathTo(`${to[0]}.key`),
    );
    const opened = cms(
      signed,
      '-verify',
      '-CAfile',
      pathTo('ca.pem'),
      '-nointern',
      '-certfile',
      pathTo(`${from}.pem`),
    );
    const sent = withoutSpace(lastBody(entity.toString('latin1')));
    const isIntact = sent !== '' && withoutSpace(opened.toString('latin1')).includes(sent);
    assert.ok(isIntact, `${this.side.name}: the content is damaged:\n${opened.subarray(0, 3000)}`);
  }

  /** Checks which rule a gateway applied to the single message that was sent last. */
  async assertRule(rule: string): Promise<void> {
    const [gateway] = this.side.gateways;
    if (!gateway) return;
    const { outcomes } = await latestMessage(gateway, this.#sink.arrivals[0]!.to[0]);
    assert.equal(outcomes[0]?.rule, rule);
  }

  #address(entity: Buffer, n: number): AddressedMessage {
    const { senders, recipients } = this.#around.people;
    const from = senders[n % senders.length]!;
    const to = [recipients[n % recipients.length]!];
    // A subject that `health` has hidden could make a later message part of a protected conversation.
    return { from, to, content: [buildMessage(from, to, '', `Minutes ${n}`), entity] };
  }
}
