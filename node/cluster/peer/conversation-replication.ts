/**
 * Copies the marks of protected conversations (node/storage/conversations/) to every other gateway. It needs no majority.
 *
 * `GET conversations` returns the size of each file, and `PUT conversations/<name>?at=<offset>` extends one. A gateway
 * sends its own marks as they are written. It also compares all files periodically, so that a new, returning or restored
 * gateway gets those of a lost one too.
 */
import { constants, createReadStream, mkdirSync, watch } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { fileSize, fileSizes, isExpired, isMarkFile } from '#node/storage/conversations/mark-files.ts';
import type { PeerClient } from './link/peer-client.ts';
import { jsonReply, type PeerReply, type PeerRequest, type PeerRoute, wholeBody } from './link/peer-route.ts';

const COMPARE_MS = 2000;
const BATCH_MS = 50; // Under load, one request carries the marks of many messages.
const CHUNK_BYTES = 256 * 1024;
const TIMEOUT_MS = 5000;

const sizesSchema = z.record(z.string(), z.number().int().nonnegative());

interface ReplicationPorts {
  readonly folder: string;
  readonly client: Pick<PeerClient, 'request'>;
  /** The node IDs of the other gateways. */
  readonly gateways: () => readonly string[];
  readonly log: Pick<Log, 'warn'>;
}

interface Replication {
  readonly routes: readonly PeerRoute[];
  readonly job: Job;
  close(): void;
}

interface Target {
  readonly node: string;
  /** The files that it may lack in part. */
  readonly pending: Set<string>;
  /** The sizes of its files; null if they must be requested. */
  sizes: Record<string, number> | null;
  isSending: boolean;
  isFailing: boolean;
}

export function replicateConversations({ folder, client, gateways, log }: ReplicationPorts): Replication {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  const targets = new Map<string, Target>();
  const received = new Set<string>();

  function offer(names: readonly string[]): void {
    for (const node of gateways()) {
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
        if (await sendFile(target, name)) await delay(BATCH_MS);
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
      await delay(BATCH_MS);
    }
    target.isSending = false;
  }

  /** Returns whether there was anything to send. */
  async function sendFile(target: Target, name: string): Promise<boolean> {
    const { node } = target;
    target.sizes ??= sizesSchema.parse(JSON.parse(await request(node, 'GET', '/conversations')));
    const { sizes } = target;
    const path = join(folder, name);
    let offset = sizes[name] ?? 0;
    const size = fileSize(path);
    if (size <= offset) return false;
    for await (const chunk of createReadStream(path, {
      start: offset,
      end: size - 1,
      highWaterMark: CHUNK_BYTES,
    })) {
      await request(node, 'PUT', `/conversations/${name}?at=${offset}`, chunk);
      offset += chunk.length;
    }
    sizes[name] = offset;
    return true;
  }

  async function request(node: string, method: 'GET' | 'PUT', path: string, body?: Buffer): Promise<string> {
    const response = await client.request(node, {
      method,
      path,
      timeoutMs: TIMEOUT_MS,
      ...(body && { body }),
    });
    if (response.status >= 300) throw new Error(`status ${response.status}`);
    return response.body.toString('utf8');
  }

  /** Several gateways may send the same bytes, so they are written at their offset instead of being appended. */
  async function receive({ path: [name = ''], query, body }: PeerRequest): Promise<PeerReply> {
    const offset = Number(query.get('at') ?? Number.NaN);
    const bytes = await wholeBody(body, CHUNK_BYTES);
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
    offer([...fileSizes(folder).keys()].filter((name) => !isExpired(name, Date.now())));
  }

  const watcher = watch(folder, (_event, name) => {
    if (name && isMarkFile(name) && !received.has(name)) offer([name]);
  });
  watcher.on('error', ({ message }) => log.warn({ error: message }, 'cannot watch protected conversations'));
  const listFiles = async (): Promise<PeerReply> => jsonReply(Object.fromEntries(fileSizes(folder)));
  return {
    routes: [
      { method: 'GET', prefix: 'conversations', handle: listFiles },
      { method: 'PUT', prefix: 'conversations', handle: receive },
    ],
    job: { name: 'copy protected conversations', intervalMs: COMPARE_MS, run: compareAll },
    close: () => watcher.close(),
  };
}
