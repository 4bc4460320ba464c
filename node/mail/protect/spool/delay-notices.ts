/**
 * Sends the delay notification of `send` for a message that has not reached the queue, because the pipeline waits for a
 * service or a majority. Only internal senders get one: an external sender may be forged, and has not been checked yet.
 *
 * A message gets at most one notification. This gateway lists the notified messages in a file, a gateway that takes a
 * message over finds the notification among the sent queue entries, and the pipeline tells `send` (`delayNotified`).
 */

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { MailContext } from '#node/mail/context/context.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { runAll } from '#node/platform/runtime/run-all.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { listQuarantineEntries, quarantineFilePath } from '#node/storage/spool/quarantine-folder.ts';
import { spoolFilePath } from '#node/storage/spool/spool-id.ts';
import { type NoticeQueuePorts, queueNotice, readPart } from './queue-delay-notice.ts';

const POLL_MS = 5000;
/** The waiting time of a message that gets no notification starts here, so that it is never due. */
const NEVER_DUE = Number.POSITIVE_INFINITY;

export interface DelayNoticePorts extends NoticeQueuePorts, Pick<MailContext, 'clock'> {
  /** `send.delayNoticeAfterMs`. */
  readonly afterMs: number;
  /** Why the dispatcher has deferred each message, by spool id. */
  readonly reasons: ReadonlyMap<string, string>;
}

export interface DelayNotices {
  readonly job: Job;
  hasNotified(spoolId: string): boolean;
}

export function createDelayNotices(ports: DelayNoticePorts): DelayNotices {
  const notifier = new DelayNotifier(ports);
  return {
    job: { name: 'notify senders of delays', intervalMs: POLL_MS, run: (signal) => notifier.run(signal) },
    hasNotified: (spoolId) => notifier.hasNotified(spoolId),
  };
}

class DelayNotifier {
  readonly #ports: DelayNoticePorts;
  /** The file that lists the notified messages. */
  readonly #path: string;
  #savedText: string;
  readonly #notified: Set<string>;
  /** The messages that were waiting at the last poll, and since when; null until their files have been read. */
  #waitingSinceMs = new Map<string, number | null>();

  constructor(ports: DelayNoticePorts) {
    this.#ports = ports;
    this.#path = join(ports.layout.spoolQuarantine, 'delayed');
    this.#savedText = readTextIfExists(this.#path) ?? '';
    this.#notified = new Set(this.#savedText.split('\n').filter((line) => line !== ''));
  }

  hasNotified(spoolId: string): boolean {
    return this.#notified.has(spoolId);
  }

  async run(signal: AbortSignal): Promise<void> {
    const waiting = listWaitingFiles(this.#ports);
    const previous = this.#waitingSinceMs;
    this.#waitingSinceMs = new Map(
      [...waiting.keys()].map((spoolId) => [spoolId, previous.get(spoolId) ?? null]),
    );
    const steps = [...waiting].flatMap(([spoolId, paths]) => {
      // A message must wait at two polls, since an old one is often deferred for a moment after a restart or takeover.
      const sinceMs = previous.get(spoolId);
      if (sinceMs === undefined || this.#notified.has(spoolId)) return [];
      if (sinceMs !== null && !this.#isDue(sinceMs)) return [];
      return async () => {
        if (!signal.aborted && paths.every(existsSync)) await this.#notifyIfDue(spoolId, paths);
      };
    });
    await runAll(steps).finally(() => this.#save());
  }

  #isDue(sinceMs: number): boolean {
    const { nowMs, clock, afterMs } = this.#ports;
    return nowMs() - sinceMs - (clock?.slackMs(sinceMs) ?? 0) >= afterMs;
  }

  async #notifyIfDue(spoolId: string, paths: readonly string[]): Promise<void> {
    const parts = await Promise.all(paths.map((path) => readPart(this.#ports, path)));
    const sinceMs = Math.min(...parts.map((part) => part.sinceMs));
    this.#waitingSinceMs.set(spoolId, sinceMs);
    if (!this.#isDue(sinceMs)) return;
    if (await queueNotice(this.#ports, parts)) this.#notified.add(spoolId);
    else this.#waitingSinceMs.set(spoolId, NEVER_DUE);
  }

  /** Forgets the messages that have left, and stores the rest. */
  #save(): void {
    const notified = this.#notified;
    for (const spoolId of notified.difference(findRemaining(this.#ports, notified))) notified.delete(spoolId);
    const text = [...notified].join('\n');
    if (text === this.#savedText) return;
    if (text === '') rmSync(this.#path, { force: true });
    else replaceFile(this.#path, text, FILE_MODE);
    this.#savedText = text;
  }
}

/** The files of each waiting message. Quarantined parts count only if a service was unavailable, not if a rule put them there. */
function listWaitingFiles({ layout, reasons }: DelayNoticePorts): Map<string, string[]> {
  const files = new Map([...reasons.keys()].map((spoolId) => [spoolId, [spoolFilePath(layout, spoolId)]]));
  for (const { holdId, spoolId, metadata, cause } of listQuarantineEntries(layout)) {
    if (metadata?.rule !== undefined) continue;
    if (cause === 'directory-pending' || cause === 'hsm-key-lost' || cause === 'reader-starved')
      files.set(spoolId, [...(files.get(spoolId) ?? []), quarantineFilePath(layout, holdId)]);
  }
  return files;
}

/** The ids that are still in the spool or the quarantine. The spool is read first, so that a message that moves is not missed. */
function findRemaining({ layout }: DelayNoticePorts, spoolIds: ReadonlySet<string>): Set<string> {
  if (spoolIds.size === 0) return new Set();
  const spooled = [...spoolIds].filter((spoolId) => existsSync(spoolFilePath(layout, spoolId)));
  return new Set([...spooled, ...listQuarantineEntries(layout).map(({ spoolId }) => spoolId)]);
}
