/**
 * Of an adopted mail some copies have left already, from the gateway that is gone. What was to follow one of them may not have: then it
 * leaves by itself.
 */
import type { LeavingCopy } from '#node/mail/dkim/leaving-copy.ts';

export function stillToLeave(copies: readonly LeavingCopy[], left: ReadonlySet<string>): LeavingCopy[] {
  if (left.size === 0) return [...copies];
  const leaving = new Map<string, LeavingCopy>();
  for (const copy of copies) {
    const { followedBy, ...alone } = copy;
    const next = (followedBy ?? []).filter(({ header }) => !left.has(header.queueId));
    if (left.has(copy.header.queueId)) for (const one of next) leaving.set(one.header.queueId, one);
    else leaving.set(copy.header.queueId, next.length > 0 ? { ...alone, followedBy: next } : alone);
  }
  return [...leaving.values()];
}
