/** The document processes of a long-running process, which loads none of their code until a document is read. */
import { lazy } from '#node/platform/runtime/lazy.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { DocumentProcesses } from './document-processes.ts';

export function lazyDocumentProcesses(log?: Log): DocumentProcesses {
  let processes: DocumentProcesses | undefined;
  return {
    read: lazy(async () => {
      const { createDocumentProcesses } = await import('./document-processes.ts');
      processes ??= createDocumentProcesses({ ...(log && { log }) });
      return processes.read;
    }),
    stop: async () => processes?.stop(),
  };
}
