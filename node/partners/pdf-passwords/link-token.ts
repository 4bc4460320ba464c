/**
 * What the links of PDF mails carry: sealed by the cluster, bound to one pair and one mail, with an end.
 *
 * The address bar of a partner's browser shows nothing of it, and nobody can make or change one.
 */
import { z } from 'zod';
import type { KeysPort, TokenPurpose } from '#node/pki/keys/port.ts';

/** Addresses of the portal that stand in PDFs and mails; the portal serves these paths. */
const join = (portalUrl: string, path: string): string => `${portalUrl.replace(/\/+$/, '')}/${path}`;

/** Behind the reply button. */
export const replyUrl = (portalUrl: string, token: string): string => join(portalUrl, `answer/${token}`);

/** Where an invited partner chooses a password. */
export const registrationUrl = (portalUrl: string, token: string): string =>
  join(portalUrl, `register/${token}`);

const linkSchema = z.strictObject({
  v: z.literal(1),
  /** Of the pair: an address, or `*`. */
  sender: z.string(),
  recipient: z.string(),
  /** Who wrote: whom an answer goes to. */
  writer: z.string(),
  /** Of the mail; empty when it had none. An answer refers to it. */
  messageId: z.string(),
  subject: z.string(),
  spoolId: z.string(),
  /** When the mail was written. */
  sentAtMs: z.number().int(),
  expiresAtMs: z.number().int().positive(),
});

export type PdfLink = z.infer<typeof linkSchema>;

const SUBJECT_CHARS_MAX = 300; // A link stays below 2,000 characters, which every mail program and viewer passes on.

export async function sealLink(
  keys: Pick<KeysPort, 'sealToken'>,
  purpose: TokenPurpose,
  link: Omit<PdfLink, 'v'>,
): Promise<string> {
  const subject = [...link.subject].slice(0, SUBJECT_CHARS_MAX).join('');
  const data = Buffer.from(JSON.stringify({ v: 1, ...link, subject } satisfies PdfLink), 'utf8');
  return keys.sealToken({ purpose, data });
}

export interface OpenedLink {
  readonly link: PdfLink;
  /** It was ours, and its time is over. */
  readonly expired: boolean;
}

/** Null for whatever is forged, foreign or damaged: the stranger learns no difference. */
export async function openLink(
  keys: Pick<KeysPort, 'openToken'>,
  purpose: TokenPurpose,
  token: string,
  nowMs: number,
): Promise<OpenedLink | null> {
  const link = await openJsonToken(keys, purpose, token, linkSchema);
  return link && { link, expired: nowMs >= link.expiresAtMs };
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
