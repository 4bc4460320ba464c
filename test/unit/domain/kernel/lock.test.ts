/** The lock that runs asynchronous tasks one at a time. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { KeyedLock, Lock } from '#domain/kernel/lock.ts';

describe('Lock', () => {
  it('runs one task at a time, in order, and none before `run` returns', async () => {
    const lock = new Lock();
    const steps: string[] = [];
    const task = (name: string) => async () => {
      steps.push(`start ${name}`);
      await nextTurn();
      steps.push(`end ${name}`);
      return name;
    };
    const results = Promise.all([lock.run(task('a')), lock.run(task('b'))]);
    assert.deepEqual(steps, []);
    assert.deepEqual(await results, ['a', 'b']);
    assert.deepEqual(steps, ['start a', 'end a', 'start b', 'end b']);
  });

  it("gives a task's error only to its caller", async () => {
    const lock = new Lock();
    const failed = lock.run(() => Promise.reject(new Error('disk full')));
    const idle = lock.idle();
    const next = lock.run(() => 'next');
    await assert.rejects(failed, /disk full/);
    assert.equal(await idle, undefined);
    assert.equal(await next, 'next');
  });

  it('is idle only when the waiting tasks have ended too', async () => {
    const lock = new Lock();
    let ended = 0;
    for (let i = 0; i < 3; i++) void lock.run(() => nextTurn().then(() => ended++));
    await lock.idle();
    assert.equal(ended, 3);
  });
});

describe('KeyedLock', () => {
  it('makes a task wait only for tasks with the same key', async () => {
    const lock = new KeyedLock();
    const gate = Promise.withResolvers<void>();
    const steps: string[] = [];
    void lock.run('a', () => gate.promise);
    void lock.run('a', () => nextTurn().then(() => steps.push('a')));
    await lock.run('b', () => steps.push('b'));
    gate.resolve();
    await lock.idle();
    assert.deepEqual(steps, ['b', 'a']);
  });

  it('keeps a key locked after an earlier task has failed', async () => {
    const lock = new KeyedLock();
    const gate = Promise.withResolvers<void>();
    const steps: string[] = [];
    const failed = lock.run('a', () => Promise.reject(new Error('failed')));
    void lock.run('a', () => gate.promise.then(() => steps.push('second')));
    await assert.rejects(failed);
    await nextTurn();
    const third = lock.run('a', () => steps.push('third'));
    await nextTurn();
    gate.resolve();
    await third;
    assert.deepEqual(steps, ['second', 'third']);
  });
});
