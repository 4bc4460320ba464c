/** The sending limits of external users. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type SendingLimits, sendingLimitsSchema } from '#domain/partners/contact/sending-limits.ts';
import { createMessageQuota } from '#node/partners/limits/usage-log.ts';

const MB = 1024 * 1024;

function createSender(limits: Partial<SendingLimits> = {}) {
  const admit = createMessageQuota();
  let count = 0;
  return (message: Partial<Parameters<typeof admit>[1]> = {}) => {
    const defaults = {
      id: `${count++}`,
      sender: 'mia@client.example',
      peer: '192.0.2.1',
      atMs: 0,
      sizeBytes: 1,
    };
    return admit(sendingLimitsSchema.parse(limits), { ...defaults, ...message });
  };
}

describe('the sending limits', () => {
  it('accept 30 of 60 messages in a minute, and say when the next is possible', () => {
    const send = createSender();
    const results = Array.from({ length: 60 }, (_, second) => send({ atMs: second * 1000 }));
    assert.equal(results.filter((result) => result === null).length, 30);
    assert.deepEqual(send({ atMs: MINUTE_MS }), { limit: 'messages', waitMs: 59 * MINUTE_MS });
    assert.equal(send({ atMs: HOUR_MS }), null);
    assert.equal(send({ atMs: HOUR_MS })?.waitMs, 1000);
  });

  it('count a retry once, and variants of an address together', () => {
    const send = createSender({ messagesPerHour: 1 });
    assert.equal(send({ id: 'a' }), null);
    assert.equal(send({ id: 'a' }), null);
    assert.equal(send({ id: 'a', sizeBytes: 2 })?.limit, 'messages');
    assert.equal(send({ sender: 'M.ia+2@client.example' })?.limit, 'messages');
    assert.equal(send({ sender: 'leo@client.example' }), null);
  });

  it('add up sizes over a day, but always accept the first message', () => {
    const send = createSender({ megabytesPerDay: 10 });
    assert.equal(send({ sizeBytes: 15 * MB }), null);
    assert.deepEqual(send({ atMs: HOUR_MS }), { limit: 'size', waitMs: 23 * HOUR_MS });
    assert.equal(send({ atMs: DAY_MS, sizeBytes: 6 * MB }), null);
    assert.equal(send({ atMs: DAY_MS, sizeBytes: 6 * MB })?.limit, 'size');
    assert.equal(send({ atMs: DAY_MS, sizeBytes: 4 * MB }), null);
  });

  it('apply to a whole IPv6 network, and to a recipient', () => {
    const send = createSender({ networkMessagesPerHour: 1, recipientMessagesPerHour: 1 });
    const recipient = 'office@example.org';
    assert.equal(send({ peer: '2001:db8::1', recipient }), null);
    assert.equal(send({ peer: '2001:db8::2', sender: 'leo@client.example' })?.limit, 'network');
    assert.equal(send({ sender: 'leo@client.example', recipient })?.limit, 'recipient');
  });

  it('are off with 0', () => {
    const send = createSender({ messagesPerHour: 0, networkMessagesPerHour: 0 });
    assert.ok(Array.from({ length: 300 }, () => send()).every((result) => result === null));
  });
});
