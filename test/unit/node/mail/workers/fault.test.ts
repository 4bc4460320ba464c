/** Whether an exception in the pipeline is the message's fault. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { classifyFault, waitReason } from '#node/mail/workers/fault.ts';
import { QueueWriteError } from '#node/storage/queue/queue-writer.ts';

describe('an exception in the pipeline', () => {
  it("is not the message's fault if the queue is full: the message waits indefinitely", () => {
    assert.equal(classifyFault(new QueueWriteError('queue-full', '').code), 'dependency');
    assert.equal(classifyFault(new QueueWriteError('queue-broken', '').code), 'dependency');
    assert.equal(classifyFault('unavailable'), 'dependency');
  });

  it("is not the message's fault if another process still runs the previous version", () => {
    assert.equal(classifyFault('no-such-method'), 'dependency');
  });

  it("may be the message's fault if another process fails, and is its fault otherwise", () => {
    assert.equal(classifyFault('internal'), 'uncertain');
    assert.equal(classifyFault('no-such-key'), 'message');
    assert.equal(classifyFault(undefined), 'message');
  });

  it("is never the message's fault if the log accepts no changes, and operators see what it waits for", () => {
    for (const code of ['no-quorum', 'fenced', 'quota-full', 'log-damaged']) {
      assert.equal(classifyFault(code), 'dependency');
      assert.match(waitReason(Object.assign(new Error(code), { code })), /has to be recorded first/);
    }
    assert.equal(waitReason(new Error('keys are away')), 'Error: keys are away');
    const unavailable = Object.assign(new Error('the HSM cannot be used'), { code: 'unavailable' });
    assert.equal(waitReason(unavailable), 'the HSM cannot be used');
  });
});
