/** An id that the same facts always give: what is sent twice has one name, and nobody's is taken for another one's. */
import { createHash } from 'node:crypto';

/** The time of `ulid`; instead of its random characters those of `facts`. */
export function derivedId(ulid: string, facts: string): string {
  const digest = createHash('sha256').update(facts).digest();
  const random = [...digest.subarray(0, ulid.length - TIME_CHARS)];
  return ulid.slice(0, TIME_CHARS) + random.map((octet) => CROCKFORD[octet & 31]).join('');
}
