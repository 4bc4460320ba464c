/** The queue entries of an adopted message that are put on hold because of a command that does not name them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { domainQueueStream, messageActionsDecider, messageStream } from '#domain/mail/message-actions.ts';
import { withRecordedHolds } from '#node/mail/pipeline/handover/queue-holds.ts';
import { findStoppedEntries } from '#node/mail/protect/spool/stopped-entries.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

interface Step {
  readonly stream: string;
  readonly action: object;
}

const ACCEPTED_AT_MS = 1000;
const SPOOL_ID = newSpoolId('a', 1, ACCEPTED_AT_MS);
const OTTO = 'otto@mail.partner.example';
/** As many as the record of an action lists, so it may have omitted others. */
const TRUNCATED_RECIPIENTS = Array.from({ length: 100 }, (_, index) => `reader-${index}@list.example`);

const onMessage = (
  type: string,
  recipients: string[],
  part = buildQueueId(SPOOL_ID, 1, recipients),
): Step => ({
  stream: messageStream(SPOOL_ID),
  action: { type, part, sender: null, recipients, at: 2000 },
});
const onDomain = (act: string, domain = 'mail.partner.example', at = 2000): Step => ({
  stream: domainQueueStream(domain),
  action: { type: 'DomainQueueActed', act, domain, mails: 1, at },
});

async function isOnHold(
  steps: Step[],
  { address = OTTO, kind = 'mail', spoolId = SPOOL_ID } = {},
): Promise<boolean> {
  const events = steps.map(({ stream, action }, index) => ({
    stream,
    position: BigInt(index + 1),
    ...encodeEvent(messageActionsDecider, action as never),
  }));
  const ledger = { readStream: async (name: string) => events.filter(({ stream }) => stream === name) };
  const callMain = (_: string, request: never) => findStoppedEntries(ledger as never, request);
  const holds: boolean[] = [];
  const queue = withRecordedHolds(
    { write: async (copies) => void holds.push(...copies.map(({ header }) => header.onHold === true)) },
    spoolId,
    callMain as never,
  );
  const queueId = buildQueueId(spoolId, 0, [address]);
  const header = { queueId, kind, createdAtMs: 3000, envelope: { recipients: [{ address }] } };
  await queue.write([{ header, chunks: [] } as never]);
  assert.equal(holds.length, 1);
  return holds[0]!;
}

for (const act of ['stop', 'remove', 'giveBack']) {
  it(`holds earlier mail for the domain after "${act}"`, async () => {
    assert.equal(await isOnHold([onDomain(act)]), true);
    assert.equal(await isOnHold([onDomain(act, '.partner.example')]), true);
    assert.equal(
      await isOnHold([onDomain(act, 'xn--bcher-kva.example')], { address: 'a@Bücher.example' }),
      true,
    );
    assert.equal(await isOnHold([onDomain(act, 'partner.example')]), false);
    assert.equal(await isOnHold([onDomain(act, undefined, ACCEPTED_AT_MS - 1)]), false);
  });

  it(`respects only a later release of the same entry after "${act}"`, async () => {
    for (const type of ['QueuedMailRetried', 'HeldMailReleased']) {
      assert.equal(await isOnHold([onDomain(act), onMessage(type, [OTTO])]), false);
      assert.equal(await isOnHold([onMessage(type, [OTTO]), onDomain(act)]), true);
      assert.equal(await isOnHold([onDomain(act), onMessage(type, ['eve@other.example'])]), true);
    }
  });
}

it('ends a hold when the domain is resumed, but not if its mail was deleted', async () => {
  const resume = onDomain('resume', '.example');
  assert.equal(await isOnHold([onDomain('stop'), resume]), false);
  assert.equal(await isOnHold([resume, onDomain('stop'), onDomain('retry')]), true);
  assert.equal(await isOnHold([onDomain('remove'), resume]), true);
  assert.equal(await isOnHold([onDomain('retry'), resume]), false);
});

it('compares an action with the time at which an invitation was queued, because its spool ID has no time', async () => {
  const spoolId = newSpoolId('a', 1, 0);
  assert.equal(await isOnHold([onDomain('stop')], { spoolId }), false);
  assert.equal(await isOnHold([onDomain('stop', undefined, 4000)], { spoolId }), true);
});

it('holds the rest of a message if the record of an action omits recipients', async () => {
  for (const type of ['QueuedMailStopped', 'QueuedMailDeleted', 'QueuedMailReturned', 'HeldMailDropped']) {
    assert.equal(await isOnHold([onMessage(type, TRUNCATED_RECIPIENTS)]), true);
    assert.equal(await isOnHold([onMessage(type, TRUNCATED_RECIPIENTS)], { kind: 'dsn' }), false);
    assert.equal(await isOnHold([onMessage(type, TRUNCATED_RECIPIENTS.slice(1))]), false);
    assert.equal(
      await isOnHold([
        onMessage(type, TRUNCATED_RECIPIENTS),
        onMessage('QueuedMailRetried', TRUNCATED_RECIPIENTS),
      ]),
      false,
    );
  }
  assert.equal(await isOnHold([onMessage('HeldMailPreviewed', TRUNCATED_RECIPIENTS)]), false);
});

it('does not apply an action on a notice to the message for the same recipient', async () => {
  const notice = buildQueueId(SPOOL_ID, 2, [OTTO, 'notice']);
  assert.equal(await isOnHold([onDomain('stop'), onMessage('QueuedMailRetried', [OTTO], notice)]), true);
  assert.equal(await isOnHold([onMessage('QueuedMailStopped', [OTTO], notice)]), false);
  assert.equal(await isOnHold([onMessage('QueuedMailDeleted', [OTTO], notice)]), false);
});

it('holds the remainder of a partly delivered entry that was put on hold or deleted', async () => {
  const entry = buildQueueId(SPOOL_ID, 0, ['delivered@other.example', OTTO]);
  const hold = onMessage('QueuedMailStopped', [OTTO], entry);
  assert.equal(await isOnHold([hold]), true);
  assert.equal(await isOnHold([onMessage('QueuedMailDeleted', [OTTO], entry)]), true);
  assert.equal(await isOnHold([hold, onMessage('QueuedMailRetried', [OTTO], entry)]), false);
});
