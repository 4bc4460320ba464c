/**
 * Ids as people type them: whole, or shortened to their beginning, as the tables, the trace and the page show them. The
 * id of a mail stands for what was made of it, too: its copy in the queue, its held part.
 */
import { AdminRefusal } from './admin-request.ts';

/** In front of the mail's own part stand the gateway and its epoch, which all its mails share. */
const SHARED = /^[a-z0-9-]+\.\d+\./;
const OWN_CHARS_MIN = 4; // Fewer are a slip, and the only mail that waits would be taken for the one that is meant.
const CANDIDATES_MAX = 10;

interface Candidate {
  readonly id: string;
  readonly recipients: readonly string[];
}

/** All that are meant; a whole id means itself alone. */
export function fitting<C extends Candidate>(typed: string, candidates: readonly C[]): C[] {
  const exact = candidates.find(({ id }) => id === typed);
  if (exact) return [exact];
  const own = typed.replace(SHARED, '');
  const fits = (id: string): boolean =>
    own === typed ? id.replace(SHARED, '').startsWith(typed) : id.startsWith(typed);
  return own.length < OWN_CHARS_MIN ? [] : candidates.filter(({ id }) => fits(id));
}

/** The one that is meant; refuses when none fits, with `none`, and when several do, naming them. */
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
