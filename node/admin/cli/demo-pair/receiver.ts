/**
 * The recipient's mail server in the demo pair. It greylists every message for a few seconds, so that a gateway always
 * holds accepted messages when it is stopped. It counts the sender's messages and stores nothing.
 */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { SMTPServer, type SMTPServerSession } from 'smtp-server';
import { DEMO_PARTNER } from '#node/mail/demo/demo-material.ts';
import { LOOPBACK } from './ports.ts';
import type { Tally } from './tally.ts';

export const GREYLIST_SECONDS = 4;
const CLOSE_WAIT_MS = 100;

const MESSAGE_ID = /^Message-ID:\s*(<demo-pair-\d+@example\.org>)/im;
const ENCRYPTED = /^Content-Type:\s*application\/pkcs7-mime;.*smime-type="?(?:auth)?enveloped-data/im;

export interface Receiver {
  readonly port: number;
  close(): Promise<void>;
}

export async function startReceiver(tally: Tally): Promise<Receiver> {
  const firstAttemptTimes = new Map<string, number>();

  /** Returns the error with which to defer the message, or null to accept it. */
  function receive(message: Buffer, session: SMTPServerSession): Error | null {
    const [folded = ''] = message.toString('latin1').split('\r\n\r\n', 1);
    const header = folded.replace(/\r\n[ \t]+/g, ' ');
    const messageId = MESSAGE_ID.exec(header)?.[1];
    const isForPartner = session.envelope.rcptTo.some(({ address }) => address === DEMO_PARTNER);
    if (messageId === undefined || !isForPartner) return null; // A bounce or an alert is not a delivery.

    const firstAttemptMs = firstAttemptTimes.get(messageId) ?? performance.now();
    firstAttemptTimes.set(messageId, firstAttemptMs);
    if (performance.now() - firstAttemptMs < GREYLIST_SECONDS * 1000)
      return Object.assign(new Error('4.2.0 Greylisted, try again shortly'), { responseCode: 451 });

    const [gateway = ''] = session.hostNameAppearsAs.split('.');
    tally.recordDelivery(messageId, gateway, ENCRYPTED.test(header));
    return null;
  }

  const server = new SMTPServer({
    name: 'mail.partner.example',
    disabledCommands: ['AUTH', 'STARTTLS'],
    disableReverseLookup: true,
    closeTimeout: CLOSE_WAIT_MS,
    onData(stream, session, done) {
      buffer(stream).then((message) => done(receive(message, session)), done);
    },
  });
  server.on('error', () => {}); // A gateway that crashes resets its connections.
  server.listen(0, LOOPBACK);
  await once(server.server, 'listening');
  return {
    port: (server.server.address() as AddressInfo).port,
    close: () => new Promise((resolve) => server.close(resolve)),
  };
}
