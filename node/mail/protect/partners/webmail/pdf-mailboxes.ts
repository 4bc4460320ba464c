/** Identifies and authorises the user of a webmail session that was opened with a PDF password. */
import { pairVisibleTo, pdfPairStream, replyPasswords } from '#domain/partners/pdf/pdf-pair.ts';
import { repliesInWebmail } from '#domain/partners/pdf/pdf-policy.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import {
  createForgottenPasswordNotifier,
  type ForgottenPasswordPorts,
} from '#node/mail/protect/partners/pdf/forgotten-password.ts';
import { openLink, type PdfLink } from '#node/partners/pdf-passwords/link-token.ts';
import { UNKNOWN_ACCOUNT } from '#node/partners/webmail/protocol/gateway-request.ts';
import {
  MAY_REPLY_TO_PDF,
  type ProofRequest,
  REQUEST_PDF_PASSWORD,
} from '#node/partners/webmail/protocol/pdf-link.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { defineHandler, type RequestHandler } from './serve-requests.ts';

interface Ports extends Pick<MailContext, 'models' | 'nowMs'> {
  readonly keys: Pick<KeysPort, 'openToken' | 'pdfMailboxName'>;
}

/** A proof lasts as long as its message is in the mailbox, so its own expiry is ignored. */
const openProofLink = async ({ keys, nowMs }: Ports, proof: string): Promise<PdfLink | null> =>
  (await openLink(keys, 'pdf-reply', proof, nowMs()))?.link ?? null;

const knowsPassword = ({ models }: Ports, { sender, recipient, details }: PdfLink): boolean =>
  models.pdf.getPair(sender, recipient).passwords.some(({ version }) => version === details?.password);

export function pdfMailboxHandlers(ports: Ports & ForgottenPasswordPorts): RequestHandler[] {
  const { pdf } = ports.models;

  const defineProofHandler = (request: ProofRequest, run: (link: PdfLink) => boolean | Promise<boolean>) =>
    defineHandler(request, async ({ proof, acceptsUnknown }) => {
      const link = await openProofLink(ports, proof);
      if (link === null) return false;
      return acceptsUnknown && !knowsPassword(ports, link) ? UNKNOWN_ACCOUNT : run(link);
    });

  return [
    defineProofHandler(REQUEST_PDF_PASSWORD, createForgottenPasswordNotifier(ports)),
    defineProofHandler(MAY_REPLY_TO_PDF, (link) => {
      if (!repliesInWebmail(pdf.policy)) return false;
      const pair = pairVisibleTo(pdf.getPair(link.sender, link.recipient), link.password);
      return replyPasswords(pair, link.sentAtMs).some(({ version }) => version === link.details?.password);
    }),
  ];
}

/**
 * The recipient whose PDF password opens `mailbox`. Rejects if the proof is for another mailbox, and with the code
 * `not-known-here` if the password was erased, or made on the other side of a partition.
 */
export async function resolvePdfMailboxOwner(ports: Ports, mailbox: string, proof: string): Promise<string> {
  const link = await openProofLink(ports, proof);
  if (!link?.details) throw new Error('invalid proof of a PDF mailbox');
  const { sender, recipient } = link;
  const version = link.details.password;
  if (!knowsPassword(ports, link))
    throw Object.assign(new Error('unknown PDF password'), { code: 'not-known-here' });
  const name = await ports.keys.pdfMailboxName({ stream: pdfPairStream(sender, recipient), version });
  if (name !== mailbox) throw new Error('the proof is for another mailbox');
  return recipient;
}
