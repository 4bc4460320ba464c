/**
 * Holds a mail that the line could not finish, with all its recipients, and takes it out of the spool.
 *
 * A file that cannot be read goes aside as it is: nothing of it is lost, an administrator is alerted, and it is not tried for
 * ever. When the disk was mended or a key is back, it can be released like any other.
 */

import { renameSync, statSync } from 'node:fs';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { readDone } from '#node/cluster/shadow/done-recipients.ts';
import { holdMail } from '#node/mail/protect/pipeline/enqueue/quarantine.ts';
import { openRecipients } from '#node/mail/protect/pipeline/plan/adopted-message.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/sync-folder.ts';
import { damagedHoldId, sealedOf, writeSidecar } from '#node/storage/spool/hold-folder.ts';
import { type OpenedFile, openSealedFile, SealedFileError } from '#node/storage/spool/sealed-file.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { SpooledJob } from '../pipeline/contracts/ports.ts';
import { type MailReport, quarantineReport } from '../pipeline/contracts/report.ts';
import type { MessageFinisher } from './finish-message.ts';

interface HoldPorts {
  readonly layout: Layout;
  readonly keys: Pick<KeysPort, 'openSealedKey'>;
  readonly journal: Pick<Journal, 'write'>;
  readonly ending: Pick<MessageFinisher, 'end'>;
  readonly nowMs: () => number;
}

export async function quarantineMessage(job: SpooledJob, reason: string, ports: HoldPorts): Promise<void> {
  const { layout, keys } = ports;
  let file: OpenedFile<SpoolHeader> | null = null;
  try {
    file = await openSealedFile<SpoolHeader>(job.path, (box) => keys.openSealedKey({ box }));
    // One that could not even be returned is processed again when somebody wants that.
    const { sendBack: _, ...header } = pendingHeader(layout, file.header);
    const { octets } = file;
    await holdMail(layout, header, octets, header.envelope.recipients, { reason, waitsFor: [] });
    await ports.ending.end(job, trace(job, header, octets.sizeBytes, reason, ports));
  } catch (error) {
    if (!isDamage(error)) throw error;
    holdDamaged(job, file?.header ?? null, error.message, ports);
  } finally {
    file?.close();
  }
}

/** Leaves out the recipients that the previous owner of an adopted message has served. */
export function pendingHeader(layout: Layout, header: SpoolHeader): SpoolHeader {
  const done = readDone(layout, header.spoolId);
  if (done === null) return header;
  const { open, bounced } = openRecipients(header, done);
  const recipients = [...open.envelope.recipients, ...bounced.envelope.recipients];
  return recipients.length === 0 ? header : { ...header, envelope: { ...header.envelope, recipients } };
}

/** Not readable, whoever reads it: the file itself, or the box in front of it. */
function isDamage(error: unknown): error is Error {
  return error instanceof SealedFileError || (error as { code?: unknown }).code === 'malformed';
}

function holdDamaged(job: SpooledJob, header: SpoolHeader | null, detail: string, ports: HoldPorts): void {
  const { layout, nowMs } = ports;
  const reason = `the file is damaged: ${detail}`;
  const holdId = damagedHoldId(layout, job.spoolId);
  const path = sealedOf(layout, holdId);
  const { size } = statSync(job.path);
  writeSidecar(layout, {
    v: 1,
    holdId,
    spoolId: job.spoolId,
    sender: header?.envelope.sender ?? null,
    recipients: header?.envelope.recipients.map((r) => r.address) ?? [],
    sizeBytes: size,
    reason,
    heldAtMs: header?.session.receivedAtMs ?? nowMs(),
  });
  trace(job, header, size, reason, ports);
  renameSync(job.path, path);
  syncFolder(layout.spoolHold);
  syncFolder(layout.spoolReady);
}

function trace(
  job: SpooledJob,
  header: SpoolHeader | null,
  sizeBytes: number,
  reason: string,
  { journal, nowMs }: HoldPorts,
): MailReport {
  const report = quarantineReport(job.spoolId, header?.envelope ?? null, sizeBytes, reason);
  journal.write({ atMs: nowMs(), event: 'decided', ...report });
  return report;
}
