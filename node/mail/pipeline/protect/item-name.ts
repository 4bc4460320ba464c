/** Names a copy in webmail. The name is the same for every attempt and on every gateway, and recalls are recorded under it. */

import { hash } from 'node:crypto';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { messageItemName } from '#node/partners/webmail/protocol/delivery.ts';

const DIGEST_BYTES = 5;
/** More than the copies of one run. */
const INDEX_RANGE = 8192;

/**
 * Every run numbers its copies from 0, so a run after the first, as on a release, adds a digest of the recipient. An outdated gateway
 * derives the name from the queue id, and would report a copy with such a name as gone instead of recalling it.
 */
export function getItemName(
  {
    header: { spoolId, firstDecisions },
    hasOutdatedGateway,
  }: Pick<RewrittenMail, 'header' | 'hasOutdatedGateway'>,
  { encryptTo, originalRecipients }: Pick<CopyGroup, 'encryptTo' | 'originalRecipients'>,
  index: number,
): string {
  if (firstDecisions === undefined || hasOutdatedGateway) return messageItemName(spoolId, index);
  const digest = hash('sha256', `${encryptTo[0]} ${originalRecipients[0]}`, 'buffer');
  return messageItemName(spoolId, digest.readUIntBE(0, DIGEST_BYTES) * INDEX_RANGE + index);
}
