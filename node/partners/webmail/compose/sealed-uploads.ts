/**
 * Seals what the partner writes as it arrives in the session process, both to the gateways' key and to the mailbox key.
 * Only sealed data reaches the disk.
 */

import { mkdirSync } from 'node:fs';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { SubmissionHeader } from '#domain/partners/webmail/submission.ts';
import { createUploadFile, type UploadFile } from '#node/partners/page-kit/message-upload.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import { type SealedTo, sealedFolder } from './compose-calls.ts';

export interface SealedUploads {
  /** The header callbacks are called at the end. `ownKey` is the raw X25519 key for the mailbox's copy. */
  createMessage(
    upload: string,
    submissionHeader: () => SubmissionHeader,
    mailboxHeader: (sizeBytes: number, files: number) => MessageHeader,
    ownKey: Uint8Array,
  ): UploadFile;
  /** `writeKey` and `writeDraft` are durable once they resolve, and reject with SpoolError. */
  writeKey(upload: string, header: SubmissionHeader, content: Uint8Array): Promise<void>;
  writeDraft(upload: string, header: MessageHeader, content: Uint8Array, ownKey: Uint8Array): Promise<void>;
}

/** Creates the folders in which `sealedUploadPath` finds a file. */
export function openSealedFolder(
  folder: string,
  to: SealedTo,
  publicKey: () => Uint8Array,
  onBroken: (error: Error) => void,
): Promise<SpoolWriter> {
  const [incoming, ready, spare] = ['incoming', 'ready', 'spare'].map((part) =>
    sealedFolder(folder, to, part),
  ) as [string, string, string];
  for (const path of [incoming, ready, spare]) mkdirSync(path, { recursive: true, mode: FOLDER_MODE });
  return SpoolWriter.open({ incoming, ready, spare, publicKey, freeBytesMin: 0, onBroken });
}

export async function openSealedUploads(
  folder: string,
  gatewayKey: Uint8Array,
  onBroken: (error: Error) => void,
): Promise<SealedUploads> {
  const gatewaySpool = await openSealedFolder(folder, 'post', () => gatewayKey, onBroken);
  /** Set before each file is created, which is when the spool writer reads it. */
  let mailboxKey: Uint8Array;
  const mailboxSpool = await openSealedFolder(folder, 'own', () => mailboxKey, onBroken);
  return {
    createMessage(upload, submissionHeader, mailboxHeader, ownKey) {
      mailboxKey = ownKey;
      const targets = [
        createUploadFile(gatewaySpool, upload, submissionHeader),
        createUploadFile(mailboxSpool, upload, mailboxHeader),
      ] as const;
      return {
        get sizeBytes() {
          return targets[0].sizeBytes;
        },
        push(bytes) {
          const pendingWrites = targets
            .map((file) => file.push(bytes))
            .filter((write) => write !== undefined);
          return pendingWrites.length === 0 ? undefined : Promise.all(pendingWrites);
        },
        async commit(files) {
          const results = await Promise.allSettled(targets.map((file) => file.commit(files)));
          for (const result of results) if (result.status === 'rejected') throw result.reason;
        },
        abort() {
          for (const file of targets) file.abort();
        },
      };
    },
    writeKey: (upload, header, content) => writeWhole(gatewaySpool, upload, header, content),
    writeDraft(upload, header, content, ownKey) {
      mailboxKey = ownKey;
      return writeWhole(mailboxSpool, upload, header, content);
    },
  };
}

async function writeWhole(
  spool: SpoolWriter,
  upload: string,
  header: SubmissionHeader | MessageHeader,
  content: Uint8Array,
): Promise<void> {
  const file = createUploadFile(spool, upload, () => header);
  await file.push(content);
  await file.commit(0);
}
