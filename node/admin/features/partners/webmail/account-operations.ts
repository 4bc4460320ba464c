/** Lists external users' webmail accounts, and resets, closes and reopens them. */

import { passwordIssuedNotice } from '#domain/partners/webmail/sign-in-notices.ts';
import { emailUser } from '#node/admin/features/access/approvals/notify-user.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { matchesSearch, paginate } from '#node/admin/server/api/list-rows.ts';
import { requireMajority } from '#node/admin/server/api/offline-actions.ts';
import {
  type AbsenceCheck,
  type OfflineViewDeps,
  requireCompleteView,
  withOfflineChanges,
} from '#node/admin/server/api/offline-view.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import {
  closeAccount,
  listAccounts,
  loadAccountHistory,
  removeTwoFactor,
  reopenAccount,
  resetAccount,
  type WebmailAccountEventRow,
  type WebmailAccountRow,
  type WebmailAccountState,
} from '#node/partners/webmail-accounts/manage-accounts.ts';
import { currentPasswordFormat } from '#node/partners/webmail-accounts/server-features.ts';
import { currentAccounts } from '#projections/webmail-owners.ts';

export function createAccountOperations(deps: OfflineViewDeps) {
  const { models } = deps;

  return {
    async accounts(
      request: PageRequest & { state: WebmailAccountState | null; address?: string | undefined },
    ): Promise<Page<WebmailAccountRow>> {
      const { search, state, address } = request;
      const view = await withOfflineChanges(deps);
      const accounts =
        address === undefined
          ? view.webmail.accounts()
          : view.webmail.listAccounts(parseAddressInput(address));
      const matchingRows = listAccounts(view, accounts).filter(
        (row) => (state === null || row.state === state) && matchesSearch(search, row.address),
      );
      return paginate(matchingRows, request);
    },
    /** Newest first. */
    async history({
      address,
      ...check
    }: { address: string } & AbsenceCheck): Promise<readonly WebmailAccountEventRow[]> {
      const { ledger, pastView } = deps;
      const ports = {
        ledger: pastView ? ledger : { ...ledger, readStream: ledger.offline.readStream },
        models: await withOfflineChanges(deps),
      };
      const rows = await loadAccountHistory(ports, parseAddressInput(address)).catch(throwRefusal);
      if (rows.length === 0) await requireCompleteView(deps, check);
      return rows.reverse();
    },
    /** Existing messages remain readable. */
    resetPassword: ({ address }: { address: string }, actor: Actor) =>
      issueNewPassword(deps, resetAccount, { address }, actor),
    async resetForSender(request: { address: string }, actor: Actor): Promise<{ sender: string }> {
      const address = parseAddressInput(request.address);
      await requireMajority(deps, 'offline.webmailReset');
      const senders = currentAccounts(models, address).map(({ sender }) => sender);
      if (senders.length === 0) throw new AdminRefusal('unknown', 'webmail.noAccount');
      const internalSenders = senders.filter((sender) => models.users.findDomain(sender) !== null);
      if (internalSenders.length === 0)
        throw new AdminRefusal('not-allowed', 'webmail.noSender', {
          command: models.webmail.policy.resetCommand,
        });
      for (const sender of internalSenders)
        await resetAndNotifySender(
          deps,
          { address, sender },
          { ...actor, requestId: `${actor.requestId}|${sender}` },
        );
      return { sender: internalSenders.join(', ') };
    },
    /** Reopens a closed account. Messages still in the mailbox become readable again. */
    reopen: ({ address }: { address: string }, actor: Actor) =>
      issueNewPassword(deps, reopenAccount, { address }, actor),
    close: ({ address }: { address: string }, actor: Actor) =>
      changeAccount(deps, closeAccount, address, actor),
    /** Removes the external user's 2FA. The password is unchanged. */
    removeSecondStep: ({ address }: { address: string }, actor: Actor) =>
      changeAccount(deps, removeTwoFactor, address, actor),
  };
}

/** Resets or reopens an account, and returns its new password. */
async function issueNewPassword(
  deps: OfflineViewDeps,
  operation: typeof resetAccount,
  { address, sender }: { address: string; sender?: string },
  actor: Actor,
): Promise<{ password: string }> {
  await requireMajority(deps, 'offline.webmailReset');
  const result = await operation(
    deps,
    parseAddressInput(address),
    currentPasswordFormat(deps),
    actor,
    sender,
  ).catch(throwRefusal);
  if (result.kind === 'refused') throw refusal(result.refusal);
  await awaitReadModels(deps);
  return { password: result.password };
}

/** Resets the account of this sender's organisation, and emails the password to the sender. */
async function resetAndNotifySender(
  deps: OfflineViewDeps,
  { address, sender }: { address: string; sender: string },
  actor: Actor,
): Promise<void> {
  const { password } = await issueNewPassword(deps, resetAccount, { address, sender }, actor);
  const language = getAddressLanguage(deps.models, sender);
  const content = passwordIssuedNotice(language, { address, password });
  await emailUser(deps, { to: sender, kind: 'passwordIssued', language, content }, actor).catch(
    (error: Error) => {
      deps.log.error({ error: error.message }, 'cannot queue a new webmail password');
      throw new AdminRefusal('unavailable', 'webmail.resetNotSent');
    },
  );
}

async function changeAccount(
  deps: OfflineViewDeps,
  change: typeof closeAccount,
  address: string,
  actor: Actor,
): Promise<void> {
  const result = await change(deps, parseAddressInput(address), actor).catch(throwRefusal);
  if (result.kind === 'refused') throw refusal(result.refusal);
  await awaitReadModels(deps);
}
