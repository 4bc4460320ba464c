/**
 * Publishes webmail account changes to the servers and emails the account's owner: a new password, removed two-factor
 * authentication, a closed account or an invitation. Also sends reminders and expires invitations.
 *
 * One gateway runs this job, and so does every gateway that is offline.
 * A change is recorded as published after it is queued; a crash in between sends it again,
 * which is harmless.
 * An account's `publishedVersion` is its last published change; `unpublishedVersion` awaits publication.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { accountsToSupersede } from '#domain/partners/webmail/address-accounts.ts';
import {
  accountStream,
  type WebmailAccount,
  type WebmailAccountCommand,
  webmailAccountDecider,
} from '#domain/partners/webmail/webmail-account.ts';
import { ERASED_ADDRESS } from '#domain/users/erasure/pseudonym.ts';
import {
  queueMailboxRecord,
  resolvePartnerLanguage,
  toMailboxRecord,
} from '#node/partners/webmail-accounts/mailbox-record.ts';
import { metaForAccount } from '#node/partners/webmail-accounts/new-password.ts';
import { hasPassed } from '#node/platform/clock/clock-watch.ts';
import { runAll } from '#node/platform/runtime/run-all.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { execute, isLogReadOnly, nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { groupByOwner } from '#projections/webmail-owners.ts';
import type { PasswordDeliveryPorts } from './deliver-password.ts';
import { buildOwnerNotice, type OwnerNoticePorts } from './owner-notice.ts';

const POLL_MS = 1000; // A user who gets a new password by telephone signs in immediately.

export interface ChangePorts extends OwnerNoticePorts {
  readonly ledger: PasswordDeliveryPorts['ledger'] & Pick<LedgerPort, 'status'>;
  /** Whether this gateway is the one that runs the job. */
  readonly isLeader: () => Promise<boolean>;
  readonly gateways: { mayHaveUnmergedChanges(): Promise<boolean> };
}

export function accountChangesJob(ports: ChangePorts): Job {
  const run = (): Promise<void> => publishAccountChanges(ports);
  return { name: 'publish webmail account changes', intervalMs: POLL_MS, run, runAtStart: true };
}

/** `publish` also notifies the owner. */
type DueAction = 'supersede' | 'expire' | 'publish' | 'remind';

export async function publishAccountChanges(ports: ChangePorts): Promise<void> {
  const { models, ledger, isLeader } = ports;
  const { webmail } = models;
  if (webmail.policy.url === null || webmail.servers().length === 0) return;
  const superseded = new Set(
    [...webmail.accountGroups()]
      .flatMap((accounts) => groupByOwner(models, accounts))
      .flatMap(accountsToSupersede),
  );
  const due = [...webmail.accounts()].flatMap((account) => {
    const action = superseded.has(account) ? 'supersede' : findDueAction(ports, account);
    return action === null ? [] : [{ account, action }];
  });
  if (due.length === 0) return;
  const isOffline = (await ledger.offline.status()).active;
  if (!isOffline && !((await ledger.status()).writable && (await isLeader()))) return;
  const runnable = isOffline ? due.filter(({ account, action }) => worksOffline(account, action)) : due;
  const tasks = runnable.map((task) => () => runDueAction(ports, task.account, task.action));
  await runAll(tasks, isLogReadOnly);
}

/** An owner's closure may have been recorded offline, where its version is not final. The server already enforces it. */
const worksOffline = ({ closed }: WebmailAccount, action: DueAction): boolean =>
  action === 'remind' || (action === 'publish' && closed?.by !== 'partner');

async function runDueAction(ports: ChangePorts, account: WebmailAccount, action: DueAction): Promise<void> {
  const { unpublishedVersion: unpublished, reminders } = account;
  if (action === 'supersede')
    await recordCommand(ports, account, { type: 'SupersedeWebmailAccount', at: ports.nowMs() });
  // A gateway that is cut off may have seen the invitation accepted. Expiry would destroy the messages that it delivered.
  if (action === 'expire' && !(await ports.gateways.mayHaveUnmergedChanges()))
    await recordCommand(ports, account, { type: 'ExpireWebmailInvitation', at: ports.nowMs() });
  if (action === 'publish' && unpublished !== null) {
    await publishAndNotify(ports, account, { isReminder: false });
    await recordCommand(ports, account, {
      type: 'RecordWebmailChangeTold',
      change: unpublished,
      at: ports.nowMs(),
    });
  }
  if (action === 'remind') {
    await publishAndNotify(ports, account, { isReminder: true });
    await recordCommand(ports, account, {
      type: 'RemindWebmailPartner',
      number: reminders + 1,
      at: ports.nowMs(),
    });
  }
}

function findDueAction(ports: ChangePorts, account: WebmailAccount): DueAction | null {
  const { models } = ports;
  const { invitedUntil, unpublishedVersion: unpublished, reminders, openedAt } = account;
  if (invitedUntil !== null && hasPassed(ports, invitedUntil)) return 'expire';
  if (unpublished !== null) return 'publish';
  const { remindAfterDays } = models.pdf.policy.registration;
  const days = remindAfterDays.toSorted((a, b) => a - b)[reminders];
  return invitedUntil !== null && days !== undefined && hasPassed(ports, openedAt + days * DAY_MS)
    ? 'remind'
    : null;
}

const REASONS: Partial<Record<WebmailAccountCommand['type'], string>> = {
  ExpireWebmailInvitation: 'the invitation has ended',
  SupersedeWebmailAccount: 'another account was opened for this address during a network partition',
};

async function recordCommand(
  { ledger, feed, node }: ChangePorts,
  account: WebmailAccount,
  command: WebmailAccountCommand,
): Promise<void> {
  const { address, version } = account;
  const reason = REASONS[command.type] ?? '';
  const meta = nodeMeta(node, `webmail|${command.type}|${address}|${version}`, reason, command.at);
  await execute(
    ledger,
    webmailAccountDecider,
    accountStream(account),
    command,
    metaForAccount(meta, account),
  );
  await catchUp({ ledger, feed });
}

/** The mailbox record is delivered first, so that the link in the notice works. */
async function publishAndNotify(
  ports: ChangePorts,
  account: WebmailAccount,
  { isReminder }: { isReminder: boolean },
): Promise<void> {
  const { models, node } = ports;
  const language = resolvePartnerLanguage(models, account, account.sender);
  const servers = models.webmail.servers().map(({ name }) => name);
  const message = await buildOwnerNotice(ports, account, { isReminder });
  // The envelope of the record ends up in the trace.
  const address = account.opened === 0 ? ERASED_ADDRESS : account.address;
  await queueMailboxRecord(ports, { address }, toMailboxRecord(account, language), {
    servers,
    node,
    nowMs: ports.nowMs(),
    followUp: message ?? undefined,
  });
}
