/** Takes back the letters that their sender has named; false when none is in a mailbox. Rejects as the log does: the answer waits then, as any mail. */

import { recallItem } from '#node/partners/webmail-accounts/recall-message.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ProtectContext } from '../context/context.ts';
import type { TakeBackQuestion } from '../pipeline/contracts/requests.ts';

interface Ports extends Pick<ProtectContext, 'layout' | 'node' | 'models' | 'nowMs'> {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
}

export const letterTakeBack =
  (ports: Ports) =>
  async ({ spoolId, sender, letters }: TakeBackQuestion): Promise<boolean> => {
    let isFound = false;
    for (const { item, mailbox } of letters) {
      const account = [...ports.models.webmail.accounts()].find(({ name }) => name.startsWith(mailbox));
      if (!account) continue;
      const meta = {
        requestId: `take back|${spoolId}|${item}`,
        actor: `sender/${sender}`,
        reason: 'by an answer to the notice',
        atMs: ports.nowMs(),
      };
      const end = await recallItem(ports, { item, recipient: account.address, sender, by: 'sender' }, meta);
      isFound ||= end !== 'none';
    }
    return isFound;
  };
