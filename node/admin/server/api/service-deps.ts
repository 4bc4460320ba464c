/**
 * What every service depends on (read models, the ledger, other processes), and how it executes commands. A decider is
 * a pure function that turns a command and a stream's state into events, or refuses the command.
 */

import type { Decider } from '#domain/kernel/decider.ts';
import type { Setting } from '#domain/kernel/setting.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SystemQueuePorts } from '#node/storage/queue/queue-writer.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type Actor, AdminRefusal, type RefusalCode } from './admin-request.ts';
import { sortedRows } from './sorted-rows.ts';

export interface ServiceDeps extends ProcessContext, Pick<SystemQueuePorts, 'systemQueue'> {
  readonly ledger: LedgerPort;
  readonly keys: KeysPort;
  readonly models: ReadModels;
  readonly feed: ModelsFeed;
  readonly nowMs: () => number;
  /** Set in a past view: its time, and the current read models. */
  readonly past?: { readonly atMs: number; readonly today: ReadModels };
}

/** The current time, or that of the past view. */
export const clockOf = ({ past }: Pick<ServiceDeps, 'past'>): number => past?.atMs ?? Date.now();

/** Maps the deciders' refusals to the admin server's codes and a text for the operator. */
const REFUSALS: Readonly<Record<string, [RefusalCode, string]>> = {
  'already-exists': ['already-known', 'This entry already exists.'],
  'already-known': ['already-known', 'This entry is already known.'],
  'already-lives-there': ['already-known', 'The cluster key is already stored there.'],
  'not-ready': [
    'not-allowed',
    'The HSMs are not ready for the cluster key. Run sealgate hsm move-in --dry-run to see what is missing.',
  ],
  'already-open': ['already-known', 'This account is already active.'],
  'already-ours': ['already-known', 'This is already one of your mail domains.'],
  'not-ours': ['unknown', 'This is not one of your mail domains.'],
  'not-a-domain': ['malformed', 'This is not a domain name.'],
  'not-enrolled': ['unknown', 'There is no user with this address.'],
  withdrawn: ['not-allowed', 'This user was removed. Add the user again first.'],
  'list-changed': ['conflict', 'Someone else has changed this list in the meantime. Preview the file again.'],
  'list-of-other-kind': [
    'not-allowed',
    'This list contains users and the file contains groups, or the reverse. Choose another list name.',
  ],
  'takes-many': [
    'not-allowed',
    'This removes data from more than 10% of the users in the list. Review the preview and confirm it.',
  ],
  'no-such-directory': ['unknown', 'There is no directory with this name.'],
  'list-of-another-directory': [
    'not-allowed',
    "Another directory already maintains this list. Use separate lists for this directory's users and groups.",
  ],
  'list-too-large': ['not-allowed', 'There are too many changes at once. Split the file into several lists.'],
  'own-deputy': ['malformed', 'A user cannot be their own delegate.'],
  'no-such-time': [
    'malformed',
    'The end must be in the future, after the start, and within 400 days of the start.',
  ],
  'no-deputy': ['unknown', 'This user has no delegate.'],
  'malformed-address': ['malformed', 'This is not an email address.'],
  'malformed-name': ['malformed', 'The name must have at most 64 characters, and no control characters.'],
  'not-an-organisation-name': [
    'malformed',
    'The name must not end with a hyphen, be "first" or "all", or be that of a removed organisation.',
  ],
  malformed: ['malformed', 'The input cannot be read.'],
  'shared-name': [
    'not-allowed',
    'All customers of this cloud service present a certificate with this name. Add it as a cloud mail server instead.',
  ],
  'not-tested': [
    'not-allowed',
    'A test bounce must be delivered first. Run sealgate cloud test-bounce, or the test in the admin UI.',
  ],
  'in-use': ['not-allowed', 'Mail is currently returned through this route. Turn that off first.'],
  'old-word-counts': ['not-allowed', 'The previous secret is still valid. Remove it first.'],
  'no-certificate': ['not-allowed', 'First set the certificate that the gateway presents to this tenant.'],
  'nobody-to-do': ['not-allowed', 'No user in this scope has a certificate to replace.'],
  'one-is-under-way': ['conflict', 'A reissue is already in progress. Finish or cancel it first.'],
  'none-is-under-way': ['unknown', 'No reissue is in progress.'],
  'doubtful-root-list': ['conflict', 'The root list has changed in the meantime. Preview the update again.'],
  'no-draft': ['unknown', 'There is no draft.'],
  'built-in-role': ['already-known', 'A built-in role has this name. Choose another.'],
  'role-is-held': ['not-allowed', 'This role is assigned to operators. Give them other roles first.'],
  'draft-changed': ['conflict', 'Someone else has changed the draft in the meantime. Review it again.'],
  'settings-changed': [
    'conflict',
    'Someone else has changed the settings in the meantime. Review them again.',
  ],
  'draft-is-scheduled': [
    'not-allowed',
    'The draft is scheduled for publication. Cancel the schedule first: sealgate policy unschedule.',
  ],
  'time-is-past': ['malformed', 'This time is in the past. Choose a future time, or publish now.'],
  'nothing-before': ['unknown', 'There is no earlier published rule set.'],
  'no-role': ['malformed', 'At least one role is required.'],
  'last-administrator': ['last-administrator', 'This is the last administrator.'],
  'no-address': ['malformed', 'It contains no email address, so it cannot be used for encryption.'],
  'key-of-another-owner': ['not-allowed', 'The same key already belongs to another address.'],
  'address-change-needs-operator': ['not-allowed', 'Its email addresses have changed.'],
  unknown: ['unknown', 'No such entry exists.'],
  revoked: ['revoked', 'It has been revoked, which cannot be undone.'],
  expired: ['expired', 'It has expired.'],
  'no-password': ['unknown', 'There is no such password.'],
  'another-pair': [
    'not-allowed',
    'This password is not sent to the sender: the recipient chose it, or it is shared by all senders.',
  ],
  'registration-needs-portal': [
    'not-allowed',
    'External users choose their password in the browser. First enter the portal URL, or the webmail URL on the Webmail page.',
  ],
  'too-many-bits-for-aes-128': [
    'not-allowed',
    'With AES-128, PDF readers use only the first 32 characters of a password. Choose fewer bits.',
  ],
  'no-pending-change': ['unknown', 'This signing key is not pending review for this domain.'],
  'publication-changed': ['conflict', 'The statement has changed in the meantime. Try again.'],
  'two-of-one-name': ['conflict', 'Two entries have the same name. Give each a unique name.'],
  'another-replacement': ['conflict', 'Another member is being replaced. Finish or cancel that first.'],
  'another-upgrade': ['conflict', 'An upgrade is in progress or has stopped. Finish or cancel it first.'],
  'no-upgrade': ['unknown', 'No upgrade is in progress.'],
  'nothing-to-upgrade': ['not-allowed', 'All gateways already run this version.'],
  'too-many': ['not-allowed', 'The limit has been reached. Remove an entry first.'],
  'messenger-needs-address': ['not-allowed', 'Enter the address of the delivery service (messenger).'],
  'sms-placeholder-missing': [
    'malformed',
    'The provider needs the recipient, as {number} or {digits}, and the message, as {text}.',
  ],
  'sms-secret-missing': [
    'not-allowed',
    "Enter the provider's password or API key. It must be entered again when the host changes.",
  ],
  'own-request': ['not-allowed', 'This is your own request. Another operator has to approve it.'],
  'wrong-role': ['not-allowed', 'Your roles do not allow you to approve this.'],
  'not-a-person': [
    'not-allowed',
    'Four-eyes approval requires you to identify yourself: --operator NAME --operator-password-file FILE',
  ],
  'request-ended': ['expired', 'This request is closed: it was declined, was used or has expired.'],
  'others-wait': [
    'not-allowed',
    'New DKIM keys for this mail domain are already waiting for their DNS records. Activate or revoke them first.',
  ],
  'no-second-person': [
    'not-allowed',
    'No second operator could approve this. First add one who is allowed to do the same, and have them sign in.',
  ],
};

