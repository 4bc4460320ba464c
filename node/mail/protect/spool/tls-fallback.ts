/**
 * Returns a message to the spool for the recipients whose verified TLS connection has failed, and removes the originals that
 * are no longer needed.
 *
 * A request is removed only once its message is durably spooled. After a crash in between it is decided twice, but into the
 * same queue ids, which `send` delivers once.
 */

import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { listFileNames } from '#node/cluster/shadow/owner/local-messages.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import {
  listFallbackRequestFiles,
  originalFilePath,
  readFallbackRequest,
} from '#node/storage/queue/tls-fallback.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';
import { extractSpoolId, spoolFilePath } from '#node/storage/spool/spool-id.ts';
import { writeSealed } from '#node/storage/spool/write-sealed.ts';
import { isCorruptionError } from './quarantine-message.ts';

const POLL_MS = 1000;
const POLLS_PER_CLEANUP = 10; // Cleaning lists the whole queue.

interface Ports extends Pick<MailContext, 'layout' | 'log'> {
  readonly keys: Pick<KeysPort, 'openSealedKey'>;
}

export function tlsFallbackJob(ports: Ports): Job {
  const { layout, log } = ports;
  /** A request that fails stays, so that its message counts as unfinished. It is logged once. */
  const reported = new Set<string>();
  let pollCount = 0;

  async function run(): Promise<void> {
    for (const path of listFallbackRequestFiles(layout)) {
      try {
        if (await returnToSpool(ports, path)) rmSync(path);
        reported.delete(path);
      } catch (error) {
        const logFields = { request: basename(path), error: (error as Error).message };
        if (!reported.has(path))
          log.error(logFields, 'cannot return a message to the spool after TLS failed');
        reported.add(path);
      }
    }
    if (pollCount++ % POLLS_PER_CLEANUP === 0) removeUnneededOriginals(layout);
  }

  return { name: 'return messages after failed TLS', intervalMs: POLL_MS, run };
}

/** Returns false while another part of the message is in the spool. */
async function returnToSpool({ layout, keys }: Ports, requestFile: string): Promise<boolean> {
  const { queueId, recipients: positions, error } = readFallbackRequest(requestFile);
  const target = spoolFilePath(layout, extractSpoolId(queueId) ?? '');
  if (existsSync(target)) return false;
  const original = originalFilePath(layout, queueId);
  const staged = `${original}.return.tmp`;
  try {
    await withSealedFile(original, keys, ({ header, octets }: OpenedFile<SpoolHeader>) => {
      const recipients = positions.flatMap((position) => header.envelope.recipients[position] ?? []);
      const envelope = { ...header.envelope, recipients };
      return writeSealed(
        layout,
        staged,
        { ...header, envelope, tlsFailure: error, releasedAtMs: Date.now() },
        octets,
      );
    });
  } catch (cause) {
    if (existsSync(original) && !isCorruptionError(cause)) throw cause;
    // The pipeline quarantines an unreadable file, which alerts an administrator.
    writeFileSync(staged, '', { mode: FILE_MODE });
  }
  if (existsSync(target)) return false;
  renameSync(staged, target);
  syncFolder(layout.spoolReady);
  return true;
}

/** The folders are read in the order in which a message moves, so that it is seen in at least one. */
function removeUnneededOriginals(layout: Layout): void {
  const isInSpool = (name: string): boolean => existsSync(spoolFilePath(layout, extractSpoolId(name) ?? ''));
  const isQueued = (name: string): boolean => existsSync(join(layout.queueReady, name));
  const candidates = listFileNames(layout.spoolTls).filter((name) => !isInSpool(name) && !isQueued(name));
  if (candidates.length === 0) return;
  // An entry may still be waiting inside another one, as its follow-up.
  const queued = new Set(listFileNames(layout.queueReady).map(extractSpoolId));
  const unqueued = candidates.filter((name) => !queued.has(extractSpoolId(name)) && !isQueued(name));
  const requested = new Set(listFileNames(layout.queueReports).map(extractSpoolId));
  for (const name of unqueued)
    if (!requested.has(extractSpoolId(name))) rmSync(join(layout.spoolTls, name), { force: true });
}
