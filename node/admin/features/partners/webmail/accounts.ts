/** Accounts of partners in webmail: from the read model; what an operator does to one is an event with a reason. */

import { accountHistory, closeAccount, listAccounts, removeTwoFactor, reopenAccount, resetAccount, type WebmailAccountEventRow, type WebmailAccountRow, type WebmailAccountState } from '#node/partners/webmail-accounts/manage-accounts.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { awaitReadModels, matches, metaOf, paginate, refusal, toRefusal, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { messageStatistics } from './message-statistics.ts';
import { readWebmailState } from '#node/storage/queue/webmail-state.ts';
import { type Actor, type Page, type PageRequest } from '#node/admin/server/api/admin-request.ts';
import { type ClusterTraces } from '#node/admin/features/mail/messages/cluster-traces.ts';
import { type WebmailStatistics } from './webmail-types.ts';

export interface WebmailDeps extends ServiceDeps {
  readonly traces: ClusterTraces;
}

export function accountMethods(deps: WebmailDeps) {
  const { webmail, pdf } = deps.models;
  const fail = (error: Error): never => {
    throw toRefusal(error);
  };
  /** By one of the two ways to a new password. */
  async function shown(make: typeof resetAccount, address: string, by: Actor): Promise<{ password: string }> {
    const done = await make(deps, addressOf(address), pdf.policy, metaOf(by)).catch(fail);
    if (done.kind === 'refused') throw refusal(done.refusal);
    await awaitReadModels(deps);
    return { password: done.password };
  }
  async function changed(change: typeof closeAccount, address: string, by: Actor): Promise<void> {
    const done = await change(deps, addressOf(address), metaOf(by)).catch(fail);
    if (done.kind === 'refused') throw refusal(done.refusal);
    await awaitReadModels(deps);
  }
  return {
    async accounts(
      request: PageRequest & { state: WebmailAccountState | null },
    ): Promise<Page<WebmailAccountRow>> {
      const { search, state } = request;
      const found = listAccounts(webmail.accounts()).filter(
        (row) => (state === null || row.state === state) && matches(search, row.address),
      );
      return paginate(found, request);
    },
    /** Newest first. */
    history: async ({ address }: { address: string }): Promise<readonly WebmailAccountEventRow[]> =>
      (await accountHistory(deps, addressOf(address)).catch(fail)).reverse(),
    /** No mail is lost with the password before it. */
    resetPassword: ({ address }: { address: string }, by: Actor) => shown(resetAccount, address, by),
    /** A closed account: what still lies in the mailbox can be read again. */
    reopen: ({ address }: { address: string }, by: Actor) => shown(reopenAccount, address, by),
    close: ({ address }: { address: string }, by: Actor) => changed(closeAccount, address, by),
    /** What the partner has set up behind the password; the password stays. */
    removeSecondStep: ({ address }: { address: string }, by: Actor) => changed(removeTwoFactor, address, by),
    async statistics(): Promise<WebmailStatistics> {
      const byState = { invited: 0, told: 0, chosen: 0, closed: 0 };
      for (const { state } of listAccounts(webmail.accounts())) byState[state] += 1;
      const { servers, refusedPosts } = readWebmailState(deps.layout);
      // Each server has every mailbox: the fullest one is nearest to the truth.
      const counts = servers.flatMap((server) => server.counts ?? []);
      const most = (values: readonly number[]): number | null =>
        values.length === 0 ? null : Math.max(...values);
      return {
        ...(await messageStatistics(deps.traces, Date.now())),
        byState,
        items: most(counts.map(({ items }) => items)),
        itemsBytes: most(counts.map(({ itemsBytes }) => itemsBytes)),
        refusedPosts,
      };
    },
  };
}
