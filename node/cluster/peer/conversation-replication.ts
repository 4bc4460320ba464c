/**
 * Copies the marks of protected conversations (node/storage/conversations/) to every other gateway. It needs no majority.
 *
 * `GET conversations` returns the size of each file, and `PUT conversations/<name>?at=<offset>` extends one. A gateway
 * sends its own marks as they are written. It also compares all files periodically, so that a new, returning or restored
 * gateway gets those of a lost one too. Until it has them, a flag file tells `protect` that marks may be missing.
 */
import { constants, createReadStream, existsSync, mkdirSync, rmSync, watch, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import {
  catchingUpFlagPath,
  fileSize,
  fileSizes,
  isExpired,
  isMarkFile,
  takeoverFlagPath,
} from '#node/storage/conversations/mark-files.ts';
import type { PeerClient } from './link/peer-client.ts';
import {
  jsonReply,
  type PeerReply,
  type PeerRequest,
  type PeerRoute,
  readWholeBody,
} from './link/peer-route.ts';

const COMPARE_INTERVAL_MS = 2000;
const CATCH_UP_POLL_MS = 500;
const ADOPTION_GRACE_MS = 5000; // For adopted messages to reach the pipeline, where replies wait for them.
const BATCH_DELAY_MS = 50; // Under load, one request carries the marks of many messages.
const CHUNK_BYTES = 256 * 1024;
const TIMEOUT_MS = 5000;

const listingSchema = z.object({
  sizes: z.record(z.string(), z.number().int().nonnegative()),
  isBehind: z.boolean(),
});
type Listing = z.infer<typeof listingSchema>;

/** Release 0.3.0 keeps no marks. */
const UNSUPPORTED_LISTING: Listing = { sizes: {}, isBehind: true };

interface ReplicationPorts {
  readonly folder: string;
  readonly client: Pick<PeerClient, 'request'>;
  /** The node IDs of the other gateways; null until they are known. */
  readonly gateways: () => readonly string[] | null;
  readonly isTakeoverPending: () => boolean;
  readonly log: Pick<Log, 'warn'>;
}

interface Replication {
  readonly routes: readonly PeerRoute[];
  readonly jobs: readonly Job[];
  close(): void;
}

interface Target {
  readonly node: string;
  /** The files that this gateway may not have in full. */
  readonly pending: Set<string>;
  /** The sizes of its files; null if they must be requested. */
  sizes: Record<string, number> | null;
  isSending: boolean;
  isFailing: boolean;
}

export function replicateConversations({
  folder,
  client,
  gateways,
  isTakeoverPending,
  log,
}: ReplicationPorts): Replication {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const targets = new Map<string, Target>();
  const received = new Set<string>();
  /** The listing to catch up with, by gateway. Under load its latest one would always be ahead. */
  const awaitedListings = new Map<string, Listing>();
  let takeoverFlagUntilMs = -Infinity;
  let isBehind = true;
  writeFileSync(catchingUpFlagPath(folder), '', { mode: FILE_MODE });

  function enqueue(names: readonly string[]): void {
    for (const node of gateways() ?? []) {
      const target: Target = targets.get(node) ?? {
        node,
        pending: new Set(),
        sizes: null,
        isSending: false,
        isFailing: false,
      };
      targets.set(node, target);
      for (const name of names) target.pending.add(name);
      if (!target.isSending) void sendPending(target);
    }
  }

  async function sendPending(target: Target): Promise<void> {
    const { node, pending } = target;
    target.isSending = true;
    try {
      for (const name of pending) {
        pending.delete(name);
        if (await sendFile(target, name)) await sleep(BATCH_DELAY_MS);
      }
      target.isFailing = false;
    } catch (error) {
      if (!target.isFailing)
        log.warn(
          { node, error: (error as Error).message },
          'cannot copy protected conversations; will retry',
        );
      target.isFailing = true;
      target.sizes = null;
      await sleep(BATCH_DELAY_MS);
    }
    target.isSending = false;
  }

  /** Returns whether there was anything to send. */
  async function sendFile(target: Target, name: string): Promise<boolean> {
    const { node } = target;
    target.sizes ??= (await fetchListing(node)).sizes;
    const { sizes } = target;
    if (sizes === UNSUPPORTED_LISTING.sizes) return false;
    const path = join(folder, name);
    let offset = sizes[name] ?? 0;
    const size = fileSize(path);
    if (size <= offset) return false;
    for await (const chunk of createReadStream(path, {
      start: offset,
      end: size - 1,
      highWaterMark: CHUNK_BYTES,
    })) {
      const { status } = await client.request(node, {
        method: 'PUT',
        path: `/conversations/${name}?at=${offset}`,
        timeoutMs: TIMEOUT_MS,
        body: chunk,
      });
      if (status >= 300) throw new Error(`status ${status}`);
      offset += chunk.length;
    }
    sizes[name] = offset;
    return true;
  }

  async function fetchListing(node: string): Promise<Listing> {
    const request = { method: 'GET', path: '/conversations', timeoutMs: TIMEOUT_MS } as const;
    const { status, body } = await client.request(node, request);
    if (status === 404) return UNSUPPORTED_LISTING;
    if (status >= 300) throw new Error(`status ${status}`);
    return listingSchema.parse(JSON.parse(body.toString('utf8')));
  }

  /** Several gateways may send the same bytes, so they are written at their offset instead of being appended. */
  async function receive({ path: [name = ''], query, body }: PeerRequest): Promise<PeerReply> {
    const offset = Number(query.get('at') ?? Number.NaN);
    const bytes = await readWholeBody(body, CHUNK_BYTES);
    if (!isMarkFile(name) || !Number.isSafeInteger(offset) || offset < 0 || !bytes) return { status: 400 };
    const path = join(folder, name);
    if (offset > fileSize(path)) return { status: 409 };
    received.add(name);
    const file = await open(path, constants.O_WRONLY | constants.O_CREAT, FILE_MODE);
    try {
      await file.write(bytes, 0, bytes.length, offset);
      await file.datasync();
    } finally {
      await file.close();
    }
    return { status: 204 };
  }

  function compareAll(): void {
    for (const target of targets.values()) target.sizes = null;
    enqueue([...fileSizes(folder).keys()].filter((name) => !isExpired(name, Date.now())));
  }

  /** Returns the gateway's listing once everything in it has arrived here, and otherwise null. */
  async function getListingIfComplete(node: string): Promise<Listing | null> {
    const listing = awaitedListings.get(node) ?? (await fetchListing(node).catch(() => null));
    if (!listing) return null;
    const ownSizes = fileSizes(folder);
    const hasAll = Object.entries(listing.sizes).every(
      ([name, size]) => isExpired(name, Date.now()) || size <= (ownSizes.get(name) ?? 0),
    );
    if (hasAll && listing.isBehind) awaitedListings.delete(node);
    else awaitedListings.set(node, listing);
    return hasAll ? listing : null;
  }

  /** One gateway that is up to date is enough. Otherwise any of them may have marks that the rest lack. */
  async function checkCaughtUp(): Promise<void> {
    const nodes = isBehind ? gateways() : null;
    if (nodes === null) return;
    const listings = await Promise.all(nodes.map(getListingIfComplete));
    if (listings.includes(null) && !listings.some((listing) => listing?.isBehind === false)) return;
    rmSync(catchingUpFlagPath(folder), { force: true });
    isBehind = false;
  }

  function flagTakeover(): void {
    const path = takeoverFlagPath(folder);
    if (isTakeoverPending()) takeoverFlagUntilMs = performance.now() + ADOPTION_GRACE_MS;
    if (performance.now() > takeoverFlagUntilMs) rmSync(path, { force: true });
    else if (!existsSync(path)) writeFileSync(path, '', { mode: FILE_MODE });
  }

  const watcher = watch(folder, (_event, name) => {
    if (name && isMarkFile(name) && !received.has(name)) enqueue([name]);
  });
  watcher.on('error', ({ message }) => log.warn({ error: message }, 'cannot watch protected conversations'));
  const listFiles = async (): Promise<PeerReply> =>
    jsonReply({ sizes: Object.fromEntries(fileSizes(folder)), isBehind } satisfies Listing);
  return {
    routes: [
      { method: 'GET', prefix: 'conversations', handle: listFiles },
      { method: 'PUT', prefix: 'conversations', handle: receive },
    ],
    jobs: [
      { name: 'flag a pending takeover', intervalMs: CATCH_UP_POLL_MS, run: flagTakeover },
      { name: 'copy protected conversations', intervalMs: COMPARE_INTERVAL_MS, run: compareAll },
      {
        name: 'catch up on protected conversations',
        intervalMs: CATCH_UP_POLL_MS,
        run: checkCaughtUp,
        detached: true,
      },
    ],
    close: () => watcher.close(),
  };
}
