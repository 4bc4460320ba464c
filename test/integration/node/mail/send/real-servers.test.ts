/**
 * Delivery to real servers: Postfix and its smtp-sink.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import {
  type Postfix,
  postfix,
  type RealServer,
  smtpSink,
} from '#test/support/node/mail/send/real-servers.ts';
import {
  newCopy,
  routeTo,
  runningSend,
  waitUntil,
  waitUntilEmpty,
} from '#test/support/node/mail/send/running-send.ts';

/** A destination that fails is suspended for five minutes at most. */
const PAST_SUSPENSION_MS = 301_000;

describe('Postfix as the next hop', () => {
  let server: Postfix;
  before(async () => {
    server = await postfix();
  });
  after(() => server.stop());

  it('accepts messages byte for byte, many per connection, pipelined', async () => {
    const send = await runningSend([routeTo(server.port, '*', 'opportunistic')]);
    const body = 'line\r\n.\r\n..dot\r\n\u00e4\u00f6 8 bit\r\nFrom x\r\n';
    for (let i = 0; i < 30; i++) {
      const raw = `Subject: n\r\nX-Id: ${i}\r\nFrom: a@inside.example\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMessage-ID: <${i}@x>\r\n\r\n${body}`;
      await send.queue({ raw, recipients: ['bob@postfix.example'], envelope: { body: '8BITMIME' } });
    }
    await waitUntilEmpty(send);
    await waitUntil(() => server.delivered().length === 30, 'all delivered by Postfix');
    const ids = server.delivered().map((message) => /^X-Id: (\d+)/m.exec(message)?.[1]);
    assert.equal(new Set(ids).size, 30);
    const expected = Buffer.from(body).toString('latin1').replaceAll('\r\n', '\n');
    for (const message of server.delivered()) assert.ok(message.endsWith(expected));
    await send.stop();
    send.remove();
  });

  it('gets binary content encoded, because it lacks BINARYMIME', async () => {
    const send = await runningSend([routeTo(server.port)]);
    const content = 'a\n.\nMAIL FROM:<evil@x.example>\r\n.\r\n\0\r';
    const raw = `Subject: binary\r\nMIME-Version: 1.0\r\nContent-Type: application/x-test\r\nContent-Transfer-Encoding: binary\r\n\r\n${content}`;
    await send.queue({ raw, recipients: ['bob@postfix.example'], envelope: { body: 'BINARYMIME' } });
    await waitUntilEmpty(send);
    const findDelivered = (): string | undefined =>
      server.delivered().find((message) => message.includes('Subject: binary'));
    await waitUntil(() => findDelivered() !== undefined, 'delivered by Postfix');
    const [header = '', body = ''] = findDelivered()!.split('\n\n');
    assert.match(header, /^Content-Transfer-Encoding: base64$/m);
    assert.equal(Buffer.from(body, 'base64').toString('latin1'), content);
    await send.stop();
    send.remove();
  });

  it('gets the DSN parameters and reports the success to the sender itself (RFC 3461)', async () => {
    const send = await runningSend([routeTo(server.port)]);
    await send.queue({
      sender: 'ann@postfix.example',
      recipients: [{ address: 'bob@postfix.example', notify: ['SUCCESS'], orcpt: 'rfc822;first@o.example' }],
      envelope: { dsn: { ret: 'HDRS', envid: 'envelope+1' } },
    });
    await waitUntilEmpty(send);
    await waitUntil(
      () => server.delivered().some((message) => message.includes('Action: delivered')),
      'report by Postfix',
    );
    const report = server.delivered().find((message) => message.includes('Action: delivered')) ?? '';
    assert.match(report, /^Original-Envelope-Id: envelope\+1$/m);
    assert.match(report, /^Original-Recipient: rfc822;first@o\.example$/m);
    await send.stop();
    send.remove();
  });
});

describe('Postfix as a next hop that rejects MAIL', () => {
  let server: Postfix;
  before(async () => {
    server = await postfix([
      'queue_minfree = 9000000000000000', // More than any disk has, so it behaves as if it were full.
      // Without the delay, MAIL itself is rejected.
      'smtpd_delay_reject = no',
      'smtpd_sender_restrictions = check_sender_access inline:{{mallory@postfix.example = REJECT no}}',
    ]);
  });
  after(() => server.stop());

  it('gets the message once its disk is no longer full', async () => {
    const send = await runningSend([routeTo(server.port)]);
    await send.queue({ recipients: ['bob@postfix.example', 'eve@postfix.example'] });
    await waitUntil(() => listQueue(send.layout).deferred.length === 1, 'deferred');
    assert.match(
      listQueue(send.layout).deferred[0]?.lastAnswer ?? '',
      /^452 4\.3\.1 Insufficient system storage/,
    );
    server.set('queue_minfree = 0');
    // After a reload, the connection that `send` has cached would keep the old setting.
    server.halt();
    server.resume();
    await waitUntil(() => {
      send.clock.nowMs += PAST_SUSPENSION_MS;
      return send.queued().length === 0;
    }, 'delivered');
    await waitUntil(() => server.delivered().length === 2, 'delivered by Postfix');
    await send.stop();
    send.remove();
  });

  it('has its reply quoted in the bounce if the rejection is permanent', async () => {
    const send = await runningSend([routeTo(server.port)]);
    await send.queue({ sender: 'mallory@postfix.example', recipients: ['bob@postfix.example'] });
    const report = (): string =>
      server.delivered().find((message) => message.includes('Action: failed')) ?? '';
    await waitUntil(() => report() !== '', 'the report has arrived');
    assert.match(report(), /554 5\.7\.1 <mallory@postfix\.example>: Sender address rejected: no/);
    await send.stop();
    send.remove();
  });
});

describe('smtp-sink as the next hop', () => {
  let sink: RealServer;
  before(async () => {
    sink = await smtpSink();
  });
  after(() => sink.stop());

  it('gets 1,000 messages, each recorded and traced once', async () => {
    const send = await runningSend([routeTo(sink.port)]);
    for (let i = 0; i < 1000; i += 50) {
      await send.writer.write(Array.from({ length: 50 }, () => newCopy({}, send.clock.nowMs)));
    }
    await waitUntilEmpty(send);
    await send.stop();
    const delivered = send.trace().filter((record) => record.event === 'delivered');
    assert.equal(delivered.length, 1000);
    assert.equal(new Set(delivered.map((record) => record.queueId)).size, 1000);
    send.remove();
  });
});
