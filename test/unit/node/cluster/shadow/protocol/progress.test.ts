/** The recipients that the next owner of a message skips. */

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { OwnerJournal } from '#node/cluster/shadow/holder/owner-journal.ts';
import { MessageRegistry } from '#node/cluster/shadow/owner/message-registry.ts';
import {
  extractBouncedAddresses,
  extractOnHoldParts,
  mergeProgress,
  onHoldMarker,
  releasedMarker,
  waitingMarkers,
} from '#node/cluster/shadow/protocol/progress.ts';
import { splitRemainingRecipients } from '#node/mail/pipeline/plan/adopted-message.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const spoolId = newSpoolId('a', 1, Date.now());
const queueId = `${spoolId}.0.0123456789ab`;

describe('progress at the holder', () => {
  it('keeps finished recipients and queue entries that a later report omits', () => {
    const before = { spoolId, recipients: ['x'], left: [queueId, ...waitingMarkers(['y', 'z'])] };
    const merged = mergeProgress(before, { spoolId, recipients: [], left: waitingMarkers(['z']) });
    assert.deepEqual(merged, { spoolId, recipients: ['x'], left: [queueId, ...waitingMarkers(['z'])] });
  });

  it('does not count a recipient as done whom the owner still waits for', () => {
    const before = { spoolId, recipients: ['x', 'y'], left: [] };
    assert.deepEqual(
      mergeProgress(before, { spoolId, recipients: [], left: waitingMarkers(['y']) }).recipients,
      ['x'],
    );
  });
});

describe('a report of an earlier release', () => {
  it('counts only for queue entries that have left, whether it was stored before the upgrade or after', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-notes-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const earlier = { spoolId, recipients: ['delivered', 'deferred'], left: [queueId] };
    writeFileSync(join(folder, 'progress.jsonl'), `${JSON.stringify(earlier)}\n`);
    const journal = new OwnerJournal(folder);
    assert.deepEqual(journal.getProgress(spoolId), { ...earlier, recipients: [] });
    await journal.addProgress([earlier]);
    assert.deepEqual(journal.getProgress(spoolId), { ...earlier, recipients: [] });
    const registry = new MessageRegistry(() => 0n);
    registry.register(spoolId, 'b');
    registry.addProgress({ spoolId, recipients: ['delivered'], left: [] });
    await journal.addProgress([registry.unsentProgress(spoolId)!]);
    assert.deepEqual(journal.getProgress(spoolId)?.recipients, ['delivered']);
    await journal.close();
  });
});

describe('the recipients of a message', () => {
  it('stay on disk only while the holder has a copy, even if the holder missed that the message was finished', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-notes-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const ids = ['finished', 'missed', 'waiting'].map((name) => `${spoolId}${name.toUpperCase()}`);
    const journal = new OwnerJournal(folder);
    await journal.addProgress(ids.map((id) => ({ spoolId: id, recipients: ['x'], left: [] })));
    const storedAfterSweep = async (): Promise<string[]> => {
      journal.sweep((id) => id === ids[2]);
      await journal.close();
      await setImmediate();
      return ids.filter((id) => readFileSync(join(folder, 'progress.jsonl'), 'utf8').includes(id));
    };
    journal.forgetProgress(ids.slice(0, 1));
    assert.deepEqual(await storedAfterSweep(), ids.slice(1));
    assert.deepEqual(await storedAfterSweep(), ids.slice(2));
  });
});

describe('a queue entry on hold', () => {
  it('is on hold for the holder until the owner reports otherwise', () => {
    const report = (...left: string[]) => ({ spoolId, recipients: [], left });
    const stopped = mergeProgress(report(onHoldMarker(['x', 'y'])), report(...waitingMarkers(['x', 'y'])));
    assert.deepEqual([...extractOnHoldParts(stopped.left)], ['x', 'y']);
    assert.deepEqual([...extractOnHoldParts(mergeProgress(stopped, report(onHoldMarker([]))).left)], []);
  });
});

describe('a queue entry that an operator has bounced', () => {
  it('is bounced by the next owner while its report is queued', () => {
    const registry = new MessageRegistry(() => 0n);
    registry.register(spoolId, 'b');
    registry.apply({ type: 'reported', spoolId, queueId: `${queueId}.b0`, bounced: ['x'] });
    registry.apply({ type: 'dequeued', spoolId, queueId });
    const { left } = registry.unsentProgress(spoolId)!;
    assert.deepEqual(extractBouncedAddresses(left), ['x']);
    assert.equal(left.includes(queueId), false);
  });
});

describe('a queue entry that the next hop has rejected', () => {
  it('counts as done only when its bounce has left', () => {
    const registry = new MessageRegistry(() => 0n);
    registry.register(spoolId, 'b');
    const recipients = [{ recipient: 'x', copies: [{ queueId, deliverTo: 'x' }], isIncomplete: false }];
    registry.apply({ type: 'decided', spoolId, recipients, queued: [queueId], hasQuarantinedPart: true });
    registry.apply({ type: 'reported', spoolId, queueId: `${queueId}.f1.0` });
    registry.apply({ type: 'dequeued', spoolId, queueId });
    assert.equal(registry.unsentProgress(spoolId), null);
    registry.apply({ type: 'dequeued', spoolId, queueId: `${queueId}.f1.0` });
    assert.deepEqual(registry.unsentProgress(spoolId)?.recipients, ['x']);
  });
});

describe('an adopted message', () => {
  const header = {
    envelope: { recipients: ['x', 'Y', 'z'].map((address) => ({ address })) },
  } as unknown as SpoolHeader;
  function addressesFor(waiting: string[], bounced: string[] = []): Record<string, string[]> {
    const progress = {
      recipients: new Set<string>(),
      sentIds: new Set<string>(),
      waiting,
      bounced: new Set(bounced),
    };
    return Object.fromEntries(
      Object.entries(splitRemainingRecipients(header, progress)).map(([part, { envelope }]) => [
        part,
        envelope.recipients.map(({ address }) => address),
      ]),
    );
  }

  it('is delivered to the recipients that were still waiting, and bounced for those that an operator has bounced', () => {
    assert.deepEqual(addressesFor(['y', 'z'], ['z']), { remaining: ['Y'], bounced: ['z'] });
  });

  it('skips a rule only if it was released for all remaining recipients', () => {
    const released = {
      recipients: new Set<string>(),
      sentIds: new Set([releasedMarker('x', 'Review')]),
      bounced: new Set<string>(),
    };
    assert.deepEqual(splitRemainingRecipients(header, { ...released, waiting: ['x'] }).remaining.pastRules, [
      'Review',
    ]);
    assert.equal(
      splitRemainingRecipients(header, { ...released, waiting: ['x', 'z'] }).remaining.pastRules,
      undefined,
    );
  });

  it('is processed for all recipients if it waited for an address that a rule has chosen', () => {
    assert.deepEqual(addressesFor(['y', 'forwarded']), { remaining: ['x', 'Y', 'z'], bounced: [] });
  });
});
