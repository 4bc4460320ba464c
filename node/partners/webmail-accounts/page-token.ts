/** The links to the pages on which senders manage a message. Their sealed token is the only credential. */

import type { ZodType } from 'zod';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';

const SUBJECT_CHARS_MAX = 60;

/** The first segment of the page's path. A token works only on the page that it was made for. */
type SenderPage = 'recall' | 'confirm';

/** Keeps the link short. */
export const shortenSubject = (subject: string): string =>
  subject.length > SUBJECT_CHARS_MAX ? `${subject.slice(0, SUBJECT_CHARS_MAX).toWellFormed()}…` : subject;

export async function createPageLink(
  keys: Pick<KeysPort, 'sealToken'>,
  webmailUrl: string,
  page: SenderPage,
  content: readonly unknown[],
): Promise<string> {
  const token = await keys.sealToken({ purpose: `${page}-page`, data: Buffer.from(JSON.stringify(content)) });
  return `${webmailUrl.replace(/\/+$/, '')}/${page}/${token}`;
}

/** Returns null unless this cluster made the token for this page. */
export async function openPageToken<Content>(
  keys: Pick<KeysPort, 'openToken'>,
  page: SenderPage,
  token: string,
  schema: ZodType<Content>,
): Promise<Content | null> {
  try {
    const data = await keys.openToken({ purpose: `${page}-page`, token });
    return schema.parse(JSON.parse(Buffer.from(data).toString('utf8')));
  } catch (error) {
    if (errorCode(error) === 'malformed') return null;
    throw error;
  }
}
