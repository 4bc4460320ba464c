/**
 * The short link to the online copy of a PDF message, `URL/p/<token>`, and the requests that its pages make. The link works
 * like that of a webmail message (message-link.ts), but with a payload of its own.
 */
import { z } from 'zod';
import type { GatewayRequest } from './gateway-request.ts';
import { LINK_TOKEN } from './message-link.ts';

export const PDF_LINK_PATH = 'p';

/** The gateways' sealed statement about a PDF message (node/partners/pdf-passwords/link-token.ts). */
const proofSchema = z.string().max(4000);

/** A storage format: fields may only be added. */
export const pdfLinkPayloadSchema = z.object({
  mailbox: z.string(),
  sender: z.string(),
  /** Empty if the message has no display name. */
  senderName: z.string(),
  /** The name under which a password manager saves the password. */
  username: z.string(),
  isNumeric: z.boolean(),
  proof: proofSchema,
  /** The link token of the same message in the recipient's account. */
  accountLink: z.string().regex(LINK_TOKEN).optional(),
});

export type PdfLinkPayload = z.infer<typeof pdfLinkPayloadSchema>;

/** Earlier servers understand only a boolean, and do not send `acceptsUnknown`. */
const params = z.object({ proof: proofSchema, acceptsUnknown: z.boolean().optional() });
/** UNKNOWN_ACCOUNT if the gateway does not know the PDF's password. */
const result = z.union([z.boolean(), z.object({ isAccountUnknown: z.literal(true) })]);

export type ProofRequest = GatewayRequest<z.infer<typeof params>, z.infer<typeof result>>;

/** True once the sender has been notified that the recipient has forgotten the password. */
export const REQUEST_PDF_PASSWORD: ProofRequest = { name: 'ask-pdf-sender', params, result };

/** Whether the PDF's password still allows replies in webmail. */
export const MAY_REPLY_TO_PDF: ProofRequest = { name: 'may-reply-to-pdf', params, result };
