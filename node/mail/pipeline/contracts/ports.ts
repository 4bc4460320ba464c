/** The external dependencies of the pipeline stages. */

import { hash } from 'node:crypto';
import type { ReceivedMessage } from '#domain/mail/stages.ts';
import type { ExtensionSettings } from '#node/formats/extensions/load-extensions.ts';
import type { PdfRequest, PdfResult } from '#node/formats/pdf/port.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Scanner } from '#node/platform/config/scan-settings.ts';
import type { SealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import type { CallMain } from './requests.ts';

/** A spooled message to process. */
export interface SpooledJob {
  readonly spoolId: string;
  readonly path: string;
  /** The file size, if known. */
  readonly sizeBytes?: number;
  /** An earlier attempt, possibly before a restart, may have left partial results. */
  readonly isRetry?: boolean;
  /** Another gateway may have to finish the message, and needs its outcome. */
  readonly isReplicated?: boolean;
  /** Its sender has had a delay notification from this gateway. */
  readonly delayNotified?: boolean;
}

/** Renders a message as an encrypted PDF, within the time and memory limits of the worker or the printing browser. */
export type RenderPdf = (request: PdfRequest) => Promise<PdfResult>;

/** The settings passed to a worker thread at startup. */
export interface PipelineSettings {
  /** `protect.lookupWaitMs` and `protect.onLookupFailure`. The default is to bounce without waiting. */
  readonly lookups?: { readonly waitMs: number; readonly onFailure: 'bounce' | 'follow-rule' };
  readonly layout: Layout;
  readonly node: string;
  readonly hostname: string;
  readonly timeZone?: string | undefined;
  /** The listeners that receive mail, including its status, from another of our gateways. */
  readonly upstreamGatewayListeners: readonly string[];
  /** Whether the `render` process prints HTML for PDFs. */
  readonly isRendererEnabled: boolean;
  /** Loaded in each worker before its first message. */
  readonly extensions?: ExtensionSettings;
  /** Whether internal hosts are removed from the Received fields of outgoing mail. */
  readonly hidesInternalHosts?: boolean;
  /** `send.tlsFallbackIgnoresPolicy`. */
  readonly tlsFallbackIgnoresPolicy?: boolean;
  /** `protect.decryptAddress`. */
  readonly decryptAddress?: string | undefined;
  /** `timeoutMs` ends the wait for scanners before the worker's own time limit, which would count as a crash. */
  readonly scanning?: { readonly scanners: readonly Scanner[]; readonly timeoutMs: number };
  /** Whether the inputs of policy decisions are recorded. */
  readonly recordsDecisions: boolean;
}

/** Signs or seals each copy (DKIM, ARC) and queues it. */
export interface OutgoingQueue {
  write(copies: readonly OutgoingCopy[]): Promise<void>;
}

export interface PipelinePorts {
  readonly settings: PipelineSettings;
  readonly callMain: CallMain;
  readonly keys: KeysPort;
  readonly pdfKeys: PdfKeysPort;
  readonly makePdf: RenderPdf;
  readonly queue: OutgoingQueue;
  /** Queue ids of the copies that a failed gateway has already sent. Almost always empty. */
  readonly progressEntries: ReadonlySet<string>;
  /** Set while finishing another gateway's run, which has already carried out the subject commands and written the notices. */
  readonly resumed?: { pdfPassword(recipient: string): number | undefined };
  /** Collects scratch storage that is closed when the message is done. */
  readonly scratches?: SealedScratch[];
}

export const wasQuarantined = ({
  firstDecisions,
  pdfWaited,
  isInterrupted,
  sendBack,
}: ReceivedMessage['header']): boolean => Boolean(firstDecisions || pdfWaited || isInterrupted || sendBack);

/** Distinguishes the runs that replace a queued copy, after failed TLS or a takeover. Empty for any other run. */
export function getRunIdParts({
  tlsFailure,
  tlsRetries = 0,
  redecisions,
  envelope,
}: ReceivedMessage['header']): string[] {
  const names: string[] = [];
  if (tlsFailure !== undefined) names.push(`after tls ${tlsRetries}`);
  else if (tlsRetries > 0) names.push(`tls ${tlsRetries}`);
  if (redecisions) names.push(`decided again ${redecisions}`);
  return names.length === 0 ? [] : [...names, ...envelope.recipients.map(({ address }) => address)];
}

/** The Message-ID of a notice about a message. It is stable across retries, so that mail clients suppress duplicates. */
export function buildNoticeMessageId(
  { header }: Pick<ReceivedMessage, 'header'>,
  keys: readonly string[],
  { settings }: Pick<PipelinePorts, 'settings'>,
): string {
  const digest = hash('sha256', [header.spoolId, ...keys, ...getRunIdParts(header)].join('|'));
  return `<${digest.slice(0, 32)}@${settings.hostname}>`;
}
