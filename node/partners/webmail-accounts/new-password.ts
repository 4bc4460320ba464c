/**
 * Opens webmail accounts and resets their passwords. `keys` generates each password and seals it for the version that its
 * event will have. A reset keeps the mailbox key, so no mail is lost. A `lock` is that key, encrypted with the password.
 */

import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import { visibleAccounts } from '#domain/partners/webmail/address-accounts.ts';
import { mailboxName } from '#domain/partners/webmail/mailbox-name.ts';
import {
  ACCOUNT_OPENED,
  accountStream,
  PASSWORD_RESET,
  type WebmailAccount,
  type WebmailAccountCommand,
  webmailAccountDecider,
  webmailAccountStream,
} from '#domain/partners/webmail/webmail-account.ts';
import { toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import {
  appendWithRetry,
  type CommandMeta,
  errorCode,
  loadState,
  metaForStep,
  RETRIES_MAX,
  toNewEvent,
  wasRecorded,
} from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { isAccountFor, type OwnerModels } from '#projections/webmail-owners.ts';

export interface AccountPorts {
  readonly models: OwnerModels;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: Pick<KeysPort, 'createWebmailAccount' | 'resetWebmailPassword'>;
}

export type PasswordFormat = Pick<PdfPolicy, 'form' | 'bits'> & { readonly isShort?: boolean };

/** The message for which an account is opened. */
export interface FirstMessage {
  readonly spoolId: string;
  readonly sender: string;
  readonly invitedUntil: number | null;
  readonly isCodeOnly?: true;
}

/** Returns the open account, or opens a new one. Rejects with the event log's errors. */
export function openAccount(
  { ledger, keys }: AccountPorts,
  { address, suffix }: Pick<WebmailAccount, 'address' | 'suffix'>,
  { form, bits, isShort = false }: PasswordFormat,
  firstMessage: FirstMessage,
  meta: CommandMeta,
): Promise<WebmailAccount> {
  const stream = webmailAccountStream(address, suffix);
  return appendCommands(
    ledger,
    stream,
    metaForAccount(meta, { suffix }),
    'repeatable',
    async (account, version) => {
      if (account.status === 'open') return null;
      const eventRef = { stream, version, kind: ACCOUNT_OPENED };
      const created = await keys.createWebmailAccount({ address, form, bits, isShort, eventRef });
      const name = mailboxName(created.name, suffix);
      return {
        type: 'OpenWebmailAccount',
        address,
        name,
        suffix,
        lock: created.lock,
        ...firstMessage,
        at: meta.atMs,
        publicKey: toBase64Url(created.publicKey),
        key: toRecordedSecret(created.key),
        password: toRecordedSecret(created.password),
      };
    },
  );
}

export type ResetPasswordResult =
  | { readonly kind: 'done'; readonly account: WebmailAccount }
  | { readonly kind: 'refused'; readonly refusal: 'unknown' | 'already-open' };

interface ResetOptions {
  readonly by: 'operator' | 'sender';
  /** The requesting message, empty for an operator's request, and the sender who gets the password, if any. */
  readonly spoolId: string;
  readonly sender: string;
  /** Requires a closed account; otherwise it must be open. */
  readonly reopen: boolean;
}

/**
 * Gives all present accounts of an address the same new password, and returns the one that receives new messages.
 * A password for a sender covers only the accounts of the sender's organisation. Repeating a request returns the same password.
 */
export async function resetPassword(
  ports: AccountPorts,
  address: string,
  format: PasswordFormat,
  options: ResetOptions,
  meta: CommandMeta,
): Promise<ResetPasswordResult> {
  const { sender } = options;
  const accounts = await loadAccounts(ports, address);
  const currentAccounts = visibleAccounts(
    accounts.filter((account) => sender === '' || isAccountFor(ports.models, account, sender)),
  );
  // The reset makes them all equally trustworthy, so this one is then preferred.
  const primary =
    currentAccounts.find(({ isSuperseded }) => !isSuperseded) ??
    currentAccounts.find(({ isRecovered }) => !isRecovered) ??
    currentAccounts[0];
  if (!primary) return { kind: 'refused', refusal: 'unknown' };
  const stream = accountStream(primary);
  const reset = { ...options, format };
  const result = await resetAccountPassword(ports, stream, reset, metaForAccount(meta, primary));
  if (result.kind === 'refused') return result;
  const sameAs = { stream, version: result.account.password };
  for (const other of currentAccounts.filter((account) => account !== primary))
    await resetAccountPassword(
      ports,
      accountStream(other),
      { ...reset, sameAs },
      metaForAccount(meta, other),
    );
  return result;
}

interface AccountReset extends ResetOptions {
  readonly format: PasswordFormat;
  /** The event whose password is used instead of a new one. */
  readonly sameAs?: { readonly stream: string; readonly version: number };
}

async function resetAccountPassword(
  { ledger, keys }: AccountPorts,
  stream: string,
  { format, sameAs, reopen, ...requester }: AccountReset,
  meta: CommandMeta,
): Promise<ResetPasswordResult> {
  const { form, bits, isShort = false } = format;
  let refusal: 'unknown' | 'already-open' | null = null;
  const account = await appendCommands(
    ledger,
    stream,
    meta,
    'once',
    async ({ status, opened: createdVersion }, nextVersion) => {
      if (createdVersion === 0 || (status === 'closed' && !reopen)) refusal = 'unknown';
      else if (status === 'open' && reopen) refusal = 'already-open';
      if (refusal !== null) return null;
      // The reopening event comes first.
      const eventRef = { stream, version: reopen ? nextVersion + 1 : nextVersion, kind: PASSWORD_RESET };
      const created = await keys.resetWebmailPassword({
        stream,
        createdVersion,
        form,
        bits,
        isShort,
        eventRef,
        ...(sameAs && { sameAs }),
      });
      return {
        type: reopen ? 'ReopenWebmailAccount' : 'ResetWebmailPassword',
        ...requester,
        lock: created.lock,
        password: toRecordedSecret(created.password),
        at: meta.atMs,
      };
    },
  );
  return refusal === null ? { kind: 'done', account } : { kind: 'refused', refusal };
}

/** All accounts of an address, in their latest state. */
export function loadAccounts(
  { ledger, models }: Pick<AccountPorts, 'ledger' | 'models'>,
  address: string,
): Promise<WebmailAccount[]> {
  const suffixes = new Set(['', ...models.webmail.listAccounts(address).map(({ suffix }) => suffix)]);
  return Promise.all(
    [...suffixes].map((suffix) =>
      loadState(ledger, webmailAccountDecider, webmailAccountStream(address, suffix)),
    ),
  );
}

/** A request that changes several accounts needs different event ids for each. */
export const metaForAccount = (meta: CommandMeta, { suffix }: Pick<WebmailAccount, 'suffix'>): CommandMeta =>
  suffix === '' ? meta : metaForStep(meta, suffix);

/**
 * Appends commands until `buildCommand` returns null for the latest state, or a `once` request has been recorded, and
 * returns that state. A `repeatable` request can open another account if the first has since been closed.
 */
async function appendCommands(
  ledger: AccountPorts['ledger'],
  stream: string,
  meta: CommandMeta,
  repeat: 'once' | 'repeatable',
  buildCommand: (account: WebmailAccount, version: number) => Promise<WebmailAccountCommand | null>,
): Promise<WebmailAccount> {
  for (let attempt = 0; ; attempt++) {
    if (attempt > RETRIES_MAX) throw new Error(`too many retries appending to ${stream}`);
    const stored = await ledger.readStream(stream);
    const state = foldStream(webmailAccountDecider, stored);
    const eventMeta = repeat === 'once' ? meta : { ...meta, requestId: `${meta.requestId}|${stored.length}` };
    if (wasRecorded(stored, eventMeta)) return state;
    const command = await buildCommand(state, stored.length + 1);
    if (command === null) return state;
    const decision = webmailAccountDecider.decide(command, state);
    if (decision.kind === 'refused') throw new Error(`${stream}: ${decision.refusal}`);
    const newEvents = decision.events.map((event, i) =>
      toNewEvent(webmailAccountDecider, stream, event, eventMeta, i),
    );
    try {
      await appendWithRetry(ledger, newEvents, { stream, version: stored.length });
    } catch (error) {
      if (errorCode(error) !== 'version-conflict') throw error;
    }
  }
}
