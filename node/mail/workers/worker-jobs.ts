/** The worker side of `worker-pool.ts`: receives jobs, sends requests to the main thread and reports results. */

import { parentPort, receiveMessageOnPort } from 'node:worker_threads';
import { errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import type { Call } from '#node/platform/ipc/port.ts';
import { batchPerTick } from '#node/platform/runtime/batch.ts';
import { classifyFault, waitReason } from './fault.ts';
import type { FromWorker, ToWorker } from './worker-pool.ts';

export function serveJobs<Job, Report, Port = unknown>(
  createRunner: (callMain: Call<Port>) => (job: Job) => Promise<Report>,
): void {
  const port = parentPort;
  if (!port) throw new Error('serveJobs must run in a worker thread');
  const post = batchPerTick<FromWorker>((messages) => port.postMessage(messages));

  let nextRequestId = 1;
  const pending = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>();
  const callMain: Call<Port> = (method, params) =>
    new Promise((resolve, reject) => {
      const id = nextRequestId++;
      pending.set(id, { resolve: resolve as (value: unknown) => void, reject });
      post({ call: id, method, params });
    });
  const run = createRunner(callMain);

  port.on('message', (firstBatch: ToWorker[]) => {
    for (let batch: ToWorker[] | undefined = firstBatch; batch; batch = receiveMessageOnPort(port)?.message)
      batch.forEach(handleMessage);
  });

  function handleMessage(message: ToWorker): void {
    if ('job' in message) {
      const { job, input } = message;
      run(input as Job).then(
        (report) => post({ done: job, report }),
        (error: Error) => post(toFailureMessage(job, error)),
      );
      return;
    }
    const pendingCall = pending.get(message.response);
    pending.delete(message.response);
    if (message.error === undefined) pendingCall?.resolve(message.value);
    else {
      const { text, code, subcode } = message.error;
      pendingCall?.reject(Object.assign(new Error(text), { code, subcode }));
    }
  }
}

/** A fault of the message fails its job. Any other fault defers it. */
function toFailureMessage(job: number, error: Error & { code?: string }): FromWorker {
  const reason = waitReason(error);
  const fault = classifyFault(error.code);
  if (fault === 'message') return { failed: job, reason };
  return { deferred: job, reason, isUncertain: fault === 'uncertain', subcode: errorSubcode(error) };
}
