/** Takes back an unread letter for an operator, who names the mail and the recipient as its trace does. */

import { AdminRefusal, type Actor } from '#node/admin/server/api/admin-request.ts';
import { addressKey } from '#domain/formats/address/address.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { metaOf, toRefusal, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { recallMessage, type RecallResult } from '#node/partners/webmail-accounts/recall-message.ts';
import { type ClusterTraces } from '#node/admin/features/mail/messages/cluster-traces.ts';

const REFUSALS: Readonly<Record<Exclude<RecallResult, 'asked'>, string>> = {
  none: 'This mail lies in no mailbox of webmail.',
  unread: 'It has been taken back already.',
  read: 'It has been read already.',
  gone: 'It is not in the mailbox any more.',
};

export function recallMethods(deps: ServiceDeps & { readonly traces: Pick<ClusterTraces, 'get'> }) {
  const { traces, settings } = deps;
  return {
    /** Of an unread letter; its sender is told what became of it when the servers have answered. */
    async recall({ spoolId, recipient }: { spoolId: string; recipient: string }, by: Actor) {
      const wanted = addressKey(addressOf(recipient));
      const { mail } = await traces.get(spoolId);
      const isWanted = (address: string): boolean => addressKey(address) === wanted;
      const copy = mail?.decision?.recipients
        .flatMap((item) =>
          isWanted(item.recipient) ? item.copies : item.copies.filter((c) => isWanted(c.deliverTo)),
        )
        .find(({ protection }) => protection === 'webmail');
      if (!mail?.sender || !copy) throw new AdminRefusal('unknown', REFUSALS.none);
      const letter = { queueId: copy.queueId, recipient: copy.deliverTo, sender: mail.sender } as const;
      const answer = await recallMessage(
        { ...deps, node: settings.node },
        { ...letter, by: 'operator' },
        metaOf(by),
      ).catch((error: Error) => {
        throw toRefusal(error);
      });
      if (answer !== 'asked') throw new AdminRefusal('not-allowed', REFUSALS[answer]);
    },
  };
}
