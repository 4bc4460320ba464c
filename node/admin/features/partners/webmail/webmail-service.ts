/** Reads webmail state from the read model and changes it through its deciders. */

import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { builtInServerName } from '#domain/partners/webmail/built-in-server.ts';
import type { AccessChange, AccessResult } from '#domain/partners/webmail/message-status.ts';
import { passwordIssuedNotice } from '#domain/partners/webmail/sign-in-notices.ts';
import { type WebmailPolicy, webmailPolicySetting } from '#domain/partners/webmail/webmail-policy.ts';
import { webmailServerDecider, webmailServerStream } from '#domain/partners/webmail/webmail-server.ts';
import { emailUser } from '#node/admin/features/access/approvals/notify-user.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import { requireMajority } from '#node/admin/server/api/offline-actions.ts';
import {
  type AbsenceCheck,
  type OfflineViewDeps,
  requireCompleteView,
  withOfflineChanges,
} from '#node/admin/server/api/offline-view.ts';
import type { PlainTextCode } from '#node/admin/server/api/refusal-text.ts';
import {
  awaitReadModels,
  matchesSearch,
  paginate,
  perform,
  recordSetting,
  refusal,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { toOnlineCopies } from '#node/history/traces/lookups/sent-messages.ts';
import type { RecipientTrace } from '#node/history/traces/model/trace-model.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import { parsePairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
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
import { changeAccess, latestExpiry } from '#node/partners/webmail-accounts/recall-message.ts';
import { currentPasswordFormat } from '#node/partners/webmail-accounts/server-features.ts';
import { readWebmailState, type WebmailServerState } from '#node/storage/queue/webmail-state.ts';
import { currentAccounts } from '#projections/webmail-owners.ts';
import { isResponding, requireOtherCopy } from './only-copy.ts';
import { createServerCredentials } from './server-credentials.ts';
import { loadWebmailStatistics } from './webmail-statistics.ts';

export interface WebmailServerRow {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly sinceMs: number;
  /** Whether the server runs on a gateway, which registered it. */
  readonly isBuiltIn: boolean;
  /** The server's health as seen by this gateway; null if it was just added. */
  readonly health: Omit<WebmailServerState, 'name'> | null;
}

type MessageCopyRef = { spoolId: string; recipient: string };

const ACCESS_REFUSALS: Readonly<Record<Exclude<AccessResult, 'expiry-set'> | 'none', PlainTextCode>> = {
  none: 'webmail.noMessage',
  'taken-back': 'webmail.alreadyRecalled',
  'was-read': 'webmail.alreadyRead',
  'was-gone': 'webmail.messageGone',
  withdrawn: 'webmail.alreadyWithdrawn',
};

type OptionalSetting = 'senderControl' | 'shortPasswords';
type PolicyInput = Omit<WebmailPolicy, OptionalSetting> & {
  readonly [name in OptionalSetting]?: boolean | undefined;
};

type WebmailDeps = OfflineViewDeps & { readonly traces: ClusterTraces };

export type WebmailService = ReturnType<typeof webmailService>;

export function webmailService(deps: WebmailDeps) {
  const { webmail } = deps.models;
  return {
    ...createAccountOperations(deps),
    ...createServerOperations(deps),
    /** Recalls an unread message. Its sender is notified of the result once the servers have responded. */
    recall: (copy: MessageCopyRef, actor: Actor) =>
      changeMessageAccess(deps, copy, { action: 'recall' }, actor),
    withdraw: (copy: MessageCopyRef, actor: Actor) =>
      changeMessageAccess(deps, copy, { action: 'withdraw' }, actor),
    setExpiry: ({ days, ...copy }: MessageCopyRef & { days: number }, actor: Actor) =>
      changeMessageAccess(deps, copy, { action: 'expire', untilMs: actor.atMs + days * DAY_MS }, actor),
    statistics: () => loadWebmailStatistics(deps),
    policy: async (): Promise<WebmailPolicy> => webmail.policy,
    async setPolicy(input: { policy: PolicyInput }, actor: Actor) {
      const { senderControl = webmail.policy.senderControl, shortPasswords = webmail.policy.shortPasswords } =
        input.policy;
      const policy = { ...input.policy, senderControl, shortPasswords };
      await recordSetting(deps, webmailPolicySetting, policy, actor);
    },
  };
}

function createAccountOperations(deps: OfflineViewDeps) {
  const { models } = deps;

  /** Resets or reopens an account, and returns its new password. */
  async function issueNewPassword(
    operation: typeof resetAccount,
    address: string,
    actor: Actor,
    sender?: string,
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
  async function resetAndNotifySender(sender: string, address: string, actor: Actor): Promise<void> {
    const { password } = await issueNewPassword(resetAccount, address, actor, sender);
    const language = getAddressLanguage(models, sender);
    const content = passwordIssuedNotice(language, { address, password });
    await emailUser(deps, { to: sender, kind: 'passwordIssued', language, content }, actor).catch(
      (error: Error) => {
        deps.log.error({ error: error.message }, 'cannot queue a new webmail password');
        throw new AdminRefusal('unavailable', 'webmail.resetNotSent');
      },
    );
  }

  async function changeAccount(change: typeof closeAccount, address: string, actor: Actor): Promise<void> {
    const result = await change(deps, parseAddressInput(address), actor).catch(throwRefusal);
    if (result.kind === 'refused') throw refusal(result.refusal);
    await awaitReadModels(deps);
  }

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
      issueNewPassword(resetAccount, address, actor),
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
        await resetAndNotifySender(sender, address, { ...actor, requestId: `${actor.requestId}|${sender}` });
      return { sender: internalSenders.join(', ') };
    },
    /** Reopens a closed account. Messages still in the mailbox become readable again. */
    reopen: ({ address }: { address: string }, actor: Actor) =>
      issueNewPassword(reopenAccount, address, actor),
    close: ({ address }: { address: string }, actor: Actor) => changeAccount(closeAccount, address, actor),
    /** Removes the external user's 2FA. The password is unchanged. */
    removeSecondStep: ({ address }: { address: string }, actor: Actor) =>
      changeAccount(removeTwoFactor, address, actor),
  };
}

