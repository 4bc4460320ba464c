/**
 * Records that a secret was shown or data was taken out.
 *
 * It is given also while the log takes no changes: that is when an auditor needs an export, and an operator a token for another
 * gateway. The record then waits on stable storage, and is appended with its own time when the log takes it.
 *
 * It also waits while the log has a format from before these records: a mere look must not close the way back to the older version.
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
  draftOf,
  isLogUnavailable,
} from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const TIMEOUT_MS = 3000; // Somebody waits for the answer; a cluster that elects takes longer.
const WAITING = /^unrecorded-[0-9a-f-]+\.json$/;

export interface DisclosurePorts {
  readonly ledger: Pick<LedgerPort, 'append' | 'status' | 'readStream'>;
  readonly layout: Pick<Layout, 'web'>;
}

interface PendingDisclosure {
  readonly disclosure: Disclosure;
  readonly meta: CommandMeta;
}

/** The same request is recorded once. */
function append({ ledger }: DisclosurePorts, { disclosure, meta }: PendingDisclosure): Promise<void> {
  const draft = draftOf(disclosureDecider, disclosureStream(disclosure.what), disclosure, meta, 0);
  return appendWithRetry(ledger, [draft], 'any');
}

/** False: not now, or not for sure. */
async function tryAppend(ports: DisclosurePorts, pending: PendingDisclosure): Promise<boolean> {
  try {
    if (!(await ports.ledger.status()).writable) return false;
    const reached = foldStream(logFormatDecider, await ports.ledger.readStream(LOG_FORMAT_STREAM));
    if (reached < (formatOf({ kind: pending.disclosure.type, schema: 1 }) ?? 1)) return false;
    await append(ports, pending);
    return true;
  } catch (error) {
    if (isLogUnavailable(error)) return false;
    throw error;
  }
}

/** `meta.requestId`: a UUID. Rejects when neither the log nor the disk takes it: then nothing may be given. */
export async function recordDisclosure(
  ports: DisclosurePorts,
  output: Omit<Disclosure, 'at'>,
  meta: CommandMeta,
): Promise<void> {
  const pending = { disclosure: { ...output, at: meta.atMs }, meta };
  if (await Promise.race([tryAppend(ports, pending), wait(TIMEOUT_MS, false, { ref: false })])) return;
  // Readable for `web`, also when root has given the command; the folder keeps others out.
  writeDurable(join(ports.layout.web, `unrecorded-${meta.requestId}.json`), JSON.stringify(pending), 0o644);
}

/** Appends the records that wait, if the log takes changes now. */
export async function recordWaitingDisclosures(ports: DisclosurePorts): Promise<void> {
  const { web } = ports.layout;
  const names = existsSync(web) ? readdirSync(web).filter((name) => WAITING.test(name)) : [];
  for (const name of names) {
    if (!(await tryAppend(ports, JSON.parse(readFileSync(join(web, name), 'utf8')) as PendingDisclosure)))
      return;
    rmSync(join(web, name));
  }
}
