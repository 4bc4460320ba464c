/**
 * Administration of webmail accounts. Each change is an event with a reason. The `protect` process
 * (node/mail/protect/webmail) then updates the webmail servers, even those that are currently unreachable, and notifies
 * the user.
 *
 * `address` is canonical, and `by.reason` is not empty. All functions reject with the errors of the event log and of
 * `keys`.
 */

import type { Language } from '#domain/kernel/language.ts';
import {
  type WebmailAccount,
  type WebmailAccountCommand,
  webmailAccountDecider,
  webmailAccountStream,
} from '#domain/partners/webmail/webmail-account.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type AccountPorts, type PasswordForm, resetPassword } from './new-password.ts';

/**
 * 'invited': messages wait until the user chooses a password. 'told': a password issued by the gateway is still valid.
 * 'chosen': the user has chosen a password, which the gateway does not know.
 */
export type WebmailAccountState = 'invited' | 'told' | 'chosen' | 'closed';

export interface WebmailAccountRow {
  readonly address: string;
  readonly state: WebmailAccountState;
  readonly openedAtMs: number;
  /** When the password that counts was made or chosen. */
  readonly passwordAtMs: number;
  /** Who wrote the mail that the last password from inside was made for; empty: an operator asked for it. */
  readonly sender: string;
  readonly invitedUntilMs: number | null;
  readonly closed: { readonly by: 'operator' | 'partner' | 'gateway'; readonly atMs: number } | null;
  /** The partner's choice; null: that of the mail domain that writes. */
  readonly language: Language | null;
}

export interface WebmailAccountEventRow {
  /** Its number in the account's history. */
  readonly version: number;
  /** As the log calls it: `WebmailPasswordReset`. */
  readonly kind: string;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
}

interface ManagingPorts extends AccountPorts {
  readonly keys: AccountPorts['keys'] & Pick<KeysPort, 'showWebmailPassword'>;
}

export type ShownPassword =
  /** Shown once, to be passed on by phone. */
  | { readonly kind: 'done'; readonly password: string }
  | { readonly kind: 'refused'; readonly refusal: 'unknown' | 'already-open' };

/** Newest first; not those that were erased. */
export function listAccounts(accounts: Iterable<WebmailAccount>): WebmailAccountRow[] {
  return [...accounts]
    .filter(({ opened }) => opened > 0)
    .map(rowOf)
    .sort((a, b) => b.openedAtMs - a.openedAtMs);
}

/** Another password for an open account; the one before does not open the mailbox any more, and no mail is lost. */
export function resetAccount(
  ports: ManagingPorts,
  address: string,
  form: PasswordForm,
  by: CommandMeta,
): Promise<ShownPassword> {
  return issuePassword(ports, address, form, false, by);
}

/** A closed account with the same key: what still lies in the mailbox can be read again. */
export function reopenAccount(
  ports: ManagingPorts,
  address: string,
  form: PasswordForm,
  by: CommandMeta,
): Promise<ShownPassword> {
  return issuePassword(ports, address, form, true, by);
}

type Changed = { readonly kind: 'done' } | { readonly kind: 'refused'; readonly refusal: 'unknown' };

/** Nobody signs in any more; the next mail from inside opens a new account. */
export function closeAccount(
  ports: Pick<ManagingPorts, 'ledger'>,
  address: string,
  by: CommandMeta,
): Promise<Changed> {
  return change(ports, address, { type: 'CloseWebmailAccount', by: 'operator', at: by.atMs }, by);
}

/** For a partner who has lost telephone and recovery codes. The password stays. */
export function removeTwoFactor(
  ports: Pick<ManagingPorts, 'ledger'>,
  address: string,
  by: CommandMeta,
): Promise<Changed> {
  return change(ports, address, { type: 'RemoveWebmailSecondStep', at: by.atMs }, by);
}

/** Oldest first; empty: there was never one. */
export async function accountHistory(
  { ledger }: { readonly ledger: Pick<LedgerPort, 'readStream'> },
  address: string,
): Promise<WebmailAccountEventRow[]> {
  const stored = await ledger.readStream(webmailAccountStream(address));
  return stored.map(({ version, kind, atMs, actor, reason }) => ({ version, kind, atMs, actor, reason }));
}

async function change(
  { ledger }: Pick<ManagingPorts, 'ledger'>,
  address: string,
  command: WebmailAccountCommand,
  by: CommandMeta,
): Promise<Changed> {
  const { kind } = await execute(ledger, webmailAccountDecider, webmailAccountStream(address), command, by);
  return kind === 'done' ? { kind } : { kind, refusal: 'unknown' };
}

async function issuePassword(
  ports: ManagingPorts,
  address: string,
  form: PasswordForm,
  reopen: boolean,
  by: CommandMeta,
): Promise<ShownPassword> {
  const options = { by: 'operator', spoolId: '', sender: '', reopen } as const;
  const done = await resetPassword(ports, address, form, options, by);
  if (done.kind === 'refused') return done;
  const stream = webmailAccountStream(address);
  const password = await ports.keys.showWebmailPassword({ stream, version: done.account.password });
  return { kind: 'done', password };
}

function rowOf(account: WebmailAccount): WebmailAccountRow {
  const { address, openedAt, passwordAt, chosenAt, sender, invitedUntil, closed, language } = account;
  return {
    address,
    state: stateOf(account),
    openedAtMs: openedAt,
    passwordAtMs: chosenAt ?? passwordAt,
    sender,
    invitedUntilMs: invitedUntil,
    closed: closed && { by: closed.by, atMs: closed.at },
    language,
  };
}

function stateOf({ status, invitedUntil, chosenAt }: WebmailAccount): WebmailAccountState {
  if (status !== 'open') return 'closed';
  if (invitedUntil !== null) return 'invited';
  return chosenAt === null ? 'told' : 'chosen';
}
