/** Takes back an unread letter for an operator, who names the mail and the recipient as its trace does. */
import { addressKey } from '#domain/formats/address/address.ts';
import type { AllTraces } from '#node/admin/features/mail/messages/cluster-traces.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { metaOf, type PortParts, unavailable } from '#node/admin/server/api/service-deps.ts';
import { type RecallAnswer, recallLetter } from '#node/partners/webmail-accounts/recall-letter.ts';
import type { WebmailPort } from './webmail-types.ts';

const REFUSALS: Readonly<Record<Exclude<RecallAnswer, 'asked'>, string>> = {
  none: 'This mail lies in no mailbox of webmail.',
  unread: 'It has been taken back already.',
  read: 'It has been read already.',
  gone: 'It is not in the mailbox any more.',
};

export function recallPort(
  parts: PortParts & { readonly traces: Pick<AllTraces, 'get'> },
): Pick<WebmailPort, 'recall'> {
  const { traces, settings } = parts;
  return {
    async recall({ spoolId, recipient }, by: Actor) {
      const wanted = addressKey(addressOf(recipient));
      const { mail } = await traces.get(spoolId);
      const isWanted = (address: string): boolean => addressKey(address) === wanted;
      const copy = mail?.decision?.recipients
        .flatMap((one) =>
          isWanted(one.recipient) ? one.copies : one.copies.filter((c) => isWanted(c.deliverTo)),
        )
        .find(({ protection }) => protection === 'webmail');
      if (!mail?.sender || !copy) throw new AdminRefusal('unknown', REFUSALS.none);
      const letter = { queueId: copy.queueId, recipient: copy.deliverTo, sender: mail.sender } as const;
      const answer = await recallLetter(
        { ...parts, node: settings.node },
        { ...letter, by: 'operator' },
        metaOf(by),
      ).catch((error: Error) => {
        throw unavailable(error);
      });
      if (answer !== 'asked') throw new AdminRefusal('not-allowed', REFUSALS[answer]);
    },
  };
}
