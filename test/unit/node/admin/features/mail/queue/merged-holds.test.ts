/** Which messages a merge puts on hold on a gateway that was cut off when the queue actions were made offline. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatOfflineReason } from '#domain/cluster/merged-reason.ts';
import { offlineMergeDecider } from '#domain/cluster/offline-changes.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { messageActionsDecider } from '#domain/mail/message-actions.ts';
import { MergedHolds } from '#node/admin/features/mail/queue/merged-holds.ts';
import { watchOfflineConflicts } from '#node/admin/features/mail/queue/offline-conflicts.ts';
import { newSpoolId, unprocessedQueueId } from '#node/storage/spool/spool-id.ts';
import { OfflineMergesProjection } from '#projections/offline-merges.ts';

const ACTION_MS = 1_000_000;
const OFFLINE = formatOfflineReason('gw-2', 'misaddressed');

function createMessage(
  address: string,
  acceptedAtMs = ACTION_MS - 1,
  spoolId = newSpoolId('gw-2', 1, acceptedAtMs),
) {
  // An adopted message is queued again later.
  return {
    queueId: `${spoolId}.0.${address.length}`,
    spoolId,
    waiting: [address],
    queuedAtMs: ACTION_MS + 5,
    nextAttemptMs: ACTION_MS,
  };
}

const forPart = (type: string, part: string) => ({ type, part, sender: null, recipients: [], at: ACTION_MS });
const forDomain = (act: string, domain: string) => ({
  type: 'DomainQueueActed',
  act,
  domain,
  mails: 0,
  at: ACTION_MS,
});

function merge(messages, offlineActions, laterActions = []) {
  const projection = new OfflineMergesProjection();
  const record = (decider, event, reason: string): void =>
    projection.apply({
      ...encodeEvent(decider, event),
      stream: 'mail/x',
      position: 1n,
      atMs: ACTION_MS,
      reason,
    });
  for (const action of offlineActions) record(messageActionsDecider, action, OFFLINE);
  record(offlineMergeDecider, { type: 'OfflineChangesMerged', gateway: 'gw-2', at: ACTION_MS }, '');
  for (const action of laterActions) record(messageActionsDecider, action, 'checked');

  const clock = { nowMs: ACTION_MS };
  const queue = {
    isDown: false,
    commands: 0,
    applyRemovals: async () => {},
    list: async () => messages,
    async applyHolds(ids: ReadonlySet<string>) {
      queue.commands += ids.size;
      if (queue.isDown) return;
      for (const message of messages) if (ids.has(message.queueId)) message.nextAttemptMs = null;
    },
  };
  const holds = new MergedHolds(queue);
  const conflicts = watchOfflineConflicts({
    layout: { trace: '/nonexistent' },
    models: { offlineMerges: projection },
    settings: { node: 'gw-1' },
    nowMs: () => clock.nowMs,
    queue,
  });
  const [merged = { holdChanges: [], laterReleases: [] }] = projection.listRecent(ACTION_MS);
  return {
    queue,
    holds,
    record: (action) => record(messageActionsDecider, action, 'checked'),
    /** Runs the job once a minute, and returns the codes of its alerts. */
    async runFor(minutes: number): Promise<string[]> {
      for (let i = 0; i < minutes; i += 1) {
        clock.nowMs += MINUTE_MS;
        await conflicts.job.run(new AbortController().signal);
      }
      return conflicts.alerts().map(({ code }) => code);
    },
    recount: () => holds.recount(merged),
    /** Applies the holds, and returns the state of each message. */
    async apply(): Promise<('held' | 'queued')[]> {
      await holds.apply(merged, {});
      return messages.map(({ nextAttemptMs }) => (nextAttemptMs === null ? 'held' : 'queued'));
    },
  };
}

