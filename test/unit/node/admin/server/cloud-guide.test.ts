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

function mail(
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
    const found = evaluateTestMessage('out', [mail('sent', [attempt('delivered', '250 ok')])]);
    assert.equal(found.state, 'passed');
    assert.equal(found.answer, '250 ok');
    assert.equal(found.hint, null);
  });

  it("has not arrived, or was not recognised as this customer's", () => {
    assert.equal(evaluateTestMessage('out', []).state, 'nothing');
    assert.equal(evaluateTestMessage('out', [mail('sent', [], { zone: 'outside' })]).state, 'not-proven');
    assert.equal(evaluateTestMessage('in', [mail('sent', [], { zone: 'outside' })]).state, 'passed');
  });

  it("looped back, because the cloud's rules do not see the gateway's secret", () => {
    const twice = [mail('sent', [], { spoolId: 'b' }), mail('sent')];
    assert.equal(evaluateTestMessage('out', twice).state, 'again');
    const other = mail('sent', [], { messageId: '<two@x>' });
    assert.equal(evaluateTestMessage('out', [mail('sent'), other]).state, 'passed');
  });

  it('was rejected or deferred, with the meaning of the last reply', () => {
    const denied = '550 5.7.64 TenantAttribution; Relay Access Denied SMTP';
    const first = attempt('deferred', '451 4.7.500 Server busy', 1);
    const refused = evaluateTestMessage('out', [mail('returned', [first, attempt('failed', denied, 2)])]);
    assert.equal(refused.state, 'returned');
    assert.equal(refused.hint, 'not-attributed');
    const waits = evaluateTestMessage('out', [mail('sending', [first])]);
    assert.equal(waits.state, 'waits');
    assert.equal(waits.hint, 'busy');
    assert.equal(evaluateTestMessage('out', [mail('in-line')]).state, 'on-its-way');
    assert.equal(evaluateTestMessage('out', [mail('returned')]).state, 'sent-back'); // Caused by a rule, so no server was contacted.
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
    it(`is recognised: ${hint}`, () => assert.equal(findReplyHint(answer), hint));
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
