/** Accounts of partners in webmail: from the read model; what an operator does to one is an event with a reason. */

import type { ClusterTraces } from '#node/admin/features/mail/messages/cluster-traces.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  matches,
  metaOf,
  paginate,
  refusal,
  type ServiceDeps,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import {
  accountHistory,
  closeAccount,
  listAccounts,
  removeSecondStep,
  reopenAccount,
  resetAccount,
} from '#node/partners/webmail-accounts/manage-accounts.ts';
import { readWebmailState } from '#node/storage/queue/webmail-state.ts';
import { messageStatistics } from './message-statistics.ts';
import type { WebmailService } from './webmail-types.ts';

type AccountMethods = Pick<
  WebmailService,
  'accounts' | 'history' | 'resetPassword' | 'reopen' | 'close' | 'removeSecondStep' | 'statistics'
>;

export interface WebmailDeps extends ServiceDeps {
  readonly traces: ClusterTraces;
}

export function accountMethods(deps: WebmailDeps): AccountMethods {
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
    async accounts(request) {
      const { search, state } = request;
      const found = listAccounts(webmail.accounts()).filter(
        (row) => (state === null || row.state === state) && matches(search, row.address),
      );
      return paginate(found, request);
    },
    history: async ({ address }) => (await accountHistory(deps, addressOf(address)).catch(fail)).reverse(),
    resetPassword: ({ address }, by) => shown(resetAccount, address, by),
    reopen: ({ address }, by) => shown(reopenAccount, address, by),
    close: ({ address }, by) => changed(closeAccount, address, by),
    removeSecondStep: ({ address }, by) => changed(removeSecondStep, address, by),
    async statistics() {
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
