/**
 * Resolves IDs as operators type them: in full, or as the prefix shown in tables and traces. A message's ID also
 * matches the IDs derived from it, such as its queued copy or quarantined part.
 */
import { AdminRefusal } from './admin-request.ts';

/** The gateway and epoch that precede the unique part, shared by all of that gateway's messages. */
const SHARED = /^[a-z0-9-]+\.\d+\./;
const OWN_CHARS_MIN = 4; // Fewer may be a typo, which could select the only waiting message by mistake.
const CANDIDATES_MAX = 10;

interface Candidate {
  readonly id: string;
  readonly recipients: readonly string[];
}

/** All matching candidates. A full ID matches only itself. */
export function fitting<C extends Candidate>(typed: string, candidates: readonly C[]): C[] {
  const exact = candidates.find(({ id }) => id === typed);
  if (exact) return [exact];
  const own = typed.replace(SHARED, '');
  const fits = (id: string): boolean =>
    own === typed ? id.replace(SHARED, '').startsWith(typed) : id.startsWith(typed);
  return own.length < OWN_CHARS_MIN ? [] : candidates.filter(({ id }) => fits(id));
}

/** The single match. Throws with the message `notFound` if there is none, and lists the matches if there are several. */
export function resolveShortId<C extends Candidate>(
  typed: string,
  candidates: readonly C[],
  none: string,
): C {
  const meant = fitting(typed, candidates);
  const [only, ...others] = meant;
  if (only === undefined) throw new AdminRefusal('unknown', none);
  if (others.length === 0) return only;
  const named = meant
    .slice(0, CANDIDATES_MAX)
    .map(({ id, recipients }) => (recipients.length > 0 ? `${id} (to ${recipients.join(', ')})` : id));
  throw new AdminRefusal(
    'malformed',
    `${typed} matches ${meant.length} entries; specify one of them: ${named.join('; ')}`,
  );
}
