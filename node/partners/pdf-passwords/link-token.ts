/**
 * The tokens in PDF mail links. Each is sealed by the cluster, bound to one pair and one message, and has an expiry. A
 * pair is one sender and one recipient, who share a PDF password.
 *
 * The URL reveals nothing, and a token cannot be forged or altered.
 */
import { z } from 'zod';
import type { KeysPort, TokenPurpose } from '#node/pki/keys/port.ts';

const joinUrl = (portalUrl: string, path: string): string => `${portalUrl.replace(/\/+$/, '')}/${path}`;

/** The target of the reply button. */
export const replyUrl = (portalUrl: string, token: string): string => joinUrl(portalUrl, `answer/${token}`);

/** Derives the forgotten-password URL from a reply URL. */
export const forgotUrl = (url: string): string => url.replace(/answer(?=\/[^/]+$)/, 'forgot');

/** Where an invited recipient chooses a password. */
export const registrationUrl = (portalUrl: string, token: string): string =>
  joinUrl(portalUrl, `register/${token}`);

/** Optional data in a link. Issued links must stay valid, so fields may only be added. */
export const linkDetailsSchema = z.object({
  /** The version of the password that opens the PDF. */
  password: z.number().int(),
  /** The recipient's display name. */
  name: z.string().optional(),
  /** The Reply-To addresses. Absent: replies go to the sender. */
  to: z.array(z.string()).optional(),
  /** The further recipients of a reply to all. */
  cc: z.array(z.string()).optional(),
  /** The message has addresses that a reply does not reach. */
  omitsSome: z.boolean().optional(),
  /** The one-time codes that the message's rule allows. */
  codes: z.array(z.enum(['sms', 'email'])).optional(),
});

export type LinkDetails = z.infer<typeof linkDetailsSchema>;

const linkSchema = z.strictObject({
  v: z.literal(1),
  /** The pair's sender: an address, or `*`. */
  sender: z.string(),
  recipient: z.string(),
  /** The message's actual sender, who receives replies. */
  writer: z.string(),
  /** The message's Message-ID, which a reply refers to; may be empty. */
  messageId: z.string(),
  subject: z.string(),
  /** Followed by a space and the details as JSON, if any: earlier releases reject new fields, but ignore this one. */
  spoolId: z.string(),
  sentAtMs: z.number().int(),
  expiresAtMs: z.number().int().positive(),
  /** The number of the message's password, if that was made offline. */
  password: z.number().int().optional(),
});

export type PdfLink = z.infer<typeof linkSchema> & { readonly details?: LinkDetails };

const SUBJECT_CHARS_MAX = 300;
/** Keeps a link at about 2,000 characters, which every mail client and PDF reader supports. */
const LINK_BYTES_MAX = 1400;

export async function sealLink(
  keys: Pick<KeysPort, 'sealToken'>,
  purpose: TokenPurpose,
  { details, ...link }: Omit<PdfLink, 'v'>,
): Promise<string> {
  const spoolId = details ? `${link.spoolId} ${JSON.stringify(details)}` : link.spoolId;
  const subject = [...link.subject].slice(0, SUBJECT_CHARS_MAX);
  const encode = () =>
    Buffer.from(JSON.stringify({ v: 1, ...link, spoolId, subject: subject.join('') } satisfies PdfLink));
  while (subject.length > 0 && encode().length > LINK_BYTES_MAX) subject.pop();
  return keys.sealToken({ purpose, data: encode() });
}

export interface OpenedLink {
  readonly link: PdfLink;
  /** The token is authentic but has expired. */
  readonly expired: boolean;
}

/** Returns null for a forged, foreign or damaged token, without distinguishing between them. */
export async function openLink(
  keys: Pick<KeysPort, 'openToken'>,
  purpose: TokenPurpose,
  token: string,
  nowMs: number,
): Promise<OpenedLink | null> {
  const link = await openJsonToken(keys, purpose, token, linkSchema);
  if (!link) return null;
  const [spoolId = '', json] = link.spoolId.split(/ (.*)/s);
  const details = json === undefined ? {} : { details: linkDetailsSchema.parse(JSON.parse(json)) };
  return { link: { ...link, spoolId, ...details }, expired: nowMs >= link.expiresAtMs };
}

/** Null if the token is forged, was sealed by another cluster or for another purpose, or does not match the schema. */
export async function openJsonToken<T>(
  keys: Pick<KeysPort, 'openToken'>,
  purpose: TokenPurpose,
  token: string,
  schema: z.ZodType<T>,
): Promise<T | null> {
  try {
    const data = await keys.openToken({ purpose, token });
    return schema.parse(JSON.parse(Buffer.from(data).toString('utf8')));
  } catch (error) {
    const { code } = error as { code?: string };
    if (code === 'malformed' || error instanceof z.ZodError || error instanceof SyntaxError) return null;
    throw error;
  }
}
