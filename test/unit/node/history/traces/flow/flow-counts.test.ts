/** Counting the mail flow from trace records. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { countLine } from '#node/history/traces/flow/flow-counts.ts';

it('the log line of a delivery attempt has a code only where a server replied', () => {
  const codes: [reply: string, code: string | undefined][] = [
    ['451 4.3.0 Not now', '451 4.3.0'],
    ['421-4.7.28 Rate limited 421 4.7.28 Try later', '421 4.7.28'],
    ['450 Busy', '450'],
    ['127.0.0.1:2600: ECONNREFUSED', undefined],
    ['212.0.2.1:25: ECONNREFUSED', undefined],
    ['365mail.example:25: ENOTFOUND', undefined],
  ];
  for (const [reply, code] of codes) {
    const line = JSON.stringify({
      event: 'deferred',
      atMs: 0,
      traceId: 't',
      queueId: 'q',
      reply,
      tls: null,
      attempts: 1,
    });
    assert.deepEqual(countLine('send', line, () => false)?.logEntry?.fields, {
      spoolId: 't',
      queueId: 'q',
      code,
      tls: null,
      attempts: 1,
    });
  }
});

it('does not count the result of a decryption request as unprotected outgoing mail', () => {
  const copies = [{ deliverTo: 'anna@example.org', protection: 'clear' }];
  const getKeys = (code: string) => {
    const recipients = [
      { recipient: 'x@gateway.example.org', end: 'delivered', reasonCodes: [{ code }], copies },
    ];
    const line = JSON.stringify({ event: 'decided', atMs: 0, zone: 'inside', recipients });
    return countLine('protect', line, () => false)?.keys;
  };
  assert.deepEqual(getKeys('decrypt.requested'), ['decided internal clear passed']);
  assert.deepEqual(getKeys('step.rule'), ['decided outgoing clear passed']);
});
