/** The demo pair's mail server: sends a steady stream of messages, alternating between the gateways. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DEMO_PARTNER, DEMO_USER } from '#node/mail/demo/demo-material.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import { DialError, dialHost } from '#node/mail/smtp-client/dial-host.ts';
import { createCommandTimeouts, openSession } from '#node/mail/smtp-client/session.ts';
import { SessionError } from '#node/mail/smtp-client/session-error.ts';
import { transact } from '#node/mail/smtp-client/transaction.ts';
import type { Transmission } from '#node/mail/smtp-client/transmission.ts';
import { LOOPBACK } from './ports.ts';
import type { Tally } from './tally.ts';

const INTERVAL_MS = 500;
const TIMEOUT_MS = 15_000;
const TIMEOUTS = createCommandTimeouts(TIMEOUT_MS);

const TRANSMISSION: Transmission = {
  sender: DEMO_USER,
  addresses: [DEMO_PARTNER],
  parameters: { mail: '', recipients: [''] },
  asciiHeader: false,
  sevenBit: false,
  isBinary: false,
};

interface Target {
  readonly name: string;
  readonly smtpPort: number;
}

/**
 * Like any mail server, it tries the other gateway if one does not accept a message, and retries later if neither does.
 * Resolves once `signal` is aborted and the last attempt is over.
 */
export async function sendMessages(
  gateways: readonly Target[],
  tally: Tally,
  signal: AbortSignal,
): Promise<void> {
  let sequence = 1;
  while (!signal.aborted) {
    const order = sequence % 2 === 1 ? gateways : gateways.toReversed();
    if (await sendMessage(sequence, order, tally)) sequence += 1;
    await sleep(INTERVAL_MS);
  }
}

/** Returns false if the message must be tried again. */
async function sendMessage(sequence: number, gateways: readonly Target[], tally: Tally): Promise<boolean> {
  const messageId = `<demo-pair-${sequence}@example.org>`;
  const message = composeMessage(sequence, messageId);
  for (const { name, smtpPort } of gateways) {
    const outcome = await submit(smtpPort, message);
    if (outcome === 'deferred') continue;
    if (outcome === 'accepted') tally.recordAcceptance(messageId, name);
    else tally.recordRejection();
    return true;
  }
  return false;
}

function composeMessage(sequence: number, messageId: string): Buffer {
  const lines = [
    `From: ${DEMO_USER}`,
    `To: ${DEMO_PARTNER}`,
    `Subject: Demo message ${sequence}`,
    `Date: ${new Date().toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: ${messageId}`,
    '',
    'This message must arrive even if the gateway that accepted it fails.',
    '',
  ];
  return Buffer.from(lines.join('\r\n'));
}

async function submit(port: number, message: Buffer): Promise<DeliveryResult['outcome']> {
  try {
    const { socket } = await dialHost(LOOPBACK, port, { connectTimeoutMs: TIMEOUT_MS, excludedServers: [] });
    const session = await openSession({
      socket,
      hostname: LOOPBACK,
      port,
      heloName: 'mail.example.org',
      tls: 'never',
      tlsOptions: {},
      timeouts: TIMEOUTS,
    });
    const { results } = await transact(session, TRANSMISSION, message, message.length, TIMEOUTS);
    session.write(['QUIT']);
    socket.end();
    return results[0]?.outcome ?? 'deferred';
  } catch (error) {
    if (error instanceof DialError || error instanceof SessionError) return 'deferred';
    throw error;
  }
}