function createServerOperations(deps: OfflineViewDeps) {
  const { models, layout, settings } = deps;
  const { webmail } = models;
  const isGatewayName = (server: string): boolean =>
    [settings.node, ...models.gateways.members.map(({ name }) => name)].some(
      (gateway) => builtInServerName(gateway) === server,
    );
  return {
    async servers(): Promise<readonly WebmailServerRow[]> {
      const healthByName = new Map(
        readWebmailState(layout).servers.map(({ name, ...health }) => [name, health]),
      );
      return webmail.servers().map(({ name, host, port, since, isBuiltIn }) => ({
        name,
        host,
        port,
        sinceMs: since,
        isBuiltIn,
        health: healthByName.get(name) ?? null,
      }));
    },
    /** `token` is the pairing token that the server displayed. */
    async addServer({ name, token: text }: { name: string; token: string }, actor: Actor) {
      const token = parsePairingToken(text);
      if (!token) throw new AdminRefusal('malformed', 'webmail.incompleteToken');
      if (isGatewayName(name)) throw new AdminRefusal('not-allowed', 'webmail.builtInName');
      const server = await createServerCredentials(deps, name, token, actor.atMs);
      const command = { type: 'AddWebmailServer', name, server } as const;
      await perform(deps, webmailServerDecider, webmailServerStream(name), command, actor);
    },
    /** A server that does not respond can always be removed, and so can the last one. */
    async removeServer({ name, force }: { name: string; force: boolean }, actor: Actor) {
      const isRunning = (): boolean =>
        isResponding(readWebmailState(layout).servers.find((row) => row.name === name));
      const isBuiltIn = webmail.servers().some((server) => server.name === name && server.isBuiltIn);
      if (isRunning() && isBuiltIn && isGatewayName(name))
        throw new AdminRefusal('not-allowed', 'webmail.builtInServer');
      if (isRunning() && !force && webmail.servers().length > 1)
        await requireOtherCopy(deps, [name], `sealgate webmail remove ${name} --force`).catch((error) => {
          // A server that has just failed counts as running until the next poll.
          if (isRunning()) throw error;
        });
      const command = { type: 'RemoveWebmailServer' } as const;
      await perform(deps, webmailServerDecider, webmailServerStream(name), command, actor);
    },
  };
}

async function changeMessageAccess(
  deps: WebmailDeps,
  { spoolId, recipient }: MessageCopyRef,
  requested: AccessChange,
  actor: Actor,
): Promise<void> {
  const recipientKey = addressKey(parseAddressInput(recipient));
  const { mail } = await deps.traces.get(spoolId);
  const copies = selectCopies(mail?.decision?.recipients ?? [], recipientKey);
  const sender = copies[0]?.author ?? mail?.sender;
  if (!mail || !sender || copies.length === 0) throw new AdminRefusal('unknown', ACCESS_REFUSALS.none);
  const ports = { ...deps, node: deps.settings.node };
  const latestMs = latestExpiry(ports, mail.atMs, copies);
  const change =
    requested.action === 'expire'
      ? { ...requested, untilMs: Math.min(requested.untilMs, latestMs) }
      : requested;
  const result = await changeAccess(ports, copies, change, { sender, by: 'operator' }, actor).catch(
    throwRefusal,
  );
  if (result !== 'asked' && result !== 'expiry-set')
    throw new AdminRefusal('not-allowed', ACCESS_REFUSALS[result]);
}

/** The copies addressed to the recipient, or else those for the first address that the recipient's message went to. */
function selectCopies(recipients: readonly RecipientTrace[], recipientKey: string) {
  const isRecipient = (address: string): boolean => addressKey(address) === recipientKey;
  const onlineCopies = toOnlineCopies(
    recipients.flatMap((entry) =>
      isRecipient(entry.recipient)
        ? entry.copies
        : entry.copies.filter((copy) => isRecipient(copy.deliverTo)),
    ),
  );
  const addressedCopies = onlineCopies.filter(({ address }) => isRecipient(address));
  return addressedCopies.length > 0
    ? addressedCopies
    : onlineCopies.filter(({ address }) => address === onlineCopies[0]?.address);
}
