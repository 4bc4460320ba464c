/** The calls that `web` makes to `protect` about quarantined, spooled and archived messages, about OCR, and to work offline. */

import type { MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import type { OcrCalls } from '#node/formats/inspection/ocr-state.ts';
import type { OfflineActionCalls } from '#node/mail/offline/action-calls.ts';
import type { PreviewRequest } from '#node/mail/protect/quarantine/preview-gate.ts';
import type { ArchiveClient } from '#node/mail/protect/spool/archive-calls.ts';
import type { SpoolCalls } from '#node/mail/protect/spool/spool-commands.ts';
import type { Methods } from '#node/platform/ipc/port.ts';

export interface QuarantinePort extends SpoolCalls, ArchiveClient, OfflineActionCalls, OcrCalls {
  outline(request: { holdId: string }): Promise<MessageOutline>;
  preview(request: PreviewRequest): Promise<MessagePreview>;
}

export const QUARANTINE_METHODS: Methods<QuarantinePort> = {
  outline: true,
  preview: true,
  listDeferred: true,
  envelopes: true,
  retry: true,
  withdraw: true,
  queueSystemMail: true,
  putArchived: true,
  decryptArchived: true,
  getDecrypted: true,
  readForkedStream: true,
  appendOperatorAction: true,
  getOcrState: true,
};
