/** Lists the quarantined messages that wait for a password. Each sidecar is read only once. */

import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PdfWait } from '#domain/mail/stages.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type QuarantineMetadata, quarantineFilePath } from '#node/storage/spool/quarantine-folder.ts';

export type WaitingMessage = QuarantineMetadata & { readonly pdfWait: PdfWait };

export function createWaitingLister(layout: Layout): () => Promise<WaitingMessage[]> {
  const sidecars = new Map<string, QuarantineMetadata | null>();
  return async () => {
    if (!existsSync(layout.spoolQuarantine)) return [];
    const names = (await readdir(layout.spoolQuarantine)).filter((name) => name.endsWith('.json'));
    const currentFiles = new Set(names);
    for (const name of sidecars.keys()) if (!currentFiles.has(name)) sidecars.delete(name);
    const waiting: WaitingMessage[] = [];
    for (const name of names.sort()) {
      const message = sidecars.get(name) ?? (await readSidecar(join(layout.spoolQuarantine, name)));
      if (message === undefined) continue;
      sidecars.set(name, message);
      if (message?.pdfWait && existsSync(quarantineFilePath(layout, message.holdId))) {
        waiting.push({ ...message, pdfWait: message.pdfWait });
      }
    }
    return waiting;
  };
}

/** Returns undefined if the file has disappeared, and null if it is not valid JSON. */
async function readSidecar(path: string): Promise<QuarantineMetadata | null | undefined> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as QuarantineMetadata;
  } catch (error) {
    return error instanceof SyntaxError ? null : undefined;
  }
}
