/**
 * Administration of webmail accounts. Each change is an event with a reason. The `protect` process
 * (node/mail/protect/partners/webmail) then updates the webmail servers, even those that are currently unreachable, and notifies
 * the user. If an address has several accounts, each change applies to all of them.
 *
 * `address` is canonical, and `meta.reason` is not empty. All functions reject with the errors of the event log and of
 * `keys`.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import { phoneNumberStream } from '#domain/partners/sms/phone-record.ts';
import { currentAccount, visibleAccounts } from '#domain/partners/webmail/address-accounts.ts';
import {
  accountStream,
  hasPassword,
  type WebmailAccount,
  type WebmailAccountCommand,
  webmailAccountDecider,
} from '#domain/partners/webmail/webmail-account.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import { isAccountFor, type OwnerModels } from '#projections/webmail-owners.ts';
import {
  type AccountPorts,
  loadAccounts,
  metaForAccount,
  type PasswordFormat,
  resetPassword,
} from './new-password.ts';

/**
 * 'invited': messages wait until the user chooses a password. 'told': a password issued by the gateway is still valid.
 * 'chosen': the user has chosen a password, which the gateway does not know.
 */
export type WebmailAccountState = 'invited' | 'told' | 'chosen' | 'closed';

export interface WebmailAccountRow {
  readonly address: string;
  /** Distinguishes the accounts of one address; empty for the usual one. */
  readonly suffix: string;
  /** The account is open, but new messages go to another account of the address. */
  readonly isSuperseded: boolean;
  readonly state: WebmailAccountState;
  /** The user signs in with one-time codes and has no password. The state is then 'chosen'. */
  readonly isCodeOnly?: true;
  readonly openedAtMs: number;
  /** When the current password was generated or chosen. */
  readonly passwordAtMs: number;
  /** The sender of the message that the last gateway-issued password was generated for; empty if an operator requested it. */
  readonly sender: string;
  readonly invitedUntilMs: number | null;
  readonly closed: { readonly by: 'operator' | 'partner' | 'gateway'; readonly atMs: number } | null;
  /** The partner's choice, or null for the language of the sender's mail domain. */
  readonly language: Language | null;
}

export interface WebmailAccountEventRow {
  /** The account, as in `WebmailAccountRow`. */
  readonly suffix: string;
  /** Its number in the history of the account, or of the mobile number. */
  readonly version: number;
  /** The event type, such as `WebmailPasswordReset`. */
  readonly kind: string;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
}

interface ManageAccountPorts extends AccountPorts {
  readonly keys: AccountPorts['keys'] & Pick<KeysPort, 'showWebmailPassword'>;
}

export type ShownPassword =
  /** Shown once, to be passed on by phone. */
  | { readonly kind: 'done'; readonly password: string }
  | { readonly kind: 'refused'; readonly refusal: 'unknown' | 'already-open' };

/** Newest first, excluding erased accounts, and closed ones that another has replaced. */
export function listAccounts(models: OwnerModels, accounts: Iterable<WebmailAccount>): WebmailAccountRow[] {
  return [...Map.groupBy(accounts, ({ address }) => addressKey(address)).values()]
    .map((group) => group.toSorted((a, b) => Number(a.suffix !== '') - Number(b.suffix !== '')))
    .flatMap((group) =>
      visibleAccounts(group).map((account) =>
        toRow(account, currentAccount(group.filter((other) => isAccountFor(models, other, account.sender)))),
      ),
    )
    .sort((a, b) => b.openedAtMs - a.openedAtMs);
}

/**
 * Issues a new password for an open account. The old one stops working, and no messages are lost. `sender` is the user
 * who will be given the password, if any.
 */
export function resetAccount(
  ports: ManageAccountPorts,
  address: string,
  format: PasswordFormat,
  meta: CommandMeta,
  sender = '',
): Promise<ShownPassword> {
  return issuePassword(ports, address, format, { reopen: false, sender }, meta);
}

/** Reopens a closed account with the same key, so its remaining messages are readable again. */
export function reopenAccount(
  ports: ManageAccountPorts,
  address: string,
  format: PasswordFormat,
  meta: CommandMeta,
): Promise<ShownPassword> {
  return issuePassword(ports, address, format, { reopen: true, sender: '' }, meta);
}

