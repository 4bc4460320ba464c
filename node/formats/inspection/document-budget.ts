/** Sends the documents of one message to the confined process, within the limits that they share. */
import type { DocumentLimits } from '#node/formats/documents/reader-context.ts';
import { DOCUMENT_MS_MAX, MESSAGE_MS_MAX, WAIT_MS_MAX } from './limits.ts';
import type { DocumentPort, DocumentRequest, DocumentResult, DocumentTask } from './port.ts';

export type ReadDocument = (
  document: Pick<DocumentRequest, 'bytes' | 'isText' | 'depth'>,
  task: DocumentTask,
) => Promise<DocumentResult>;

/** Decrements `limits` as documents are read. */
export function createBudgetedReader(port: DocumentPort, limits: DocumentLimits): ReadDocument {
  let remainingCpuMs = MESSAGE_MS_MAX;
  let waitMs = WAIT_MS_MAX;
  return async ({ bytes, isText, depth }, task) => {
    if (remainingCpuMs <= 0) return { unreadable: ['too-large'], remainingLimits: limits };
    const startMs = performance.now();
    const timeoutMs = Math.min(DOCUMENT_MS_MAX, remainingCpuMs);
    const response = await port({ task, bytes, isText, depth, limits, timeoutMs, waitMs });
    remainingCpuMs -= response.cpuTimeMs;
    waitMs = Math.max(0, waitMs - (performance.now() - startMs - response.cpuTimeMs));
    for (const name of ['unpackedBytes', 'files', 'characters'] as const)
      limits[name] = Math.min(limits[name], response.remainingLimits[name]);
    return response;
  };
}
