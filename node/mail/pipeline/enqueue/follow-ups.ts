/** Makes a message that links to webmail wait until a server has stored what it links to. */

import { prependChunks } from '#domain/formats/mime/text.ts';
import type { OutgoingMail } from '#domain/mail/stages.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';

const FOLLOW_UP_BYTES_MAX = 1024 * 1024; // A follow-up is stored in another copy's queue header, which every delivery attempt reads.

/** The queue entries of each copy, in the order of the copies. */
export type EntriesByCopy = ReadonlyMap<OutgoingMail, readonly OutgoingCopy[]>;

/** A copy that has become a follow-up has no entries of its own in the result. It precedes the copy that it links to. */
export function attachFollowUps(entriesByCopy: EntriesByCopy): EntriesByCopy {
  const followUps = new Map<number, OutgoingCopy>();
  const result = new Map<OutgoingMail, readonly OutgoingCopy[]>();
  for (const [outgoing, entries] of entriesByCopy) {
    const followUp = followUps.get(outgoing.index);
    if (outgoing.mailbox) {
      result.set(outgoing, followUp ? entries.map((entry) => withFollowUp(entry, followUp)) : entries);
    } else if (outgoing.mailboxCopyIndex === undefined) {
      result.set(outgoing, entries);
    } else {
      const { isSmall, copy } = bufferIfSmall(entries[0]!);
      if (isSmall) followUps.set(outgoing.mailboxCopyIndex, copy);
      result.set(outgoing, isSmall ? [] : [copy]);
    }
  }
  return result;
}

const withFollowUp = (entry: OutgoingCopy, followUp: OutgoingCopy): OutgoingCopy => ({
  ...entry,
  followedBy: [...(entry.followedBy ?? []), followUp],
});

/** Whether a copy is small enough to be stored in another's queue header. The returned copy is readable in either case. */
function bufferIfSmall(copy: OutgoingCopy): { readonly isSmall: boolean; readonly copy: OutgoingCopy } {
  const chunks = copy.chunks[Symbol.iterator]();
  const buffered: Uint8Array[] = [];
  let bytes = 0;
  while (bytes <= FOLLOW_UP_BYTES_MAX) {
    const next = chunks.next();
    if (next.done) return { isSmall: true, copy: { ...copy, chunks: buffered } };
    buffered.push(Uint8Array.prototype.slice.call(next.value)); // A copy, which Buffer's own `slice` does not make.
    bytes += next.value.length;
  }
  return { isSmall: false, copy: { ...copy, chunks: prependChunks(buffered, chunks) } };
}
