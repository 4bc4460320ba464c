/** When notifications alone show that a message is done, so that its copy can be dropped at once. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MessageRegistry } from '#node/cluster/shadow/owner/message-registry.ts';
import { tlsBoundMarker } from '#node/cluster/shadow/protocol/progress.ts';
import { fallbackId } from '#node/storage/queue/tls-fallback.ts';

const spoolId = 'message';

/** The registry's results as a queue entry and then its report leave the queue. */
function applyDequeues(registry: MessageRegistry) {
  registry.register(spoolId, 'holder');
  registry.apply({ type: 'decided', spoolId, recipients: [], queued: ['entry'], hasQuarantinedPart: false });
  registry.apply({ type: 'reported', spoolId, queueId: 'report' });
  return ['entry', 'report'].map((queueId) => registry.apply({ type: 'dequeued', spoolId, queueId }));
}

describe('the registry of messages', () => {
  it('says that a message is done when its last queue entry has left', () => {
    assert.deepEqual(applyDequeues(new MessageRegistry(() => 0n)), ['progress', 'done']);
  });

  it('reports a recipient as bound to TLS, and as pending after the connection has failed', () => {
    const registry = new MessageRegistry(() => 0n);
    const recipient = 'bob@partner.example';
    const recipients = [
      { recipient, copies: [{ queueId: 'entry', deliverTo: recipient }], isIncomplete: false },
    ];
    registry.register(spoolId, 'holder');
    registry.apply({
      type: 'decided',
      spoolId,
      recipients,
      queued: ['entry'],
      hasQuarantinedPart: false,
      markers: [`bound ${recipient}`],
    });
    registry.apply({
      type: 'reported',
      spoolId,
      queueId: fallbackId({ queueId: 'entry', recipients: [0], error: '' }),
    });
    assert.equal(registry.apply({ type: 'dequeued', spoolId, queueId: 'entry' }), 'progress');
    assert.deepEqual(registry.unsentProgress(spoolId), {
      spoolId,
      recipients: [],
      left: [tlsBoundMarker(recipient)],
    });
  });

  it('keeps a recipient pending after failed TLS while the archive copy is queued', () => {
    const registry = new MessageRegistry(() => 0n);
    const recipient = 'bob@partner.example';
    const decide = (...copies: { queueId: string; deliverTo: string }[]) => {
      const recipients = [{ recipient, copies, isIncomplete: false }];
      const queued = copies.map(({ queueId }) => queueId);
      registry.apply({ type: 'decided', spoolId, recipients, queued, hasQuarantinedPart: false });
    };
    registry.register(spoolId, 'holder');
    decide(
      { queueId: 'archive', deliverTo: 'archive@example.org' },
      { queueId: 'tls', deliverTo: recipient },
    );
    decide({ queueId: 'pdf', deliverTo: recipient });
    registry.apply({ type: 'delivered', spoolId, queueId: 'pdf', to: [recipient] });
    assert.deepEqual(registry.unsentProgress(spoolId)?.recipients ?? [], []);
    registry.apply({ type: 'delivered', spoolId, queueId: 'archive', to: ['archive@example.org'] });
    assert.deepEqual(registry.unsentProgress(spoolId)?.recipients, [recipient]);
  });

  it('does not report a message as done from notifications alone if it was first found on disk', () => {
    const registry = new MessageRegistry(() => 0n);
    registry.registerFromDisk(spoolId);
    assert.deepEqual(applyDequeues(registry), ['progress', 'progress']);
  });
});
