/**
 * What every port of the management is made of: read models, the ledger to change them, the processes to ask.
 */

import type { Decider } from '#domain/kernel/decider.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type Actor, AdminRefusal, type RefusalCode } from './admin-request.ts';
import { sortedRows } from './sorted-rows.ts';

export interface ServiceDeps extends ProcessContext {
  readonly ledger: LedgerPort;
  readonly keys: KeysPort;
  readonly models: ReadModels;
  readonly feed: ModelsFeed;
  /** Set when `models` are those of a past moment: its time, and the models of the present. */
  readonly past?: { readonly atMs: number; readonly today: ReadModels };
}

/** The time for which these parts answer. */
export const clockOf = ({ past }: Pick<ServiceDeps, 'past'>): number => past?.atMs ?? Date.now();

export function metaOf(by: Actor): CommandMeta {
  return { requestId: by.requestId, actor: by.actor, reason: by.reason, atMs: by.atMs };
}

/** The words of deciders → the words of the management, with a text for the operator. */
const REFUSALS: Readonly<Record<string, [RefusalCode, string]>> = {
  'already-exists': ['already-known', 'It exists already.'],
  'already-known': ['already-known', 'It is known already.'],
  'already-lives-there': ['already-known', 'The cluster key lives there already.'],
  'not-ready': [
    'not-allowed',
    'The security modules are not ready for the cluster key: sealgate hsm move-in --dry-run says what is missing.',
  ],
  'already-open': ['already-known', 'This account is open.'],
  'already-ours': ['already-known', 'This mail domain is ours already.'],
  'not-ours': ['unknown', 'This is not one of our mail domains.'],
  'not-a-domain': ['malformed', 'This is not a domain name.'],
  'not-enrolled': ['unknown', 'There is no person with this address.'],
  withdrawn: ['not-allowed', 'This person was removed. Add the person again first.'],
  'list-changed': ['conflict', 'Somebody else has changed this list meanwhile. Look at the file again.'],
  'list-of-other-kind': [
    'not-allowed',
    'This list has people and the file has groups, or the reverse. Give it another name.',
  ],
  'takes-many': [
    'not-allowed',
    'It takes something away from more than one in ten people of the list. Look at the preview, and confirm it.',
  ],
  'no-such-directory': ['unknown', 'There is no directory with this name.'],
  'list-of-another-directory': [
    'not-allowed',
    'Another directory fills this list already. Give its people and its groups lists of their own.',
  ],
  'list-too-large': ['not-allowed', 'It changes too much at once. Divide the file into several lists.'],
  'own-deputy': ['malformed', 'Nobody is their own deputy.'],
  'no-such-time': [
    'malformed',
    'The end has to be in the future, after the beginning, and within 400 days of it.',
  ],
  'no-deputy': ['unknown', 'This person has no deputy now.'],
  'malformed-address': ['malformed', 'This is not a mail address.'],
  'malformed-name': ['malformed', 'This is not a name.'],
  malformed: ['malformed', 'It cannot be read.'],
  'shared-name': [
    'not-allowed',
    'All customers of this cloud show a certificate with this name. Add it as a mail server in the cloud instead.',
  ],
  'not-tested': [
    'not-allowed',
    'First a report has to go through: sealgate cloud bounce, or the test on the page.',
  ],
  'in-use': ['not-allowed', 'Mail is given back on this way now. Turn that off first.'],
  'old-word-counts': ['not-allowed', 'The word before it still counts. Drop that one first.'],
  'no-certificate': ['not-allowed', 'First give the gateway the certificate that it shows this tenant.'],
  'nobody-to-do': ['not-allowed', 'Nobody there has a certificate that could be replaced.'],
  'one-is-under-way': [
    'conflict',
    'Certificates are being issued anew already. Finish or cancel that first.',
  ],
  'none-is-under-way': ['unknown', 'No certificates are being issued anew.'],
  'no-draft': ['unknown', 'There is no draft.'],
  'built-in-role': ['already-known', 'One of the seven roles has this name. Choose another.'],
  'role-is-held': ['not-allowed', 'Operators have this role. Give them other roles first.'],
  'draft-changed': ['conflict', 'Somebody else has changed the draft meanwhile. Look at it again.'],
  'draft-is-scheduled': [
    'not-allowed',
    'The draft waits for its time. Call that off first: sealgate policy unschedule.',
  ],
  'time-is-past': ['malformed', 'This time is over. Choose one in the future, or publish now.'],
  'nothing-before': ['unknown', 'No other rules were in force before these.'],
  'no-role': ['malformed', 'At least one role is needed.'],
  'last-administrator': ['last-administrator', 'This is the last administrator.'],
  'no-address': ['malformed', 'It contains no mail address, so no mail can be encrypted with it.'],
  'key-of-another-owner': ['not-allowed', 'The same key already belongs to another address.'],
  'address-change-needs-operator': ['not-allowed', 'It contains other mail addresses than before.'],
  unknown: ['unknown', 'It is not known.'],
  revoked: ['revoked', 'It is revoked, and that is final.'],
  expired: ['expired', 'It has expired.'],
  'no-password': ['unknown', 'There is no such password.'],
  'another-pair': [
    'not-allowed',
    'The sender is not told this password: the partner chose it, or it is the same for all senders.',
  ],
  'registration-needs-portal': [
    'not-allowed',
    'Partners choose their password in the browser. Enter the address of the portal first, or that of webmail on the page Webmail.',
  ],
  'too-many-bits-for-aes-128': [
    'not-allowed',
    'With AES-128, PDF programs read only 32 characters of a password. Choose fewer bits.',
  ],
  'two-of-one-name': ['conflict', 'Two of them have the same name. Give each a name of its own.'],
  'another-replacement': ['conflict', 'Another member is being replaced. Finish or cancel that first.'],
  'another-upgrade': ['conflict', 'An upgrade is under way or has stopped. Finish or cancel that first.'],
  'no-upgrade': ['unknown', 'No upgrade is under way.'],
  'nothing-to-upgrade': ['not-allowed', 'All gateways run this version already.'],
  'too-many': ['not-allowed', 'There are too many already. Remove one first.'],
  'messenger-needs-address': ['not-allowed', 'Enter the address of the delivery service (messenger).'],
  'own-request': ['not-allowed', 'This is your own request. Another operator has to approve it.'],
  'wrong-role': ['not-allowed', 'Your roles do not allow you to approve this.'],
  'not-a-person': [
    'not-allowed',
    'Say who you are, so that two persons agree: --operator NAME --operator-password-file FILE',
  ],
  'request-ended': ['expired', 'This request has ended: it was declined or used, or its time is over.'],
  'others-wait': [
    'not-allowed',
    'New DKIM keys of this mail domain wait for their records in DNS already. Use or revoke them first.',
  ],
  'no-second-person': [
    'not-allowed',
    'There is no second operator who could approve. Add one who may do the same first.',
  ],
};

