/** The calls that `web` makes to `protect` about quarantined, spooled and archived messages, about OCR, and to work offline. */

import type { MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import type { OcrCalls } from '#node/formats/inspection/ocr-state.ts';
import type { Methods } from '#node/platform/ipc/port.ts';
import type { ArchiveClient } from '../archive/archive-calls.ts';
import type { OfflineActionCalls } from '../offline/action-calls.ts';
import type { SpoolCalls } from '../spool/spool-commands.ts';
import type { PreviewRequest } from './preview-gate.ts';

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
