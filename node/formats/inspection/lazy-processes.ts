/** The document processes of a long-running process, which loads none of their code until a document is read. */
import { findProgram } from '#node/platform/runtime/find-program.ts';
import { lazy } from '#node/platform/runtime/lazy.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { DocumentProcesses } from './document-processes.ts';

export function lazyDocumentProcesses(ocr: string | false, log?: Log): DocumentProcesses {
  if (ocr === false) log?.info({}, 'OCR is off');
  else if (findProgram(ocr) === null) log?.info({ program: ocr }, 'OCR is off: Tesseract was not found');
  else log?.info({ program: ocr }, 'Tesseract was found for OCR');
  let processes: DocumentProcesses | undefined;
  async function load(): Promise<DocumentProcesses> {
    const { createDocumentProcesses } = await import('./document-processes.ts');
    processes ??= createDocumentProcesses({ ocr, ...(log && { log }) });
    return processes;
  }
  return {
    read: lazy(async () => (await load()).read),
    getOcrState: async () => (await load()).getOcrState(),
    stop: async () => processes?.stop(),
  };
}