export function refusal(word: string): AdminRefusal {
  const [code, message] = REFUSALS[word] ?? ['not-allowed', `${word.replaceAll('-', ' ')}.`];
  return new AdminRefusal(code, message);
}

/** Executes a command and waits until the page's own read models show it. Rejects with AdminRefusal. */
export async function perform<C, E extends { readonly type: string }, S, R extends string>(
  deps: ServiceDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: C,
  by: Actor,
): Promise<S> {
  const done = await execute(deps.ledger, decider, stream, command, metaOf(by)).catch(throwRefusal);
  if (done.kind === 'refused') throw refusal(done.refusal);
  await awaitReadModels(deps);
  return done.state;
}

/** Read models have reached the head of the log. */
export async function awaitReadModels(deps: Pick<ServiceDeps, 'ledger' | 'feed'>): Promise<void> {
  const { position } = await deps.ledger.head();
  await deps.feed.reached(position);
}

/** Errors of the ledger and the keys process in the management's words; a bug stays what it is. */
export function toRefusal(error: Error & { code?: string }): Error {
  if (error instanceof AdminRefusal) return error;
  switch (error.code) {
    case 'disconnected':
    case 'unavailable':
      return new AdminRefusal(
        'unavailable',
        'A part of the gateway does not answer now. Try again in a moment.',
      );
    case 'version-conflict':
      return new AdminRefusal('conflict', 'Somebody else has changed it meanwhile. Look at it again.');
    case 'no-quorum':
    case 'log-damaged':
    case 'quota-full':
    case 'fenced':
      return new AdminRefusal('not-writable', `No changes can be made now: ${error.message}`);
    case 'wrong-password':
      return new AdminRefusal('wrong-password', 'The password does not open this file.');
    case 'malformed':
    case 'wrong-key-type':
    case 'unsupported':
      return new AdminRefusal('malformed', error.message);
    case 'key-stays':
      return new AdminRefusal(
        'not-allowed',
        'This private key lives in a hardware security module (HSM), which never gives it out. Make a new key where a copy is needed.',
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
  const wanted = search.toLowerCase();
  return wanted === '' || texts.some((text) => text.toLowerCase().includes(wanted));
}
