/**
 * Records that a secret was displayed or data was exported.
 *
 * Disclosures are allowed even while the log is read-only, since that is when an auditor needs an export or an operator
 * needs a join token. The record is then kept on disk and appended, with its original time, once the log is writable.
 *
 * It is also kept on disk while the log's format predates these records, because merely viewing something must not
 * prevent a downgrade.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { type Disclosure, disclosureDecider, disclosureStream } from '#domain/admin/audit/disclosure.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { formatOf, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import {
  appendWithRetry,
  type CommandMeta,
  isLogUnavailable,
  toNewEvent,
} from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const TIMEOUT_MS = 3000; // A user is waiting, and a leader election takes longer.
const PENDING_FILE = /^unrecorded-[0-9a-f-]+\.json$/;

export interface DisclosurePorts {
  readonly ledger: Pick<LedgerPort, 'append' | 'status' | 'readStream'>;
  readonly layout: Pick<Layout, 'web'>;
}

interface PendingDisclosure {
  readonly disclosure: Disclosure;
  readonly meta: CommandMeta;
}

/** Idempotent per request. A draft is an event that has no position in the log yet. */
function append({ ledger }: DisclosurePorts, { disclosure, meta }: PendingDisclosure): Promise<void> {
  const draft = toNewEvent(disclosureDecider, disclosureStream(disclosure.what), disclosure, meta, 0);
  return appendWithRetry(ledger, [draft], 'any');
}

/** Returns false if the record was not appended, or if the outcome is unknown. */
async function tryAppend(ports: DisclosurePorts, pending: PendingDisclosure): Promise<boolean> {
  try {
    if (!(await ports.ledger.status()).writable) return false;
    const logFormat = foldStream(logFormatDecider, await ports.ledger.readStream(LOG_FORMAT_STREAM));
    if (logFormat < (formatOf({ kind: pending.disclosure.type, schema: 1 }) ?? 1)) return false;
    await append(ports, pending);
    return true;
  } catch (error) {
    if (isLogUnavailable(error)) return false;
    throw error;
  }
}

/**
 * `meta.requestId` must be a UUID. Rejects if neither the log nor the disk accepts the record; the caller must then
 * disclose nothing.
 */
export async function recordDisclosure(
  ports: DisclosurePorts,
  details: Omit<Disclosure, 'at'>,
  meta: CommandMeta,
): Promise<void> {
  const pending = { disclosure: { ...details, at: meta.atMs }, meta };
  if (await Promise.race([tryAppend(ports, pending), wait(TIMEOUT_MS, false, { ref: false })])) return;
  // `web` must be able to read the file even if root ran the command. The folder's permissions keep others out.
  writeDurable(join(ports.layout.web, `unrecorded-${meta.requestId}.json`), JSON.stringify(pending), 0o644);
}

/** Appends the pending records if the log is writable. */
export async function recordWaitingDisclosures(ports: DisclosurePorts): Promise<void> {
  const { web } = ports.layout;
  const names = existsSync(web) ? readdirSync(web).filter((name) => PENDING_FILE.test(name)) : [];
  for (const name of names) {
    if (!(await tryAppend(ports, JSON.parse(readFileSync(join(web, name), 'utf8')) as PendingDisclosure)))
      return;
    rmSync(join(web, name));
  }
}