export function refusal(reason: string): AdminRefusal {
  const [code, message] = REFUSALS[reason] ?? ['not-allowed', `${reason.replaceAll('-', ' ')}.`];
  return new AdminRefusal(code, message);
}

/** A command whose time defaults to the actor's. */
export type Undated<C> = C extends unknown ? Omit<C, 'at'> & { readonly at?: number } : never;

/** Executes a command and waits until the local read models reflect it. Rejects with AdminRefusal. */
export async function perform<C, E extends { readonly type: string }, S, R extends string>(
  deps: ServiceDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: Undated<C>,
  by: Actor,
): Promise<S> {
  const dated = { ...command, at: command.at ?? by.atMs } as C;
  const done = await execute(deps.ledger, decider, stream, dated, by).catch(throwRefusal);
  if (done.kind === 'refused') throw refusal(done.refusal);
  await awaitReadModels(deps);
  return done.state;
}

/** Records a setting's new value, unless it has that value already. Rejects with AdminRefusal. */
export async function recordSetting<Value>(
  deps: ServiceDeps,
  setting: Setting<Value>,
  value: NoInfer<Value>,
  by: Actor,
): Promise<void> {
  await perform(deps, setting, setting.stream, { value }, by);
}

/** Waits until the read models have reached the head of the event log. */
export async function awaitReadModels(deps: Pick<ServiceDeps, 'ledger' | 'feed'>): Promise<void> {
  const { position } = await deps.ledger.head();
  await deps.feed.reached(position);
}