describe('holds after a merge', () => {
  it('cover every part of a message that was put on hold, and no other message', async () => {
    const message = createMessage('a@one.example');
    const sibling = createMessage('bb@two.example', ACTION_MS, message.spoolId);
    const actions = [forPart('QueuedMailStopped', message.queueId)];
    assert.deepEqual(await merge([message, sibling, createMessage('a@one.example')], actions).apply(), [
      'held',
      'held',
      'queued',
    ]);
  });

  it('end with a release of the same part or of its domain, but not of another part', async () => {
    for (const { release, state } of [
      { release: ({ queueId }) => forPart('QueuedMailRetried', queueId), state: 'queued' },
      {
        release: ({ spoolId }) => forPart('QueuedMailRetried', unprocessedQueueId(spoolId)),
        state: 'queued',
      },
      { release: () => forDomain('resume', 'one.example'), state: 'queued' },
      { release: () => forDomain('retry', 'one.example'), state: 'held' },
      { release: ({ spoolId }) => forPart('QueuedMailRetried', `${spoolId}.1.other`), state: 'held' },
    ]) {
      const message = createMessage('a@one.example');
      const actions = [forPart('QueuedMailStopped', message.queueId), release(message)];
      assert.deepEqual(await merge([message], actions).apply(), [state], String(release));
    }
  });

  it('cover the messages for a domain that were accepted before its hold, deletion or bounce', async () => {
    for (const act of ['stop', 'remove', 'giveBack']) {
      const messages = [
        createMessage('a@One.example'),
        createMessage('a@one.example', ACTION_MS + 1),
        createMessage('a@sub.one.example'),
        createMessage('a@sub.two.example'),
      ];
      const actions = [forDomain(act, 'one.example'), forDomain(act, '.two.example')];
      assert.deepEqual(await merge(messages, actions).apply(), ['held', 'queued', 'queued', 'held'], act);
    }
  });

  it('keep a deleted domain on hold despite a release on the side that no longer had its messages', async () => {
    const actions = [forDomain('remove', 'one.example'), forDomain('resume', 'one.example')];
    assert.deepEqual(await merge([createMessage('a@one.example')], actions).apply(), ['held']);
  });

  it('are not repeated after a restart if an operator has resumed the message', async () => {
    const messages = [createMessage('a@one.example'), createMessage('b@one.example')];
    const later = [forPart('QueuedMailRetried', messages[0].queueId)];
    assert.deepEqual(await merge(messages, [forDomain('remove', 'one.example')], later).apply(), [
      'queued',
      'held',
    ]);
  });

  it('are applied once, and listed until the message is resumed', async () => {
    const message = createMessage('a@one.example');
    const { apply, recount, holds } = merge([message], [forDomain('stop', 'one.example')]);
    await apply();
    assert.deepEqual(holds.listIds(), [message.queueId]);
    message.nextAttemptMs = ACTION_MS;
    await recount();
    assert.deepEqual(holds.listIds(), []);
    assert.deepEqual(await apply(), ['queued']);
  });

  it('are still listed for one part after another has been resumed', async () => {
    const message = createMessage('a@one.example');
    const sibling = createMessage('bb@two.example', ACTION_MS, message.spoolId);
    const actions = [forPart('QueuedMailStopped', message.queueId)];
    const { apply, record, recount, holds } = merge([message, sibling], actions);
    await apply();
    record(forPart('QueuedMailRetried', message.queueId));
    message.nextAttemptMs = ACTION_MS;
    await recount();
    assert.deepEqual(holds.listIds(), [sibling.queueId]);
  });

  it('do not cover the bounce of a message that was on hold', async () => {
    const messages = [createMessage('a@one.example')];
    const { apply } = merge(messages, [forPart('QueuedMailStopped', messages[0].queueId)]);
    await apply();
    messages[0] = createMessage('sender@ours.example', ACTION_MS, messages[0].spoolId);
    assert.deepEqual(await apply(), ['queued']);
  });

  it('are not repeated after a restart if an operator has resumed a notification', async () => {
    const notice = { ...createMessage('a@one.example', ACTION_MS, 'gw-1.0.pdf-code'), queuedAtMs: ACTION_MS };
    const later = [forPart('QueuedMailRetried', notice.queueId)];
    assert.deepEqual(await merge([notice], [forDomain('stop', 'one.example')], later).apply(), ['queued']);
  });

  it('are applied to an unprocessed message however long `protect` is down', async () => {
    const message = { ...createMessage('a@one.example'), isUnprocessed: true };
    const { queue, runFor } = merge([message], [forDomain('remove', 'one.example')]);
    queue.isDown = true;
    await runFor(30);
    queue.isDown = false;
    assert.deepEqual(await runFor(1), ['held-after-merge']);
  });

  it('are requested only once while `send` is down, and raise an alert when they take effect', async () => {
    const message = createMessage('a@one.example');
    const { queue, runFor } = merge([message], [forDomain('stop', 'one.example')]);
    queue.isDown = true;
    await runFor(30);
    assert.equal(queue.commands, 1);
    message.nextAttemptMs = null;
    assert.deepEqual(await runFor(1), ['held-after-merge']);
  });
});
