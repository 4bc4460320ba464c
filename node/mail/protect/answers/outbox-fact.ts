/**
 * What may wait in the outbox, and how it is recorded. A storage format: later kinds get another `of`.
 *
 * Only facts that are true whatever else happens: what came with a partner's signed mail, that a partner answered in
 * the portal or signed out there, that the messenger has taken a password.
 */
import { z } from 'zod';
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
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

type KeptCertificate = Extract<CertificateCommand, { type: 'ImportCertificate' }>;
type KeptKey = Extract<PartnerKeyCommand, { type: 'ImportPartnerKey' }>;
type HandOver = Extract<PdfPairCommand, { type: 'RecordPdfHandOver' }>;
type WebmailHandOver = Extract<WebmailAccountCommand, { type: 'RecordWebmailHandOver' }>;

const meta = z.object({ requestId: z.string(), actor: z.string(), reason: z.string(), atMs: z.number() });
/** Two addresses, as the stream's name has them. */
const pair = z.object({ sender: z.string(), recipient: z.string() });
/** Written by this program, so that only what tells commands apart is looked at. */
const typed = <Command extends { readonly type: string }>(type: Command['type']) =>
  z.custom<Command>((value) => (value as Command | null)?.type === type);

export const factSchema = z.discriminatedUnion('of', [
  z.object({
    of: z.literal('partner'),
    command: z.custom<Extract<PartnerCommand, { readonly address: string }>>(
      (value) => typeof (value as { address?: unknown } | null)?.address === 'string',
    ),
    meta,
  }),
  z.object({ of: z.literal('certificate'), command: typed<KeptCertificate>('ImportCertificate'), meta }),
  z.object({ of: z.literal('partner-key'), command: typed<KeptKey>('ImportPartnerKey'), meta }),
  z.object({ of: z.literal('pdf-reply'), pair, command: typed<PdfReplyCommand>('RecordPdfReply'), meta }),
  z.object({ of: z.literal('pdf-pair'), pair, command: typed<HandOver>('RecordPdfHandOver'), meta }),
  z.object({ of: z.literal('pdf-session'), pair, command: typed<EndPdfSession>('EndPdfSession'), meta }),
  z.object({
    of: z.literal('webmail-account'),
    address: z.string(),
    command: typed<WebmailHandOver>('RecordWebmailHandOver'),
    meta,
  }),
]);
export type Fact = z.infer<typeof factSchema>;

/** A refusal is an end, too: the fact is not one any more. Rejects with the log's errors. */
export async function recordFact(
  ledger: Pick<LedgerPort, 'readStream' | 'append'>,
  fact: Fact,
): Promise<void> {
  switch (fact.of) {
    case 'partner': {
      const { command } = fact;
      await execute(ledger, partnerDecider, partnerStream(command.address), command, fact.meta);
      return;
    }
    case 'certificate': {
      const { command } = fact;
      await execute(ledger, certificateDecider, certificateStream(command.sha256), command, fact.meta);
      return;
    }
    case 'partner-key': {
      const { command } = fact;
      await execute(ledger, partnerKeyDecider, partnerKeyStream(command.fingerprint), command, fact.meta);
      return;
    }
    case 'pdf-reply': {
      const { sender, recipient } = fact.pair;
      const stream = pdfRepliesStream(sender, recipient);
      await execute(ledger, pdfRepliesDecider, stream, fact.command, fact.meta);
      return;
    }
    case 'pdf-pair': {
      const { sender, recipient } = fact.pair;
      await execute(ledger, pdfPairDecider, pdfPairStream(sender, recipient), fact.command, fact.meta);
      return;
    }
    case 'webmail-account': {
      const { address, command } = fact;
      await execute(ledger, webmailAccountDecider, webmailAccountStream(address), command, fact.meta);
      return;
    }
    case 'pdf-session': {
      const { sender, recipient } = fact.pair;
      await execute(ledger, pdfSessionsDecider, pdfSessionStream(sender, recipient), fact.command, fact.meta);
      return;
    }
  }
}
