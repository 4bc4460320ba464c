/** Shows the text of a compose form to its author again, if the session ended before it was posted. */

import type { FastifyReply, FastifyRequest } from 'fastify';
import type { PageContext } from '#node/partners/page-kit/frame.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { readFields } from '#node/partners/page-kit/upload.ts';
import { unsentTextPage } from '#node/partners/webmail/pages/compose-pages.ts';

/** Limits concurrent reads of anonymous forms, each of which may take a few MB. */
const CONCURRENT_READS_MAX = 10;
let activeReads = 0;

/** True for a plain post of the compose form, if it can be read now. The script keeps its own copy of the text. */
export function canReturnText({ method, url, headers }: FastifyRequest): boolean {
  const isPage = headers.accept?.includes('text/html') === true;
  const isForm = headers['content-type']?.startsWith('multipart/form-data') === true;
  return (
    method === 'POST' &&
    isPage &&
    isForm &&
    /^\/(?:write|draft)(?:\?|$)/.test(url) &&
    activeReads < CONCURRENT_READS_MAX
  );
}

export async function returnUnsentText(
  request: FastifyRequest,
  reply: FastifyReply,
  pageContext: PageContext,
): Promise<FastifyReply> {
  activeReads += 1;
  try {
    const fields = await readFields(request.raw, request.headers);
    return sendPage(reply, 401, unsentTextPage(pageContext, fields));
  } finally {
    activeReads -= 1;
  }
}
