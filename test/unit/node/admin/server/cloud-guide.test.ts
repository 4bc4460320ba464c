/** Classifying the trace of a test message between a cloud and the gateway into a result that has an explanation. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findReplyHint } from '#domain/mail/cloud-setup/reply-hints.ts';
import { createCloudTests } from '#node/admin/features/mail/cloud/cloud-tests.ts';
import { evaluateTestMessage } from '#node/admin/features/mail/cloud/test-message.ts';
import type { MessageState } from '#node/history/traces/model/message-status.ts';
import type { DeliveryAttempt, MessageTrace } from '#node/history/traces/model/trace-model.ts';

const attempt = (outcome: DeliveryAttempt['outcome'], answer: string, atMs = 1): DeliveryAttempt => ({
  atMs,
  host: 'mx.example',
  answer,
  outcome,
  tls: '',
  by: '',
  reason: '',
});

function buildTrace(
  state: MessageState,
  attempts: DeliveryAttempt[] = [],
  { zone = 'inside' as 'inside' | 'outside', messageId = '<one@x>', spoolId = 'a' } = {},
): MessageTrace {
  const copies = [{ queueId: 'q', deliverTo: 'x@y.example', protection: 'none', attempts }];
  return {
    spoolId,
    atMs: 5,
    messageId,
    state,
    session: { zone },
    decision: { recipients: [{ copies }] },
  } as unknown as MessageTrace;
}

describe('a test message', () => {
  it('passes when it is delivered', () => {
    const result = evaluateTestMessage('out', [buildTrace('sent', [attempt('delivered', '250 ok')])]);
    assert.equal(result.state, 'passed');
    assert.equal(result.answer, '250 ok');
    assert.equal(result.hint, null);
  });

  it("does not pass if it has not arrived, or was not recognised as this customer's", () => {
    assert.equal(evaluateTestMessage('out', []).state, 'nothing');
    assert.equal(
      evaluateTestMessage('out', [buildTrace('sent', [], { zone: 'outside' })]).state,
      'not-proven',
    );
    assert.equal(evaluateTestMessage('in', [buildTrace('sent', [], { zone: 'outside' })]).state, 'passed');
  });

  it('is reported as a loop if it arrives twice', () => {
    const twice = [buildTrace('sent', [], { spoolId: 'b' }), buildTrace('sent')];
    assert.equal(evaluateTestMessage('out', twice).state, 'again');
    const other = buildTrace('sent', [], { messageId: '<two@x>' });
    assert.equal(evaluateTestMessage('out', [buildTrace('sent'), other]).state, 'passed');
  });

  it('gets a hint from the last reply if it was rejected or deferred', () => {
    const denied = '550 5.7.64 TenantAttribution; Relay Access Denied SMTP';
    const first = attempt('deferred', '451 4.7.500 Server busy', 1);
    const rejected = evaluateTestMessage('out', [
      buildTrace('returned', [first, attempt('failed', denied, 2)]),
    ]);
    assert.equal(rejected.state, 'returned');
    assert.equal(rejected.hint, 'not-attributed');
    const deferred = evaluateTestMessage('out', [buildTrace('sending', [first])]);
    assert.equal(deferred.state, 'waits');
    assert.equal(deferred.hint, 'busy');
    assert.equal(evaluateTestMessage('out', [buildTrace('in-line')]).state, 'on-its-way');
    assert.equal(evaluateTestMessage('out', [buildTrace('returned')]).state, 'sent-back'); // Caused by a rule, so no server was contacted.
  });
});

describe("a cloud's reply", () => {
  const replies: readonly [string, string][] = [
    ['550 5.7.64 TenantAttribution; Relay Access Denied SMTP', 'not-attributed'],
    ['550 5.7.51 TenantInboundAttribution; There is a partner connector configured', 'other-connector'],
    ['550 5.7.68 TenantInboundAttribution; Direct Send not allowed for this organization', 'direct-send'],
    ['554 5.4.14 Hop count exceeded - possible mail loop', 'too-many-hops'],
    ['550 5.1.10 RESOLVER.ADR.RecipientNotFound; Recipient not found by SMTP address lookup', 'no-mailbox'],
    ['550 5.7.606 Access denied, banned sending IP [192.0.2.1]', 'address-blocked'],
    ['550-5.7.0 Mail relay denied [192.0.2.1]. Please visit', 'relay-denied'],
    ['550 5.4.5 Daily SMTP relay limit exceeded for customer', 'limit'],
    ['451 4.7.500 Server busy. Please try again later', 'busy'],
    ['connect ETIMEDOUT 192.0.2.1:25', 'no-connection'],
    ['550 something else', 'other'],
  ];
  for (const [answer, hint] of replies) {
    it(`gets the hint "${hint}"`, () => assert.equal(findReplyHint(answer), hint));
  }
});

describe('a test bounce', () => {
  it('is refused in demo mode, where the demo mailbox would accept it', async () => {
    const deps = { settings: { tryOut: true }, models: { cloudServers: new Map() } };
    const { sendBounce } = createCloudTests(deps as never, async () => []);
    const request = { name: 'office', test: 'bounce-in', address: 'ann@example.org' } as const;
    await assert.rejects(sendBounce(request, {} as never), /demo mode/);
  });
});
