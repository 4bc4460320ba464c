/** Feeds mutated SMTP sessions to the listener: each one ends, the next peer is served, and nothing smuggled is accepted. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { fuzz, fuzzSeed } from '#test/support/fault/mutation.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { runningReceive } from '#test/support/node/mail/receive/running-receive.ts';

const CASES = 250;
const SEED = fuzzSeed(5321);
const IDLE_TIMEOUT_MS = 2_000; // A peer that sends half a command is disconnected after this time.

const ENVELOPE =
  'EHLO client.example\r\nMAIL FROM:<a@sender.example> SIZE=100 BODY=8BITMIME\r\nRCPT TO:<b@ours.example>\r\n';
const corpus = [
  `${ENVELOPE}DATA\r\nSubject: x\r\n\r\nhello\r\n..dot\r\n.\r\nQUIT\r\n`,
  `${ENVELOPE}BDAT 15\r\nSubject: x\r\n\r\nyBDAT 5 LAST\r\nabc\r\nQUIT\r\n`,
  'HELO x\r\nMAIL FROM:<> RET=HDRS ENVID=a+2Bb\r\nRCPT TO:<b@ours.example> NOTIFY=NEVER ORCPT=rfc822;b@x\r\nRSET\r\nVRFY b\r\nQUIT\r\n',
  'EHLO [192.0.2.1]\r\nSTARTTLS\r\nNOOP x\r\nHELP\r\nMAIL FROM:<"q s"@sender.example> SMTPUTF8\r\nQUIT\r\n',
].map((text) => Buffer.from(text));
const tokens = [
  '\n.\n',
  '\r\n.\n',
  '\n.\r\n',
  '\r.\r',
  '\r\n.\r\n',
  '\0',
  '\r',
  '\n',
  '<',
  '>',
  '@',
  ':',
  ' ',
  '\xff',
  'DATA\r\n',
  'BDAT 9999999999\r\n',
  'RSET\r\n',
].map((text) => Buffer.from(text, 'latin1'));

/** Sends the input at once or in chunks, then ends. Resolves when the server has closed. */
function sendUntilClosed(port: number, input: Buffer, cutAt: number): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: '127.0.0.1' });
    socket.on('error', () => {}); // A reset counts as a normal end.
    socket.on('close', () => resolve());
    socket.resume();
    socket.write(input.subarray(0, cutAt));
    setImmediate(() => socket.end(input.subarray(cutAt)));
  });
}

describe('the listener', () => {
  it(`survives mutated input, seed ${SEED}`, async () => {
    const gateway = await runningReceive({ idleTimeoutMs: IDLE_TIMEOUT_MS });
    try {
      const feed = async (input: Buffer, random: (below: number) => number): Promise<void> => {
        const port = random(2) === 0 ? gateway.inside : gateway.outside;
        await sendUntilClosed(port, input, random(input.length + 1));
      };
      await fuzz({ cases: CASES, seed: SEED, corpus, tokens, feed });
      const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
      await smtp.envelope();
      smtp.raw('Subject: after all that\r\n\r\n.\r\n');
      await smtp.expect(250);
      smtp.close();
      const messages = await gateway.mails();
      assert.ok(messages.length > 0);
      for (const { bytes } of messages) {
        assert.doesNotMatch(bytes.toString('latin1'), /\r(?!\n)|(?<!\r)\n/, 'a bare CR or LF was accepted');
      }
    } finally {
      await gateway.stop();
      gateway.remove();
    }
  });
});
