/** The holds that a gateway finds in the event log when it takes a message over. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { domainQueueStream, messageActionsDecider, messageStream } from '#domain/mail/message-actions.ts';
import { loadRecordedHolds } from '#node/cluster/shadow/holder/recorded-holds.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { newSpoolId, unprocessedQueueId } from '#node/storage/spool/spool-id.ts';

const SPOOL_ID = newSpoolId('a', 1, 1000);
const OTTO = 'otto@mail.partner.example';
const PART = buildQueueId(SPOOL_ID, 0, [OTTO]);

const onMessage = (type: string, part = PART, recipient = OTTO) => ({
  stream: messageStream(SPOOL_ID),
  action: { type, part, sender: null, recipients: [recipient], at: 1 },
});
const onDomain = (act: string, domain: string) => ({
  stream: domainQueueStream(domain),
  action: { type: 'DomainQueueActed', act, domain, mails: 1, at: 1 },
});
const HOLD = onMessage('QueuedMailStopped');

function listHoldsAfter(...steps: { stream: string; action: object }[]): Promise<string[]> {
  const events = steps.map(({ stream, action }, index) => ({
    stream,
    position: BigInt(index + 1),
    ...encodeEvent(messageActionsDecider, action as never),
  }));
  const readStream = async (name: string) => events.filter(({ stream }) => stream === name);
  return loadRecordedHolds({ readStream } as never, SPOOL_ID);
}

it('finds the hold of a queued or an unprocessed message', async () => {
  assert.deepEqual(await listHoldsAfter(HOLD), [PART, OTTO]);
  assert.ok(
    (await listHoldsAfter(onMessage('QueuedMailStopped', unprocessedQueueId(SPOOL_ID)))).includes(OTTO),
  );
});

it("does not extend a notice's hold to the message", async () => {
  const notice = buildQueueId(SPOOL_ID, 1, [OTTO, 'notice']);
  assert.deepEqual(await listHoldsAfter(onMessage('QueuedMailStopped', notice)), [notice]);
});

it('drops a hold that was released, also under another id or with its domain', async () => {
  for (const release of [
    onMessage('QueuedMailRetried'),
    onMessage('HeldMailReleased', 'another-id'),
    onDomain('resume', 'mail.partner.example'),
    onDomain('resume', '.partner.example'),
  ]) {
    assert.deepEqual(await listHoldsAfter(HOLD, release), []);
    assert.deepEqual(await listHoldsAfter(release, HOLD), [PART, OTTO]);
  }
});

it('keeps a hold if only something else was released', async () => {
  const others = [
    onMessage('QueuedMailRetried', 'another-id', 'eve@other.example'),
    onDomain('resume', 'partner.example'),
    onDomain('retry', 'mail.partner.example'),
  ];
  assert.deepEqual(await listHoldsAfter(HOLD, ...others), [PART, OTTO]);
});

it('releases a message and a notice to the same recipient separately', async () => {
  const notice = buildQueueId(SPOOL_ID, 2, [OTTO, 'notice']);
  assert.deepEqual(await listHoldsAfter(HOLD, onMessage('QueuedMailRetried', notice)), [PART, OTTO]);
  for (const release of [onMessage('QueuedMailRetried'), onMessage('HeldMailReleased', 'another-id')])
    assert.deepEqual(await listHoldsAfter(onMessage('QueuedMailStopped', notice), release), [notice]);
});
