/**
 * The public roots for TLS, in a file that `web` writes from the event log. A process reads it when it first verifies a
 * certificate, and again after each change.
 */
import { statSync } from 'node:fs';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { watchPublishedFile } from '#node/platform/files/published-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const rootSchema = z.object({
  der: z.base64url(),
  publicKeySha256: z.string(),
  distrustAfter: z.number().nullable(),
  isDistrusted: z.boolean(),
});

export type TlsRoot = z.infer<typeof rootSchema>;

const NO_ROOTS: readonly TlsRoot[] = [];

let read = (): readonly TlsRoot[] | null => null;

/** Returns the same array until the list changes, and null if no list has been published in this data folder. */
export const publishedTlsRoots = (): readonly TlsRoot[] | null => read();

/** If the file is unreadable, the last list stays in use. Without one, no public root is trusted. */
export function followTlsRoots({ tlsRoots: path }: Layout, log: Pick<Log, 'error'>): void {
  const readPublished = watchPublishedFile(path, (text) => rootSchema.array().parse(JSON.parse(text)), log);
  read = () => {
    const roots = readPublished();
    if (roots !== null) return roots;
    if (isAbsent(path)) return null;
    // The file may have just been created, so bypass the cache.
    return readPublished(0) ?? NO_ROOTS;
  };
}

function isAbsent(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false;
  }
}
