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

export function replicateConversations(ports: ReplicationPorts): Replication {
  const { folder, isTakeoverPending, log } = ports;
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const sender = new MarkSender(ports);
  const catchUp = new CatchUp(ports);
  const received = new Set<string>();
  let takeoverFlagUntilMs = -Infinity;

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

  function flagTakeover(): void {
    const path = takeoverFlagPath(folder);
    if (isTakeoverPending()) takeoverFlagUntilMs = performance.now() + ADOPTION_GRACE_MS;
    if (performance.now() > takeoverFlagUntilMs) rmSync(path, { force: true });
    else if (!existsSync(path)) writeFileSync(path, '', { mode: FILE_MODE });
  }

  const watcher = watch(folder, (_event, name) => {
    if (name && isMarkFile(name) && !received.has(name)) sender.enqueue([name]);
  });
  watcher.on('error', ({ message }) => log.warn({ error: message }, 'cannot watch protected conversations'));
  const listFiles = async (): Promise<PeerReply> =>
    jsonReply({ sizes: Object.fromEntries(fileSizes(folder)), isBehind: catchUp.isBehind } satisfies Listing);
  return {
    routes: [
      { method: 'GET', prefix: 'conversations', handle: listFiles },
      { method: 'PUT', prefix: 'conversations', handle: receive },
    ],
    jobs: [
      { name: 'flag a pending takeover', intervalMs: CATCH_UP_POLL_MS, run: flagTakeover },
      {
        name: 'copy protected conversations',
        intervalMs: COMPARE_INTERVAL_MS,
        run: () => sender.compareAll(),
      },
      {
        name: 'catch up on protected conversations',
        intervalMs: CATCH_UP_POLL_MS,
        run: () => catchUp.check(),
        detached: true,
      },
    ],
    close: () => watcher.close(),
  };
}

/** Extends the other gateways' files to the size of the local ones. */
class MarkSender {
  readonly #ports: ReplicationPorts;
  readonly #targets = new Map<string, Target>();

  constructor(ports: ReplicationPorts) {
    this.#ports = ports;
  }

  enqueue(names: readonly string[]): void {
    for (const node of this.#ports.gateways() ?? []) {
      const target = this.#targets.get(node) ?? new Target(this.#ports, node);
      this.#targets.set(node, target);
      target.enqueue(names);
    }
  }

  compareAll(): void {
    for (const target of this.#targets.values()) target.forgetSizes();
    this.enqueue([...fileSizes(this.#ports.folder).keys()].filter((name) => !isExpired(name, Date.now())));
  }
}

/** Sends files to one gateway, one at a time. */
class Target {
  readonly #ports: ReplicationPorts;
  readonly #node: string;
  /** The files that the gateway may not have in full. */
  readonly #pending = new Set<string>();
  /** The sizes of its files; null if they must be requested. */
  #sizes: Record<string, number> | null = null;
  #isSending = false;
  #isFailing = false;

  constructor(ports: ReplicationPorts, node: string) {
    this.#ports = ports;
    this.#node = node;
  }

  enqueue(names: readonly string[]): void {
    for (const name of names) this.#pending.add(name);
    if (!this.#isSending) void this.#sendPending();
  }

  forgetSizes(): void {
    this.#sizes = null;
  }

  async #sendPending(): Promise<void> {
    this.#isSending = true;
    try {
      for (const name of this.#pending) {
        this.#pending.delete(name);
        if (await this.#sendFile(name)) await sleep(BATCH_DELAY_MS);
      }
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing)
        this.#ports.log.warn(
          { node: this.#node, error: (error as Error).message },
          'cannot copy protected conversations; will retry',
        );
      this.#isFailing = true;
      this.#sizes = null;
      await sleep(BATCH_DELAY_MS);
    }
    this.#isSending = false;
  }

  /** Returns whether there was anything to send. */
  async #sendFile(name: string): Promise<boolean> {
    const node = this.#node;
    this.#sizes ??= (await fetchListing(this.#ports.client, node)).sizes;
    const sizes = this.#sizes;
    if (sizes === UNSUPPORTED_LISTING.sizes) return false;
    const path = join(this.#ports.folder, name);
    let offset = sizes[name] ?? 0;
    const size = fileSize(path);
    if (size <= offset) return false;
    for await (const chunk of createReadStream(path, {
      start: offset,
      end: size - 1,
      highWaterMark: CHUNK_BYTES,
    })) {
      const { status } = await this.#ports.client.request(node, {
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
}

/** Keeps the flag file from the start until this gateway has the marks of the others. */
class CatchUp {
  readonly #ports: ReplicationPorts;
  /** The listing to catch up with, by gateway. Under load its latest one would always be ahead. */
  readonly #awaitedListings = new Map<string, Listing>();
  #isBehind = true;

  constructor(ports: ReplicationPorts) {
    this.#ports = ports;
    writeFileSync(catchingUpFlagPath(ports.folder), '', { mode: FILE_MODE });
  }

  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** One gateway that is up to date is enough. Otherwise any of them may have marks that the rest lack. */
  async check(): Promise<void> {
    const nodes = this.#isBehind ? this.#ports.gateways() : null;
    if (nodes === null) return;
    const listings = await Promise.all(nodes.map((node) => this.#getListingIfComplete(node)));
    if (listings.includes(null) && !listings.some((listing) => listing?.isBehind === false)) return;
    rmSync(catchingUpFlagPath(this.#ports.folder), { force: true });
    this.#isBehind = false;
  }

  /** Returns the gateway's listing once everything in it has arrived here, and otherwise null. */
  async #getListingIfComplete(node: string): Promise<Listing | null> {
    const listing =
      this.#awaitedListings.get(node) ?? (await fetchListing(this.#ports.client, node).catch(() => null));
    if (!listing) return null;
    const ownSizes = fileSizes(this.#ports.folder);
    const hasAll = Object.entries(listing.sizes).every(
      ([name, size]) => isExpired(name, Date.now()) || size <= (ownSizes.get(name) ?? 0),
    );
    if (hasAll && listing.isBehind) this.#awaitedListings.delete(node);
    else this.#awaitedListings.set(node, listing);
    return hasAll ? listing : null;
  }
}

async function fetchListing(client: ReplicationPorts['client'], node: string): Promise<Listing> {
  const request = { method: 'GET', path: '/conversations', timeoutMs: TIMEOUT_MS } as const;
  const { status, body } = await client.request(node, request);
  if (status === 404) return UNSUPPORTED_LISTING;
  if (status >= 300) throw new Error(`status ${status}`);
  return listingSchema.parse(JSON.parse(body.toString('utf8')));
}
