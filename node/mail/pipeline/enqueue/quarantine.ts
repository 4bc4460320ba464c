/**
 * Quarantines a message for some or all of its recipients until a key arrives or someone releases it
 * (node/storage/spool/quarantine-folder.ts).
 *
 * Idempotent. Rejects with a file system error or `SealedFileError`, in which case the message stays in the spool.
 */

import { mkdirSync, renameSync } from 'node:fs';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { EnvelopeRecipient, SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { PdfWait } from '#domain/mail/stages.ts';
import type { RuleFinding } from '#domain/policy/content-facts.ts';
import type { Method } from '#domain/policy/facts.ts';
import type { QuestionWait } from '#domain/policy/questions.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import {
  buildQuarantineId,
  type QuarantineMetadata,
  quarantineFilePath,
  writeSidecar,
} from '#node/storage/spool/quarantine-folder.ts';
import { writeSealed } from '#node/storage/spool/write-sealed.ts';

/** Why a message is quarantined, and the methods for which a key would release it. With none, release is manual. */
export interface QuarantineReason {
  readonly reason: string;
  readonly waitsFor: readonly Method[];
  readonly pdfWait?: PdfWait | undefined;
  readonly questionWait?: QuestionWait | undefined;
  readonly rule?: string | undefined;
  readonly findings?: readonly RuleFinding[];
  readonly organisation?: string | undefined;
}

/** Durable once it resolves. `octets` is the message as received. */
export async function writeToQuarantine(
  layout: Layout,
  header: SpoolHeader,
  octets: Octets,
  recipients: readonly EnvelopeRecipient[],
  { reason, waitsFor, pdfWait, questionWait, rule, findings = [], organisation }: QuarantineReason,
): Promise<QuarantineMetadata> {
  mkdirSync(layout.spoolQuarantine, { recursive: true, mode: FOLDER_MODE });
  const addresses = recipients.map((recipient) => recipient.address);
  const holdId = buildQuarantineId(header.spoolId, addresses);
  const path = quarantineFilePath(layout, holdId);
  const envelope = { ...header.envelope, recipients };
  await writeSealed(
    layout,
    `${path}.tmp`,
    { ...header, pdfWaited: pdfWait ? true : header.pdfWaited, envelope },
    octets,
  );
  const sidecar: QuarantineMetadata = {
    v: 1,
    holdId,
    spoolId: header.spoolId,
    sender: header.envelope.sender,
    recipients: addresses,
    sizeBytes: octets.sizeBytes,
    reason,
    heldAtMs: header.session.receivedAtMs,
    waitsFor: waitsFor.length > 0 ? waitsFor : undefined,
    pdfWait,
    questionWait,
    rule,
    findings: findings.length > 0 ? findings : undefined,
    organisation,
  };
  writeSidecar(layout, sidecar);
  renameSync(`${path}.tmp`, path);
  syncFolder(layout.spoolQuarantine);
  return sidecar;
}
