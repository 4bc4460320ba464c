/**
 * Resolves IDs as operators type them: in full, or as the prefix shown in tables and traces. A message's ID also
 * matches the IDs derived from it, such as its queued copy or quarantined part.
 */

import { AdminRefusal } from './admin-request.ts';
import type { PlainTextCode, RefusalText } from './refusal-text.ts';

/** The gateway and epoch that precede the unique part, shared by all of that gateway's messages. */
const SHARED_PREFIX = /^[a-z0-9-]+\.\d+\./;
const UNIQUE_CHARS_MIN = 4; // Fewer may be a typo, which could select the only waiting message by mistake.
const CANDIDATES_MAX = 10;

interface Candidate {
  readonly id: string;
  readonly recipients: readonly string[];
}

/** All matching candidates. A full ID matches only itself. */
export function matchShortId<C extends Candidate>(input: string, candidates: readonly C[]): C[] {
  const exact = candidates.find(({ id }) => id === input);
  if (exact) return [exact];
  const uniquePart = input.replace(SHARED_PREFIX, '');
  const isMatch = (id: string): boolean =>
    uniquePart === input ? id.replace(SHARED_PREFIX, '').startsWith(input) : id.startsWith(input);
  return uniquePart.length < UNIQUE_CHARS_MIN ? [] : candidates.filter(({ id }) => isMatch(id));
}

/** The single match. Throws with the message `notFound` if there is none, and lists the matches if there are several. */
export function resolveShortId<C extends Candidate>(
  input: string,
  candidates: readonly C[],
  notFound: PlainTextCode | RefusalText,
): C {
  const matches = matchShortId(input, candidates);
  const [first, ...otherMatches] = matches;
  if (first === undefined) throw new AdminRefusal('unknown', notFound);
  if (otherMatches.length === 0) return first;
  const descriptions = matches
    .slice(0, CANDIDATES_MAX)
    .map(({ id, recipients }) => (recipients.length > 0 ? `${id} (to ${recipients.join(', ')})` : id));
  throw new AdminRefusal('malformed', 'input.ambiguousId', {
    value: input,
    count: matches.length,
    candidates: descriptions.join('; '),
  });
}
