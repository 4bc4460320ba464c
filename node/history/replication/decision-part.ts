/**
 * Replicates the files of decision records. They stay sealed, and any gateway of the cluster can decrypt them.
 *
 * A file only grows, until an erasure rewrites it under a new name with the same start time. The closed files are listed
 * only when their digest changes, so a transfer does not take longer as they accumulate.
 */
import { hash } from 'node:crypto';
import { mkdirSync, rmSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { z } from 'zod';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { fileTag } from '#node/platform/files/file-tag.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { listRecordFiles, RECORD_FILE_PATTERN } from '#node/storage/decisions/record-file.ts';
import { endsBefore } from '#node/storage/decisions/record-writer.ts';
import { copyLayout } from '#node/storage/history/copy-layout.ts';
import type { HistoryPart, Transfer } from './history-part.ts';

const CHUNK_BYTES = 1024 * 1024;
const WRITE_DELAY_MS = 10 * MINUTE_MS; // A block may reach a slow disk after its file's time span has ended.

const nameSchema = z.string().regex(RECORD_FILE_PATTERN);
const requestSchema = z.union([
  z.object({ knownDigest: z.string() }),
  z.object({ name: nameSchema, offset: z.number().int().nonnegative() }),
]);
const fileSchema = z.object({ name: nameSchema, startMs: z.number(), size: z.number() });
const listingSchema = z.object({ digest: z.string(), files: z.array(fileSchema) });

type ListedFile = z.infer<typeof fileSchema>;

interface Listing {
  readonly closed: readonly ListedFile[];
  /** The hash of `closed`. */
  readonly digest: string;
  readonly growing: readonly ListedFile[];
}

const fileSize = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

function listFolder(folder: string): Listing {
  const closedBeforeMs = Date.now() - WRITE_DELAY_MS;
  const files = listRecordFiles(folder).map(({ path, startMs }) => ({
    name: basename(path),
    startMs,
    size: fileSize(path),
  }));
  const { closed = [], growing = [] } = Object.groupBy(files, (file) =>
    endsBefore(file, closedBeforeMs) ? 'closed' : 'growing',
  );
  return { closed, digest: hash('sha256', JSON.stringify(closed)), growing };
}

/** Lists this gateway's own records. Between changes to the folder, it examines only the files that can still grow. */
export function watchDecisionFiles(folder: string): () => Listing {
  let cached: { key: string; listing: Listing } | null = null;
  return () => {
    const key = `${fileTag(folder)} ${Math.floor(performance.now() / MINUTE_MS)}`;
    if (cached?.key !== key) cached = { key, listing: listFolder(folder) };
    const growing = cached.listing.growing.map((file) => ({
      ...file,
      size: fileSize(join(folder, file.name)),
    }));
    return { ...cached.listing, growing };
  };
}

export interface DecisionPartPorts {
  readonly layout: Pick<Layout, 'decisions' | 'historyCopies'>;
  readonly listOwnFiles: () => Listing;
  /** Older records have expired on this gateway. */
  readonly expiredBeforeMs: () => number;
}

export function createDecisionPart({
  layout,
  listOwnFiles,
  expiredBeforeMs,
}: DecisionPartPorts): HistoryPart {
  async function pullFile(transfer: Transfer, folder: string, file: ListedFile): Promise<void> {
    const path = join(folder, file.name);
    const isWanted = (): boolean => !endsBefore(file, expiredBeforeMs());
    for (let offset = fileSize(path); offset < file.size && isWanted(); offset = fileSize(path)) {
      const bytes = Buffer.from(await transfer.request({ name: file.name, offset }, z.string()), 'base64');
      if (bytes.length === 0) throw new Error(`the source no longer has ${file.name}`);
      await transfer.store(async () => {
        if (isWanted() && fileSize(path) === offset) await appendDurably(folder, path, bytes);
      });
    }
  }

  return {
    async respond(origin, input) {
      const request = requestSchema.parse(input);
      const { decisions: folder } = origin === null ? layout : copyLayout(layout, origin);
      if ('name' in request) return readChunk(join(folder, request.name), request.offset);
      const { closed, digest, growing } = origin === null ? listOwnFiles() : listFolder(folder);
      return { digest, files: digest === request.knownDigest ? growing : [...closed, ...growing] };
    },
    async pull(transfer) {
      const { decisions: folder } = copyLayout(layout, transfer.origin);
      const { digest, files } = await transfer.request({ knownDigest: transfer.cursor }, listingSchema);
      const hasNewNames = files.some(({ name }) => fileSize(join(folder, name)) === 0);
      for (const file of files) await pullFile(transfer, folder, file);
      if (hasNewNames || digest !== transfer.cursor)
        await transfer.store(() => removeSuperseded(folder, files));
      transfer.saveCursor(digest);
    },
  };
}

/** Removes the files that the source has under another name, because each gateway has applied an erasure to them. */
function removeSuperseded(folder: string, files: readonly ListedFile[]): void {
  const names = new Set(files.map(({ name }) => name));
  const startTimes = new Set(files.map(({ startMs }) => startMs));
  for (const { path, startMs } of listRecordFiles(folder))
    if (startTimes.has(startMs) && !names.has(basename(path))) rmSync(path);
}

/** In base64. Empty if the file has expired. */
async function readChunk(path: string, offset: number): Promise<string> {
  const length = Math.min(CHUNK_BYTES, fileSize(path) - offset);
  if (length <= 0) return '';
  const file = await open(path, 'r');
  const { buffer, bytesRead } = await file
    .read(Buffer.alloc(length), 0, length, offset)
    .finally(() => file.close());
  return buffer.toString('base64', 0, bytesRead);
}

async function appendDurably(folder: string, path: string, bytes: Buffer): Promise<void> {
  const isNew = fileSize(path) === 0;
  if (isNew) mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const file = await open(path, 'a', FILE_MODE);
  try {
    await file.appendFile(bytes);
    await file.datasync();
  } finally {
    await file.close();
  }
  if (isNew) syncFolder(folder);
}
