/**
 * Exports the whole log, up to the current head, to a file for an auditor (export-format.ts).
 *
 * The file appears under its final name only when it is complete and synced. As in the log, secrets are ciphertext.
 */
import { open, rename, rm } from 'node:fs/promises';
import { LogError, type Position } from '#consensus/event-log.ts';
import type { SignedHead } from '#consensus/signed-head.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import {
  formatEventLine,
  formatHeaderLine,
  formatHeadLine,
  formatStatement,
  type MissingEvents,
} from './export-format.ts';
import { readUntil } from './read-until.ts';

const CHECKPOINT_BATCH_SIZE = 100;
const WRITE_BUFFER_CHARS = 1024 * 1024;

/** The ledger operations that an export needs. */
export type ExportSource = Pick<
  LedgerPort,
  'identity' | 'signers' | 'read' | 'checkpoints' | 'signExport' | 'lastRedaction'
>;

/** The JSON-serialisable result of an export. */
export interface ExportSummary {
  /** The position of the last event, which equals the number of events. */
  readonly events: string;
  /** Hash of the last event, hex. */
  readonly head: string;
  readonly exportedAtMs: number;
  readonly missing: readonly MissingEvents[];
}

export async function exportLog(
  ledger: ExportSource,
  path: string,
  missing: readonly MissingEvents[] = [],
): Promise<ExportSummary> {
  const partialFile = `${path}.part`;
  const file = await open(partialFile, 'w', 0o600);
  try {
    const chunks = exportChunks(ledger, missing);
    let chunk = await chunks.next();
    for (; !chunk.done; chunk = await chunks.next()) await file.writeFile(chunk.value);
    const { position, hash, atMs } = chunk.value;
    await file.sync();
    await file.close();
    await rename(partialFile, path);
    return { events: String(position), head: Buffer.from(hash).toString('hex'), exportedAtMs: atMs, missing };
  } catch (error) {
    await file.close();
    await rm(partialFile, { force: true });
    throw error;
  }
}

/** Yields the export in chunks, and returns the signed head that ends it. */
export async function* exportChunks(
  ledger: ExportSource,
  missing: readonly MissingEvents[] = [],
): AsyncGenerator<string, SignedHead> {
  const { clusterId } = await ledger.identity();
  const statement = formatStatement(missing);
  const head = await ledger.signExport(statement);
  if (head.statement !== statement)
    throw new LogError(
      'version-conflict',
      'the gateway still runs an earlier version: restart it, then export again',
    );
  const checkpoints = readCheckpointsUntil(ledger, head.position);
  let checkpoint = await checkpoints.next();
  const signers = Object.entries(await ledger.signers());
  const keys = signers.map(([node, raw]) => [node, Buffer.from(raw).toString('base64url')] as const);
  // The lowest version that will do, so that earlier verifiers accept as many exports as possible.
  const completeVersion = (await ledger.lastRedaction()) > 0n ? 2 : 1;
  const version = statement === undefined ? completeVersion : 3;
  let text = formatHeaderLine(clusterId, Object.fromEntries(keys), version);
  for await (const event of readUntil(ledger, { position: head.position })) {
    if ((event.redacted ?? 0n) > head.position)
      throw new LogError('version-conflict', 'an erasure changed the log during the export: export it again');
    text += formatEventLine(event);
    while (!checkpoint.done && checkpoint.value.position <= event.position) {
      text += formatHeadLine('checkpoint', checkpoint.value);
      checkpoint = await checkpoints.next();
    }
    if (text.length >= WRITE_BUFFER_CHARS) {
      yield text;
      text = '';
    }
  }
  yield text + formatHeadLine('end', head);
  return head;
}

async function* readCheckpointsUntil(ledger: ExportSource, last: Position): AsyncGenerator<SignedHead> {
  for (let from = 1n; ;) {
    const chunk = await ledger.checkpoints(from, CHECKPOINT_BATCH_SIZE);
    for (const checkpoint of chunk) {
      if (checkpoint.position > last) return;
      yield checkpoint;
      from = checkpoint.position + 1n;
    }
    if (chunk.length === 0) return;
  }
}
