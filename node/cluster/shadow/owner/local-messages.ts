/**
 * Lists and removes the messages that still have files on this gateway, using file names only.
 *
 * A message moves from `incoming` to `ready`, then to the queue or the quarantine, and from there to `ready`. The
 * directories are read in that order, so a message that moves meanwhile is seen in one or the other. To be sure that a
 * message is done, list twice.
 */
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { opendir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { listProofRequests, removeProofRequest } from '#node/storage/queue/proof-requests.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { parseQueueFileName } from '#node/storage/queue/queue-header.ts';
import { extractSpoolId, SPOOL_FILE_SUFFIX } from '#node/storage/spool/spool-id.ts';

/** Shorter than the minute for which a drain waits without progress. */
const ABANDONED_AFTER_MS = 30_000;

export interface LocalMessages {
  /** Messages that are not finished. */
  readonly live: Set<string>;
  /** Those of `live` that are still being received, and may yet be rejected. */
  readonly arriving: ReadonlySet<string>;
  /** Messages whose sealed original is kept for making further copies. */
  readonly retained: ReadonlySet<string>;
}

/** The directories where messages arrive: from SMTP, the portal, webmail and the gateway itself. */
function incomingFolders(layout: Layout): readonly string[] {
  return [
    layout.spoolIncoming,
    layout.portalBackendIncoming,
    layout.webmailIncoming,
    layout.systemMailIncoming,
  ];
}

export async function listLocalMessages(layout: Layout): Promise<LocalMessages> {
  const incoming = new Set<string>();
  for (const folder of incomingFolders(layout)) for (const id of await listSpoolIds(folder)) incoming.add(id);
  const accepted = new Set<string>();
  for (const folder of [layout.spoolReady, layout.spoolQuarantine])
    for (const id of await listSpoolIds(folder)) accepted.add(id);
  for (const id of listStagedIds(layout)) accepted.add(id);
  for (const folder of [layout.queueReady, layout.queueReports, layout.queueReady, layout.spoolReady])
    for (const id of await listSpoolIds(folder)) accepted.add(id);
  const retained = new Set(await listSpoolIds(layout.spoolRetained));
  return { live: accepted.union(incoming), arriving: incoming.difference(accepted), retained };
}

/** Messages by location: in or before the pipeline, queued, or quarantined. One can be both queued and quarantined. */
export interface MessageLocations {
  readonly inPipeline: ReadonlySet<string>;
  readonly queued: ReadonlySet<string>;
  readonly quarantined: ReadonlySet<string>;
}

export async function listMessageLocations(layout: Layout): Promise<MessageLocations> {
  const collectIds = async (...folders: string[]): Promise<Set<string>> =>
    new Set((await Promise.all(folders.map(listSpoolIds))).flat());
  // Read in the order in which messages move, so that a moving one is seen twice and never missed. From the quarantine it
  // returns to the pipeline.
  const quarantined = await collectIds(layout.spoolQuarantine);
  const inPipeline = await collectIds(...incomingFolders(layout), layout.spoolReady);
  const queued = new Set([...listStagedIds(layout), ...(await collectIds(layout.queueReady))]);
  const quarantinedAfter = await collectIds(layout.spoolQuarantine);
  return { inPipeline, queued, quarantined: new Set([...quarantined, ...quarantinedAfter]) };
}

/**
 * The messages whose queue files are being written. A partial file from a crash stays until a later start of `send`, and
 * does not count: its message is still where it came from, or has been queued again.
 */
function listStagedIds({ queueIncoming }: Layout): string[] {
  return listFileNames(queueIncoming).flatMap((name) => {
    const changedAtMs = statSync(join(queueIncoming, name), { throwIfNoEntry: false })?.mtimeMs;
    const isAbandoned = changedAtMs !== undefined && Date.now() - changedAtMs > ABANDONED_AFTER_MS;
    return isAbandoned ? [] : (extractSpoolId(name) ?? []);
  });
}

async function listSpoolIds(folder: string): Promise<string[]> {
  const ids: string[] = [];
  try {
    for await (const { name } of await opendir(folder, { bufferSize: 256 })) {
      const id = extractSpoolId(name);
      if (id !== null && !name.endsWith('.attempt')) ids.push(id); // An `.attempt` file is the dispatcher's marker, not a message.
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  return ids;
}

/** The file of a message that is being accepted. */
export function findIncomingFile(layout: Layout, spoolId: string): string | null {
  const paths = incomingFolders(layout).map((folder) => join(folder, `${spoolId}.tmp`));
  return paths.find((path) => existsSync(path)) ?? null;
}

export function listFileNames(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder) : [];
}

/**
 * The path of the sealed message as it was accepted, or null if it is not here. A retained file comes first, because a part that is
 * back in the spool has only some of the recipients. It is also tried last, because the message may just be moving there.
 */
export function findOriginalFile(layout: Layout, spoolId: string): string | null {
  const name = `${spoolId}${SPOOL_FILE_SUFFIX}`;
  const paths = [layout.spoolRetained, layout.spoolReady, layout.spoolRetained].map((folder) =>
    join(folder, name),
  );
  return paths.find((path) => existsSync(path)) ?? null;
}

/**
 * Removes the local originals, quarantined parts, proof requests and queue entries of messages that other gateways took over.
 *
 * Queue entries are removed by a command to `send`, because only it knows which are being delivered.
 */
export function dropMessages(layout: Layout, ids: ReadonlySet<string>, actor: string, nowMs: number): void {
  for (const folder of [layout.spoolReady, layout.spoolRetained, layout.spoolQuarantine, layout.spoolDone]) {
    for (const name of listFileNames(folder)) {
      if (ids.has(extractSpoolId(name) ?? '')) rmSync(join(folder, name), { force: true });
    }
  }
  for (const id of listProofRequests(layout))
    if (ids.has(extractSpoolId(id) ?? '')) removeProofRequest(layout, id);
  for (const name of listFileNames(layout.queueReady)) {
    const queueId = parseQueueFileName(name);
    if (queueId === null || !ids.has(extractSpoolId(name) ?? '')) continue;
    submitQueueCommand(layout, { command: 'delete', queueId, by: actor }, nowMs);
  }
}
