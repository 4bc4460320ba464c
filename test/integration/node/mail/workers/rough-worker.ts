/** A worker for the pool's tests that does what its job says: respond, make a call, hang, throw, or exhaust memory. */
import { parentPort, threadId } from 'node:worker_threads';
import type { FromWorker, ToWorker } from '#node/mail/workers/worker-pool.ts';

const port = parentPort;
if (!port) throw new Error('runs in a worker thread');
const post = (message: FromWorker): void => port.postMessage([message]);
let times = 0;
const pendingCalls = new Map<number, number>();

port.on('message', (messages: ToWorker[]) => messages.forEach(take));

function take(message: ToWorker): void {
  if (!('job' in message)) {
    const job = pendingCalls.get(message.response);
    if (job !== undefined) post({ done: job, report: message.error ?? message.value });
    return;
  }
  const { path } = message.input as { path: string };
  if (path === 'hang') for (;;);
  if (path === 'block') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  if (path === 'die') process.exit(1);
  if (path === 'eat') {
    const eaten: unknown[] = [];
    for (;;) eaten.push(new Array(100_000).fill({}));
  }
  if (path === 'throw') post({ failed: message.job, reason: 'a bug' });
  else if (path === 'later' && times++ === 0)
    post({ deferred: message.job, reason: 'keys away', isUncertain: false });
  else if (path === 'thread') post({ done: message.job, report: `thread ${threadId}` });
  else if (path === 'doubtful') post({ deferred: message.job, reason: 'internal', isUncertain: true });
  else if (path === 'lost')
    post({ deferred: message.job, reason: 'key lost', isUncertain: false, subcode: 'hsm-key-lost' });
  else if (path === 'ask') {
    pendingCalls.set(message.job, message.job);
    post({ call: message.job, method: 'facts', params: 'x' });
  } else if (path === 'slow') setTimeout(() => post({ done: message.job, report: 'slow done' }), 50);
  else post({ done: message.job, report: `did ${path}` });
}
