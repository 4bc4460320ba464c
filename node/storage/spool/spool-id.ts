/**
 * Names of spooled mails: `<node>.<epoch>.<ulid>`, sorted by time within a node.
 *
 * The ULID's 80 random bits make it unique also when the clock is set back. What is made of a mail (queued copies,
 * reports, held parts) is named `<spoolId>.<more>`, so that it can be found from the mail's name.
 */

import { createHash } from 'node:crypto';
import { pooledRandomBytes } from './random-pool.ts';

const CROCKFORD = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const TIME_CHARS = 10;
const RANDOM_CHARS = 16;
export const SPOOL_FILE_SUFFIX = '.sgf';
/** A node of a cluster is named by up to 63 characters of the setting, a hyphen and eight hex digits. */
const SPOOL_ID = /^[a-z0-9][a-z0-9-]{0,79}\.\d{1,15}\.[0-9A-HJKMNP-TV-Z]{26}$/;
const BEGINS_WITH_SPOOL_ID = /^[a-z0-9][a-z0-9-]{0,79}\.\d{1,15}\.[0-9A-HJKMNP-TV-Z]{26}(?=\.)/;

export function newSpoolId(node: string, epoch: number, nowMs: number): string {
  let time = '';
  for (let rest = nowMs, i = 0; i < TIME_CHARS; i += 1) {
    time = CROCKFORD[rest % 32] + time;
    rest = Math.floor(rest / 32);
  }
  let random = '';
  for (const byte of pooledRandomBytes(RANDOM_CHARS)) random += CROCKFORD[byte & 31];
  return `${node}.${epoch}.${time}${random}`;
}

/** True for what may be a file name of the spool: no path, no hidden file. */
export function isSpoolId(text: string): boolean {
  return SPOOL_ID.test(text);
}

/** Its ID in queue listings. The bare spool id would also match the copies that are queued for other recipients. */
export const unprocessedIdOf = (spoolId: string): string => `${spoolId}.spool`;

export const spooledFileOf = ({ spoolReady }: { readonly spoolReady: string }, spoolId: string): string =>
  `${spoolReady}/${spoolId}${SPOOL_FILE_SUFFIX}`;

/** The id in a file name of the spool, or null when it is no spooled mail. */
export function spoolIdOfFile(name: string): string | null {
  if (!name.endsWith(SPOOL_FILE_SUFFIX)) return null;
  const id = name.slice(0, -SPOOL_FILE_SUFFIX.length);
  return SPOOL_ID.test(id) ? id : null;
}

/** The mail that `name` was made of: a queue id, a hold id, or a file named by one of them or by the mail itself. */
export function spoolIdIn(name: string): string | null {
  return BEGINS_WITH_SPOOL_ID.exec(name)?.[0] ?? null;
}

/** When the mail began to arrive; null for what is no spooled mail. */
export function spooledAtMs(spoolId: string): number | null {
  if (!SPOOL_ID.test(spoolId)) return null;
  const time = spoolId.slice(-TIME_CHARS - RANDOM_CHARS, -RANDOM_CHARS);
  return [...time].reduce((ms, char) => ms * 32 + CROCKFORD.indexOf(char), 0);
}

// An id that the same facts always give: what is sent twice has one name, and nobody's is taken for another one's.

/** The time of `ulid`; instead of its random characters those of `facts`. */
export function derivedId(ulid: string, facts: string): string {
  const digest = createHash('sha256').update(facts).digest();
  const random = [...digest.subarray(0, ulid.length - TIME_CHARS)];
  return ulid.slice(0, TIME_CHARS) + random.map((byte) => CROCKFORD[byte & 31]).join('');
}
