/** Wraps a queue writer so that each copy gets its DKIM signature or ARC seal first. */

import type { QueueCopy, QueueWriter } from '#node/storage/queue/queue-writer.ts';
import type { SealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import type { MailAuthentication } from './mail-authentication.ts';
import type { OutgoingCopy } from './outgoing-copy.ts';

type SignCopies = (copies: readonly OutgoingCopy[]) => Promise<readonly QueueCopy[]>;

export const createSigningQueue = (
  queue: Pick<QueueWriter, 'write'>,
  { signOrSeal }: Pick<MailAuthentication, 'signOrSeal'>,
): { write(copies: readonly OutgoingCopy[]): Promise<void> } => ({
  async write(copies) {
    const scratches: SealedScratch[] = [];
    const sign: SignCopies = (unsigned) => signOrSeal(unsigned, (scratch) => scratches.push(scratch));
    try {
      const signed = await sign(copies);
      await queue.write(await Promise.all(signed.map((copy, i) => withFollowUps(copy, copies[i], sign))));
    } finally {
      for (const scratch of scratches) scratch.close();
    }
  },
});

/** Signs follow-up messages now, because the process that queues them later has no signing key. */
async function withFollowUps(
  copy: QueueCopy,
  outgoing: OutgoingCopy | undefined,
  sign: SignCopies,
): Promise<QueueCopy> {
  if (!outgoing?.followedBy) return copy;
  const followUps = (await sign(outgoing.followedBy)).map(({ header, chunks }) => ({
    header,
    mail: Buffer.concat([...chunks]).toString('base64'),
  }));
  // biome-ignore lint/suspicious/noThenProperty: a field of the queue format, and never a function
  return { ...copy, header: { ...copy.header, then: followUps } };
}