/** Converts expected errors of the ledger and the `keys` process to refusals. Other errors are returned unchanged. */
export function toRefusal(error: Error & { code?: string }): Error {
  if (error instanceof AdminRefusal) return error;
  switch (error.code) {
    case 'disconnected':
    case 'unavailable':
      return new AdminRefusal('unavailable', 'A gateway process is not responding. Try again in a moment.');
    case 'version-conflict':
      return new AdminRefusal('conflict', 'Someone else has changed this in the meantime. Review it again.');
    case 'no-quorum':
    case 'log-damaged':
    case 'quota-full':
    case 'fenced':
      return new AdminRefusal('not-writable', `Changes cannot be saved at the moment: ${error.message}`);
    case 'wrong-password':
      return new AdminRefusal('wrong-password', 'The password for this file is incorrect.');
    case 'malformed':
    case 'wrong-key-type':
    case 'unsupported':
      return new AdminRefusal('malformed', error.message);
    case 'key-stays':
      return new AdminRefusal(
        'not-allowed',
        'This private key is stored in a hardware security module (HSM) and cannot be exported. If you need a copy, create a new key.',
      );
    case 'no-such-key':
      return new AdminRefusal('unknown', 'There is no such key.');
    default:
      return error;
  }
}

/** For `.catch()`: rethrows the error as a refusal if it is an expected one. */
export function throwRefusal(error: Error): never {
  throw toRefusal(error);
}

export function paginate<T>(
  rows: readonly T[],
  request: { page: number; pageRows: number; order?: string | undefined },
): { rows: T[]; total: number } {
  const from = request.page * request.pageRows;
  return { rows: sortedRows(rows, request.order).slice(from, from + request.pageRows), total: rows.length };
}

export function matches(search: string, ...texts: readonly string[]): boolean {
  const searchText = search.toLowerCase();
  return searchText === '' || texts.some((text) => text.toLowerCase().includes(searchText));
}

/** Validates an organisation name entered by an operator. */
export function knownOrganisation(
  { organisations }: Pick<ReadModels, 'organisations'>,
  name: string,
): string {
  if (!organisations.has(name)) throw new AdminRefusal('unknown', 'There is no organisation with this name.');
  return name;
}
