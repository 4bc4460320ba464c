/**
 * The pending events of `protect`: buffers facts while the event log is not writable, and records them in order once it
 * is. While a fact is buffered, later ones of its kind queue behind it.
 *
 * A buffered fact takes effect only once it is recorded. A gateway that works offline records some kinds at once, in
 * the offline journal (node/mail/offline/forking-ledger.ts).
 *
 * `record` rejects on any error other than a refusal or an unavailable event log. Beyond FACTS_MAX it drops the fact
 * and returns `full`; external users' later messages repeat their announcements.
 */

import { setImmediate } from 'node:timers/promises';
import { z } from 'zod';
import { Lock } from '#domain/kernel/lock.ts';
import { type PdfPairCommand, pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import {
  type PdfReplyCommand,
  pdfRepliesDecider,
  pdfRepliesStream,
} from '#domain/partners/pdf/pdf-replies.ts';
import {
  type EndPdfSession,
  pdfSessionStream,
  pdfSessionsDecider,
} from '#domain/partners/pdf/pdf-sessions.ts';
import {
  type WebmailAccountCommand,
  webmailAccountDecider,
  webmailAccountStream,
} from '#domain/partners/webmail/webmail-account.ts';
import {
  type CertificateCommand,
  certificateDecider,
  certificateStream,
} from '#domain/pki/certificates/certificate.ts';
import { type PartnerKeyCommand, partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { type PartnerCommand, partnerDecider, partnerStream } from '#domain/pki/partners/partner.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { execute, isLogUnavailable } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { commandMetaSchema, PendingEvents, type PendingKind } from './pending-events.ts';

const FACTS_MAX = 10_000; // A few megabytes: a day without quorum at a large site.
const POLL_MS = 1000;

export interface OutboxPorts {
  readonly layout: Layout;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'status'>;
  readonly onSizeChange: (facts: number) => void;
  readonly log: Log;
  /** Whether a buffered fact names an address that has been erased since. */
  readonly isErased?: (fact: Fact) => boolean;
}

export interface Outbox {
  /** Records the fact, or buffers it while the event log is not writable. */
  record(fact: Fact): Promise<'recorded' | 'buffered' | 'full'>;
  /** Whether a fact with this request id is buffered. */
  has(requestId: string): boolean;
  stop(): Promise<void>;
}

export function openOutbox({ layout, ledger, onSizeChange, log, isErased }: OutboxPorts): Outbox {
  const buffered = new PendingEvents(layout, FACTS);
  const writeLock = new Lock();
  onSizeChange(buffered.size);

  /** Each fact is synced on this thread, so a burst is written one fact per turn of the event loop. */
  const enqueue = (fact: Fact): Promise<'buffered' | 'full'> =>
    writeLock.run(async () => {
      if (buffered.size >= FACTS_MAX && !buffered.has(fact.meta.requestId)) return 'full';
      buffered.add(fact);
      onSizeChange(buffered.size);
      await setImmediate();
      return 'buffered';
    });

  async function flush(): Promise<void> {
    if (buffered.size === 0 || !(await ledger.status()).writable) return;
    const total = buffered.size;
    let flushed = 0;
    try {
      await buffered.flush(async (fact) => {
        if (!isErased?.(fact)) await recordFact(ledger, fact);
        flushed += 1;
        return true;
      });
    } catch (error) {
      if (!isLogUnavailable(error)) throw error;
    } finally {
      onSizeChange(buffered.size);
    }
    if (flushed > 0)
      log.info(
        { facts: flushed, of: total },
        'recorded changes that were buffered during the loss of quorum',
      );
  }

  const flushJob = startJobs(log, [{ name: 'flush outbox', intervalMs: POLL_MS, run: flush }]);

  return {
    has: (requestId) => buffered.has(requestId),
    async record(fact) {
      if (buffered.list().some(({ of }) => of === fact.of)) return enqueue(fact);
      try {
        await recordFact(ledger, fact);
        return 'recorded';
      } catch (error) {
        if (!isLogUnavailable(error)) throw error;
        return enqueue(fact);
      }
    },
    stop: flushJob.stop,
  };
}

type ImportCertificate = Extract<CertificateCommand, { type: 'ImportCertificate' }>;
type ImportPartnerKey = Extract<PartnerKeyCommand, { type: 'ImportPartnerKey' }>;
type HandOver = Extract<PdfPairCommand, { type: 'RecordPdfHandOver' }>;
type WebmailHandOver = Extract<WebmailAccountCommand, { type: 'RecordWebmailHandOver' }>;

/** A sender and a recipient who share a PDF password, as in the stream name. */
const pairSchema = z.object({ sender: z.string(), recipient: z.string() });
/** Only this program writes the file, so checking the command type is enough. */
const commandOfType = <Command extends { readonly type: string }>(type: Command['type']) =>
  z.custom<Command>((value) => (value as Command | null)?.type === type);

/**
 * The facts that can be buffered. This is a storage format: `of` is the kind of fact, and new kinds may be added.
 *
 * A fact must hold regardless of other events: data from an external user's signed message, a reply or sign-out in the
 * portal, or the messenger's acceptance of a password.
 */
const factSchema = z.discriminatedUnion('of', [
  z.object({
    of: z.literal('partner'),
    command: z.custom<Extract<PartnerCommand, { readonly address: string }>>(
      (value) => typeof (value as { address?: unknown } | null)?.address === 'string',
    ),
    meta: commandMetaSchema,
  }),
  z.object({
    of: z.literal('certificate'),
    command: commandOfType<ImportCertificate>('ImportCertificate'),
    meta: commandMetaSchema,
  }),
  z.object({
    of: z.literal('partner-key'),
    command: commandOfType<ImportPartnerKey>('ImportPartnerKey'),
    meta: commandMetaSchema,
  }),
  z.object({
    of: z.literal('pdf-reply'),
    pair: pairSchema,
    command: commandOfType<PdfReplyCommand>('RecordPdfReply'),
    meta: commandMetaSchema,
  }),
  z.object({
    of: z.literal('pdf-pair'),
    pair: pairSchema,
    command: commandOfType<HandOver>('RecordPdfHandOver'),
    meta: commandMetaSchema,
  }),
  z.object({
    of: z.literal('pdf-session'),
    pair: pairSchema,
    command: commandOfType<EndPdfSession>('EndPdfSession'),
    meta: commandMetaSchema,
  }),
  z.object({
    of: z.literal('webmail-account'),
    address: z.string(),
    suffix: z.string().optional(),
    command: commandOfType<WebmailHandOver>('RecordWebmailHandOver'),
    meta: commandMetaSchema,
  }),
]);
export type Fact = z.infer<typeof factSchema>;

const FACTS: PendingKind<Fact> = {
  name: 'fact',
  owner: 'protect',
  schema: factSchema,
  key: ({ meta }) => meta.requestId,
};

/** A refusal counts as done: the fact no longer applies. Rejects with the errors of the event log. */
export function recordFact(ledger: Pick<LedgerPort, 'readStream' | 'append'>, fact: Fact): Promise<unknown> {
  const { of, command, meta } = fact;
  switch (of) {
    case 'partner':
      return execute(ledger, partnerDecider, partnerStream(command.address), command, meta);
    case 'certificate':
      return execute(ledger, certificateDecider, certificateStream(command.sha256), command, meta);
    case 'partner-key':
      return execute(ledger, partnerKeyDecider, partnerKeyStream(command.fingerprint), command, meta);
    case 'webmail-account':
      return execute(
        ledger,
        webmailAccountDecider,
        webmailAccountStream(fact.address, fact.suffix),
        command,
        meta,
      );
  }
  const { sender, recipient } = fact.pair;
  switch (of) {
    case 'pdf-reply':
      return execute(ledger, pdfRepliesDecider, pdfRepliesStream(sender, recipient), command, meta);
    case 'pdf-pair':
      return execute(ledger, pdfPairDecider, pdfPairStream(sender, recipient), command, meta);
    case 'pdf-session':
      return execute(ledger, pdfSessionsDecider, pdfSessionStream(sender, recipient), command, meta);
  }
}
