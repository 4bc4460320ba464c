/**
 * Requests from `send` to `protect` to re-evaluate a message whose required, verified TLS connection failed.
 *
 * A request only names recipients of a queue entry. The message comes from the original that `protect` has kept, so `send`
 * cannot feed anything into the pipeline. Requests share the folder of the reports to sign, and so count as unfinished
 * mail for backups and clusters.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { replaceStreamed } from '#node/platform/files/write-streamed.ts';
import { syncFolderEntries } from '#node/storage/spool/folder-sync.ts';
import { isQueueId, queueFileName } from './queue-header.ts';

const SUFFIX = '.fallback';
const ERROR_CHARS_MAX = 1000;

const requestSchema = z.object({
  queueId: z.string().refine(isQueueId),
  /** Positions in the entry's envelope. */
  recipients: z.array(z.number().int().min(0)).min(1).readonly(),
  error: z.string().transform((text) => text.slice(0, ERROR_CHARS_MAX)),
});

export type FallbackRequest = z.infer<typeof requestSchema>;

/** It has the form of a bounce's id, so that a cluster does not count the entry as delivered (node/cluster/shadow/owner/message-registry.ts). */
export const fallbackId = ({ queueId, recipients }: FallbackRequest): string =>
  `${queueId}.f0.${recipients[0]}`;

/** Durable once it resolves. Rejects with a file system error, and leaves no request then. */
export async function requestFallback({ queueReports }: Layout, request: FallbackRequest): Promise<void> {
  mkdirSync(queueReports, { recursive: true, mode: FOLDER_MODE });
  const path = join(queueReports, `${fallbackId(request)}${SUFFIX}`);
  try {
    await replaceStreamed(path, [Buffer.from(JSON.stringify(request))]);
    await syncFolderEntries(queueReports);
  } catch (error) {
    for (const file of [`${path}.tmp`, path]) rmSync(file, { force: true });
    throw error;
  }
}

export const listFallbackRequestFiles = ({ queueReports }: Layout): string[] =>
  readdirSync(queueReports).flatMap((name) => (name.endsWith(SUFFIX) ? [join(queueReports, name)] : []));

/** Throws if the file is damaged. */
export const readFallbackRequest = (path: string): FallbackRequest =>
  requestSchema.parse(JSON.parse(readFileSync(path, 'utf8')));

/** The sealed original that `protect` keeps while an entry that is bound to TLS is queued. */
export const originalFilePath = ({ spoolTls }: Layout, queueId: string): string =>
  join(spoolTls, queueFileName(queueId));
