/** What the demo pair counts, and what it concludes from the counts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeRecovery, findFailures, summarise } from '#node/admin/cli/demo-pair/report.ts';
import { Tally } from '#node/admin/cli/demo-pair/tally.ts';

describe("the demo pair's counts", () => {
  it('do not let a duplicate or an unconfirmed message make up for a missing one', () => {
    const tally = new Tally();
    tally.recordAcceptance('a', 'gateway-1');
    tally.recordAcceptance('b', 'gateway-1');
    for (const messageId of ['a', 'a', 'never accepted']) tally.recordDelivery(messageId, 'gateway-2', true);
    assert.deepEqual(summarise(tally.counts()).slice(0, 2), [
      'Summary: accepted 2   delivered 1   waiting 1   duplicates 1',
      'Not delivered when the demo ended: 1 accepted message.',
    ]);
    assert.deepEqual(tally.waitingAt('gateway-1'), ['b']);
    assert.equal(tally.deliveriesByGateway(['a', 'b']), null);
  });

  it("include a message that arrives before the sender's 250, and tolerate a duplicate", () => {
    const tally = new Tally();
    tally.recordDelivery('a', 'gateway-1', true);
    tally.recordAcceptance('a', 'gateway-2');
    tally.recordDelivery('a', 'gateway-2', true);
    assert.deepEqual(findFailures(tally.counts()), []);
    assert.match(summarise(tally.counts()).join('\n'), /duplicates 1\nEvery accepted.*\n.*can arrive twice/);
  });

  it('report a failure if no message was accepted, or if one was rejected or delivered unencrypted', () => {
    const tally = new Tally();
    assert.deepEqual(findFailures(tally.counts()), ['No message was accepted.']);
    tally.recordAcceptance('a', 'gateway-1');
    tally.recordDelivery('a', 'gateway-1', false);
    tally.recordRejection();
    assert.deepEqual(findFailures(tally.counts()), [
      'Delivered without encryption: 1 message.',
      'Rejected by a gateway: 1 message.',
    ]);
  });

  it('show a takeover only if the other gateway delivered all the messages', () => {
    const describeDeliveries = (deliveries: Record<string, number>): string =>
      describeRecovery('gateway-1', new Map(Object.entries(deliveries)), 15);
    assert.equal(
      describeDeliveries({ 'gateway-2': 5 }),
      'Takeover: gateway-2 delivered the 5 messages from gateway-1, after 15 s.',
    );
    assert.equal(
      describeDeliveries({ 'gateway-1': 5 }),
      'gateway-1 delivered its 5 messages itself, after 15 s.',
    );
    assert.equal(
      describeDeliveries({ 'gateway-1': 1, 'gateway-2': 4 }),
      'The 5 messages from gateway-1 arrived after 15 s: 1 by gateway-1, 4 by gateway-2.',
    );
  });
});
