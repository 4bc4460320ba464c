/** What the answers of all servers above HTTP have in common: when to come back, a line for operators. */
import type { ExchangeResult } from '#node/platform/fetch/port.ts';
import { parseRetryAfter } from '#node/platform/fetch/retry-after.ts';

export type Exchanged = Extract<ExchangeResult, { kind: 'ok' }>;

const WORDS_MAX = 200;

/** RFC 9110 §10.2.3: seconds, or a date; null: it does not say, or nothing that can be read. */
export function retryAfter({ headers }: Pick<Exchanged, 'headers'>, atMs: number): number | null {
  return parseRetryAfter(headers['retry-after']?.[0], atMs);
}

/** A server's words, short enough for a list. */
export function shortLine(text: string): string {
  const line = text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\s]+/gu, ' ').trim();
  return line.length > WORDS_MAX ? `${line.slice(0, WORDS_MAX)}…` : line;
}
