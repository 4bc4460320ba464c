/**
 * The file in which `ledger` publishes the head of the local event log. Each accepted message records it, so that its
 * order relative to a change of rules or keys does not depend on any clock.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import type { EventLog, Head, Subscription } from '#consensus/event-log.ts';
import type { LogHead } from '#domain/formats/smtp/envelope.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const HASH_BYTES = 8; // Enough to tell two histories of one cluster apart.
const CONTENT_PATTERN = /^([1-9]\d*) ([0-9a-f]{16})\n$/;

export const shortHash = (hash: Uint8Array): string => Buffer.from(hash).toString('hex', 0, HASH_BYTES);

interface HeadPublisher extends Pick<Subscription, 'stop'> {
  /** Publishes the head now. Otherwise that happens a moment after each change. Never rejects. */
  refresh(): Promise<void>;
}

/** Keeps the file up to date. After a failure it is removed, because no head is better than an outdated one. */
export async function publishHead(
  path: string,
  events: Pick<EventLog, 'head' | 'subscribe' | 'status'>,
  log: Pick<Log, 'error'>,
): Promise<HeadPublisher> {
  let published = '';

  function withdraw(error: Error): void {
    published = '';
    log.error({ error: error.message }, 'cannot publish the head of the event log');
    try {
      rmSync(path, { force: true });
    } catch {
      // The file system is read-only, so no message is accepted either.
    }
  }

  function write({ position, hash }: Head): void {
    const content = `${position} ${shortHash(hash)}\n`;
    if (content === published) return;
    try {
      mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
      replaceFile(path, content, FILE_MODE);
      published = content;
    } catch (error) {
      withdraw(error as Error);
    }
  }

  const head = await events.head('local');
  write(head);
  const subscription = events.subscribe(head.position + 1n, (event) => {
    if (event.position === events.status().localHead) write(event);
  });
  subscription.done.catch(withdraw);
  return { stop: subscription.stop, refresh: () => events.head('local').then(write, withdraw) };
}

/** Undefined if the log is empty or the file is unreadable, as it can be after a power cut. */
export function readPublishedHead(path: string): LogHead | undefined {
  try {
    const [, position, hash] = CONTENT_PATTERN.exec(readFileSync(path, 'utf8')) ?? [];
    return position && hash ? { position, hash } : undefined;
  } catch {
    return undefined;
  }
}