type ChangeResult = { readonly kind: 'done' } | { readonly kind: 'refused'; readonly refusal: 'unknown' };

/** Blocks signing in. The next outgoing message to the address opens a new account. */
export function closeAccount(
  ports: Pick<ManageAccountPorts, 'ledger' | 'models'>,
  address: string,
  meta: CommandMeta,
): Promise<ChangeResult> {
  return applyToAccounts(
    ports,
    address,
    { type: 'CloseWebmailAccount', by: 'operator', at: meta.atMs },
    meta,
  );
}

/** For a partner who has lost both phone and recovery codes. The password is unchanged. */
export function removeTwoFactor(
  ports: Pick<ManageAccountPorts, 'ledger' | 'models'>,
  address: string,
  meta: CommandMeta,
): Promise<ChangeResult> {
  return applyToAccounts(ports, address, { type: 'RemoveWebmailSecondStep', at: meta.atMs }, meta);
}

/** Oldest first; empty if the account never existed. */
export async function loadAccountHistory(
  ports: Pick<ManageAccountPorts, 'ledger' | 'models'>,
  address: string,
): Promise<WebmailAccountEventRow[]> {
  const rows: (WebmailAccountEventRow & { readonly position: bigint })[] = [];
  const accounts = await loadAccounts(ports, address);
  const streams = accounts.map(({ suffix }) => ({ suffix, stream: accountStream({ address, suffix }) }));
  // Whoever has the mobile number can sign in, so its changes belong to the account's history.
  if (accounts.length > 0) streams.push({ suffix: '', stream: phoneNumberStream(address) });
  for (const { suffix, stream } of streams) {
    for (const { position, version, kind, atMs, actor, reason } of await ports.ledger.readStream(stream))
      rows.push({ position, suffix, version, kind, atMs, actor, reason });
  }
  // Events that are only in the offline journal have no position yet.
  const recorded = rows
    .filter(({ position }) => position > 0n)
    .sort((a, b) => Number(a.position - b.position));
  return [...recorded, ...rows.filter(({ position }) => position === 0n)].map(
    ({ position: _, ...row }) => row,
  );
}

async function applyToAccounts(
  ports: Pick<ManageAccountPorts, 'ledger' | 'models'>,
  address: string,
  command: WebmailAccountCommand,
  meta: CommandMeta,
): Promise<ChangeResult> {
  let isDone = false;
  for (const account of visibleAccounts(await loadAccounts(ports, address))) {
    const stream = accountStream(account);
    const accountMeta = metaForAccount(meta, account);
    const { kind } = await execute(ports.ledger, webmailAccountDecider, stream, command, accountMeta);
    isDone ||= kind === 'done';
  }
  return isDone ? { kind: 'done' } : { kind: 'refused', refusal: 'unknown' };
}

async function issuePassword(
  ports: ManageAccountPorts,
  address: string,
  format: PasswordFormat,
  { reopen, sender }: { readonly reopen: boolean; readonly sender: string },
  meta: CommandMeta,
): Promise<ShownPassword> {
  const options = { by: 'operator', spoolId: '', sender, reopen } as const;
  const result = await resetPassword(ports, address, format, options, meta);
  if (result.kind === 'refused') return result;
  const stream = accountStream(result.account);
  const password = await ports.keys.showWebmailPassword({ stream, version: result.account.password });
  return { kind: 'done', password };
}

function toRow(account: WebmailAccount, current: WebmailAccount): WebmailAccountRow {
  const { address, openedAt, passwordAt, chosenAt, sender, invitedUntil, closed, language } = account;
  return {
    address,
    suffix: account.suffix,
    isSuperseded: account.status === 'open' && account !== current,
    state: toAccountState(account),
    ...(!hasPassword(account) && { isCodeOnly: true }),
    openedAtMs: openedAt,
    passwordAtMs: chosenAt ?? passwordAt,
    sender,
    invitedUntilMs: invitedUntil,
    closed: closed && { by: closed.by, atMs: closed.at },
    language,
  };
}

function toAccountState(account: WebmailAccount): WebmailAccountState {
  const { status, invitedUntil, chosenAt } = account;
  if (status !== 'open') return 'closed';
  if (invitedUntil !== null) return 'invited';
  return chosenAt === null && hasPassword(account) ? 'told' : 'chosen';
}
