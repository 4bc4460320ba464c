/**
 * What the stages of the line reach the world through.
 */

import { createHash } from 'node:crypto';
import type { ReceivedMail } from '#domain/mail/stages.ts';
import type { ExtensionSettings } from '#node/formats/extensions/load-extensions.ts';
import type { PdfRequest, PdfResult } from '#node/formats/pdf/port.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Ask } from './requests.ts';

/** A mail of the spool that is to be brought to its end. */
export interface SpooledJob {
  readonly spoolId: string;
  readonly path: string;
  /** Of the file; absent: not known. */
  readonly sizeBytes?: number;
  /** It was under way before, in this run or an earlier one, and may have left something behind. */
  readonly again?: boolean;
}

/** One mail as one encrypted PDF; its time and memory are the worker's, or the browser's that prints it. */
export type MakePdf = (request: PdfRequest) => Promise<PdfResult>;

/** What a worker thread is started with. */
export interface PipelineSettings {
  /** `protect.lookupWaitMs` and `protect.onLookupFailure`. Absent: no wait, and a bounce. */
  readonly lookups?: { readonly waitMs: number; readonly onFailure: 'bounce' | 'follow-rule' };
  readonly layout: Layout;
  readonly node: string;
  readonly hostname: string;
  /** Names of listeners that take mail from another gateway of ours, with its status. */
  readonly afterGateway: readonly string[];
  /** HTML of PDFs is printed by the `render` process. */
  readonly render: boolean;
  /** Loaded in each worker before its first mail. */
  readonly extensions?: ExtensionSettings;
  /** Received fields of outgoing mail name no internal host. */
  readonly hidesInternalHosts?: boolean;
  /** What decisions see is recorded. */
  readonly recordsDecisions: boolean;
}

/** The queue, with the last step of each copy before it (DKIM, ARC). */
export interface OutgoingQueue {
  write(copies: readonly OutgoingCopy[]): Promise<void>;
}

export interface PipelinePorts {
  readonly settings: PipelineSettings;
  readonly ask: Ask;
  readonly keys: KeysPort;
  readonly pdfKeys: PdfKeysPort;
  readonly makePdf: MakePdf;
  readonly queue: OutgoingQueue;
  /** Queue ids of what has left already, from a gateway that is gone; nearly always empty. */
  readonly left: ReadonlySet<string>;
}

/** Message-IDs of the notices about one mail: the same on a second run, so that a mail program shows no second one. */
export function noticeId(
  { header }: Pick<ReceivedMail, 'header'>,
  key: string,
  to: string,
  { settings }: Pick<PipelinePorts, 'settings'>,
): string {
  const digest = createHash('sha256').update(`${header.spoolId}|${key}|${to}`).digest('hex');
  return `<${digest.slice(0, 32)}@${settings.hostname}>`;
}
