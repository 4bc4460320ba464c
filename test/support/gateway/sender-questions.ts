/** Reads the links in a question to a sender, and answers them as a browser without scripts would. */
import assert from 'node:assert/strict';
import { decodeQuotedPrintable } from './mail-catcher.ts';

/** The distinct paths of the links, in order. */
export const listQuestionPaths = (mail: string): string[] => [
  ...new Set(decodeQuotedPrintable(mail.replace(/\r?\n/g, '\r\n')).match(/\/confirm\/[\w-]{40,}/g)),
];

/** Returns the page that follows. */
export async function answerQuestion(url: string, answer: 'send' | 'discard'): Promise<string> {
  const response = await fetch(url, { method: 'POST', body: new URLSearchParams({ do: answer }) });
  const page = await response.text();
  assert.equal(response.status, 200, page);
  return page;
}
