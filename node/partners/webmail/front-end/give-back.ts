/**
 * A text that was written without a script, and sent after the session had ended. The browser has no other copy of it: it gets the text
 * back in a form that keeps it as a draft, once the partner has signed in again in another window.
 */

import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Frame } from '#node/partners/page-kit/frame.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { readFields } from '#node/partners/page-kit/upload.ts';
import { textBackPage } from '#node/partners/webmail/pages/text-back-page.ts';

/** At the same time; nobody has signed in, and each may hold some MB. */
const READ_MAX = 10;
let reading = 0;

/** A script keeps what it sends, and wants the answer at once. */
export function isWritten({ method, url, headers }: FastifyRequest): boolean {
  const isPage = headers.accept?.includes('text/html') === true;
  const isForm = headers['content-type']?.startsWith('multipart/form-data') === true;
  return (
    method === 'POST' && isPage && isForm && /^\/(?:write|draft)(?:\?|$)/.test(url) && reading < READ_MAX
  );
}

export async function giveBack(
  request: FastifyRequest,
  reply: FastifyReply,
  frame: Frame,
): Promise<FastifyReply> {
  reading += 1;
  try {
    const fields = await readFields(request.raw, request.headers);
    return sendPage(reply, 401, textBackPage(frame, fields));
  } finally {
    reading -= 1;
  }
}
