/**
 * The webmail account of an external user (`partner` in stored names). The first message opens it, with an initial password and the key
 * that its messages are sealed to. It can later have its password reset or 2FA removed, and be closed and reopened.
 *
 * Stream `webmail-account/<address>`, shared by all senders of an organisation. The private key is stored sealed in the event log, so a
 * forgotten password loses no mail. A password that the partner chooses is never stored here. Secrets are sealed to
 * their event, so the caller passes the version it sealed for.
 *
 * An account that is opened offline, or beside one that stays open, has the stream `webmail-account/<address>/<suffix>`
 * (address-accounts.ts).
 */
import { addressKey, looksLikeAddress } from '#domain/formats/address/address.ts';
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { RecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { PasswordLock } from './password-lock.ts';

export const webmailAccountStream = (address: string, suffix = ''): string =>
  `webmail-account/${addressKey(address)}${suffix && `/${suffix}`}`;

export const accountStream = ({ address, suffix }: Pick<WebmailAccount, 'address' | 'suffix'>): string =>
  webmailAccountStream(address, suffix);

/** The stream of the same address's usual account. A domain contains no slash. */
export const withoutSuffix = (stream: string): string => stream.replace(/(@[^@/]*)\/[0-9a-f]+$/, '$1');

/** The types of the events that carry secrets. */
export const ACCOUNT_OPENED = 'WebmailAccountOpened';
export const PASSWORD_RESET = 'WebmailPasswordReset';

/** `operator` includes the command line; `gateway` means that an invitation expired or was withdrawn. */
type ClosedBy = 'operator' | 'partner' | 'gateway';

interface NewPassword {
  readonly password: RecordedSecret;
  /** The private key, encrypted with this password. Null if the password is too short for that (short-password.ts). */
  readonly lock: PasswordLock | null;
  /** The message that it was generated for, and that message's sender, who is notified; empty if there was none. */
  readonly spoolId: string;
  readonly sender: string;
}

interface AccountNames {
  readonly address: string;
  /** The mailbox name on the webmail servers. */
  readonly name: string;
  /** Ends the stream name and the mailbox name. Absent for an address's usual account. */
  readonly suffix?: string;
}

interface OpenedAccount extends NewPassword, AccountNames {
  /** Raw X25519. */
  readonly publicKey: Base64Url;
  readonly key: RecordedSecret;
  /** The deadline for choosing a password through an invitation link; null if the recipient is given a password instead. */
  readonly invitedUntil: Instant | null;
  /** The first message opens with a code, so the password is given to nobody and is not valid. */
  readonly isCodeOnly?: true;
}

interface ResetPassword extends NewPassword {
  readonly by: 'operator' | 'sender';
}

export type WebmailAccountCommand = Timed<
  /** Does nothing if the account is already open. */
  | ({ type: 'OpenWebmailAccount' } & OpenedAccount)
  | ({ type: 'ResetWebmailPassword' } & ResetPassword)
  /**
   * Reopens a closed account with its key, so its messages are readable again. The password is sealed for the second
   * of the two events that this appends.
   */
  | ({ type: 'ReopenWebmailAccount' } & ResetPassword)
  /** `password` is the version of the gateway-issued password that the partner replaced. */
  | { type: 'NoteWebmailPassword'; password: number }
  | { type: 'RecordWebmailHandOver'; password: number }
  | { type: 'RemindWebmailPartner'; number: number }
  | { type: 'SetWebmailLanguage'; language: Language }
  /** Removes any second factor; the gateways do not know which one is set up. */
  | { type: 'RemoveWebmailSecondStep' }
  | { type: 'CloseWebmailAccount'; by: 'operator' | 'partner' }
  | { type: 'ExpireWebmailInvitation' }
  /** Nobody has the private key for `publicKey`. The servers discard everything sealed to any other key. */
  | { type: 'EraseWebmailAccount'; publicKey: Base64Url }
  /** Records that the webmail servers and the partner have been notified of the change. */
  | { type: 'RecordWebmailChangeTold'; change: number }
  /** An unused invitation is withdrawn, since no message would follow it. */
  | { type: 'SupersedeWebmailAccount' }
  /** Records an account that was opened offline for an address that has been erased, without its secrets. */
  | ({ type: 'DiscardWebmailAccount'; publicKey: Base64Url } & AccountNames)
>;

export type WebmailAccountEvent = Timed<
  | ({ type: typeof ACCOUNT_OPENED } & OpenedAccount)
  | ({ type: typeof PASSWORD_RESET } & ResetPassword)
  /** Always followed by a password reset. */
  | { type: 'WebmailAccountReopened' }
  /** The partner chose a password, which the gateways never see. */
  | { type: 'WebmailPasswordChosen' }
  /** The messenger (an external service such as an SMS gateway) accepted the password for delivery. */
  | { type: 'WebmailPasswordHandedOver'; password: number }
  | { type: 'WebmailPartnerReminded'; number: number }
  | { type: 'WebmailLanguageSet'; language: Language }
  | { type: 'WebmailSecondStepRemoved' }
  | { type: 'WebmailAccountClosed'; by: ClosedBy }
  | { type: 'WebmailAccountErased'; publicKey: Base64Url }
  /** The account stays readable, but new messages go to another account of the address. */
  | { type: 'WebmailAccountSuperseded' }
  /** The account was merged from a diverged history. It stays readable, and never receives new messages. */
  | { type: 'WebmailAccountRecovered' }
  /** Takes the place of the opening event, and is always followed by an erasure. */
  | ({ type: 'WebmailAccountDiscarded' } & AccountNames)
  /** The webmail servers and the partner have been notified of the change. */
  | { type: 'WebmailChangeTold'; change: number }
>;

export type WebmailAccountRefusal = 'unknown' | 'malformed-address' | 'already-open' | 'not-yet';

export interface WebmailAccount {
  readonly status: 'absent' | 'open' | 'closed';
  readonly address: string;
  readonly name: string;
  /** Empty for an address's usual account. */
  readonly suffix: string;
  readonly publicKey: Base64Url;
  /** Version of the event that carries the private key; 0: there is none, or it was erased. */
  readonly opened: number;
  readonly openedAt: Instant;
  /** The version of the event with the latest gateway-issued password. A server uses the highest one it has seen. */
  readonly password: number;
  /** For an account that began with codes only: the version of its first valid password, or 0 while it has none. */
  readonly firstPassword?: number;
  readonly passwordAt: Instant;
  /** The message that the password was generated for, and its sender. */
  readonly spoolId: string;
  readonly sender: string;
  readonly lock: PasswordLock | null;
  /** The partner has this password from a messenger or an operator. */
  readonly handedOver: boolean;
  /** When the partner replaced that password, or null if it is still valid. */
  readonly chosenAt: Instant | null;
  /** The deadline for choosing a password, before which nothing is sent. Null if no invitation is open. */
  readonly invitedUntil: Instant | null;
  /** The latest gateway-issued password was emailed in an invitation. */
  readonly isSelfRegistered: boolean;
  readonly isSuperseded: boolean;
  readonly isRecovered?: true;
  readonly reminders: number;
  readonly closed: { readonly by: ClosedBy; readonly at: Instant } | null;
  /** Version of the last change that must be pushed to the webmail servers separately; null if they are up to date. */
  readonly unpublishedVersion: number | null;
  /** The version of the last change that the partner was notified of. */
  readonly publishedVersion: number;
  /** The version at which 2FA was last removed, or 0. A second factor set up before then is void. */
  readonly twoFactorRemovedVersion: number;
  /** The partner's choice, or null for the language of the sender's mail domain. */
  readonly language: Language | null;
  /** The stream version. */
  readonly version: number;
}

export const hasPassword = ({ firstPassword }: WebmailAccount): boolean => firstPassword !== 0;

/** Whether the valid password is one that only a gateway can verify. */
export const hasShortPassword = (account: WebmailAccount): boolean =>
  account.status === 'open' && hasPassword(account) && account.lock === null && account.chosenAt === null;

export const webmailAccountDecider: Decider<
  WebmailAccountCommand,
  WebmailAccountEvent,
  WebmailAccount,
  WebmailAccountRefusal
> = {
  initialState: {
    status: 'absent',
    address: '',
    name: '',
    suffix: '',
    publicKey: '',
    opened: 0,
    openedAt: 0,
    password: 0,
    passwordAt: 0,
    spoolId: '',
    sender: '',
    lock: null,
    handedOver: false,
    chosenAt: null,
    invitedUntil: null,
    isSelfRegistered: false,
    isSuperseded: false,
    reminders: 0,
    closed: null,
    unpublishedVersion: null,
    publishedVersion: 0,
    twoFactorRemovedVersion: 0,
    language: null,
    version: 0,
  },
  schemas: {
    WebmailAccountOpened: 2,
    WebmailPasswordReset: 2,
    WebmailAccountReopened: 1,
    WebmailPasswordChosen: 1,
    WebmailPasswordHandedOver: 1,
    WebmailPartnerReminded: 1,
    WebmailLanguageSet: 1,
    WebmailSecondStepRemoved: 1,
    WebmailAccountClosed: 1,
    WebmailChangeTold: 1, // "Told" means notified (legacy name).
    WebmailAccountErased: 1,
    WebmailAccountSuperseded: 1,
    WebmailAccountRecovered: 1,
    WebmailAccountDiscarded: 1,
  },
  minSchemaVersion: (event) => ('lock' in event && event.lock === null ? 2 : 1),

  decide(command, account) {
    const { at } = command;
    switch (command.type) {
      case 'OpenWebmailAccount':
        return account.status === 'open' ? accept() : decideOpening(command);
      case 'ReopenWebmailAccount':
        if (account.status === 'open') return refuse('already-open');
        if (account.opened === 0) return refuse('unknown');
        return accept({ type: 'WebmailAccountReopened', at }, toResetEvent(command));
      case 'EraseWebmailAccount':
        if (account.opened === 0) return accept();
        return accept({ type: 'WebmailAccountErased', publicKey: command.publicKey, at });
      case 'DiscardWebmailAccount':
        if (account.version > 0) return accept();
        return accept(
          { type: 'WebmailAccountDiscarded', ...pickNames(command), at },
          { type: 'WebmailAccountErased', publicKey: command.publicKey, at },
        );
      // Record the notification regardless of the account's current status.
      case 'RecordWebmailChangeTold':
        if (account.unpublishedVersion !== command.change) return accept();
        return accept({ type: 'WebmailChangeTold', change: command.change, at });
    }
    return account.status === 'open' ? decideForOpenAccount(command, account) : refuse('unknown');
  },

  evolve(state, event) {
    const account = { ...state, version: state.version + 1 };
    const { version } = account;
    switch (event.type) {
      case 'WebmailAccountOpened':
        return afterOpening(account, event);
      case 'WebmailAccountReopened':
        return { ...account, status: 'open', closed: null };
      case 'WebmailPasswordReset':
        return afterPasswordReset(account, event);
      case 'WebmailPasswordChosen':
        return { ...account, chosenAt: event.at, invitedUntil: null };
      case 'WebmailPasswordHandedOver':
        return event.password === account.password ? { ...account, handedOver: true } : account;
      case 'WebmailPartnerReminded':
        return { ...account, reminders: event.number };
      case 'WebmailLanguageSet':
        return { ...account, language: event.language };
      case 'WebmailSecondStepRemoved':
        return { ...account, twoFactorRemovedVersion: version, unpublishedVersion: version };
      case 'WebmailAccountClosed': {
        const { by, at } = event;
        return {
          ...account,
          status: 'closed',
          closed: { by, at },
          invitedUntil: null,
          unpublishedVersion: version,
        };
      }
      case 'WebmailAccountSuperseded':
        return { ...account, isSuperseded: true };
      case 'WebmailAccountRecovered':
        return { ...account, isSuperseded: true, isRecovered: true };
      case 'WebmailAccountDiscarded':
        return { ...account, ...pickNames(event), status: 'closed' };
      case 'WebmailAccountErased':
        return afterErasure(account, event.publicKey);
      case 'WebmailChangeTold':
        return event.change === account.unpublishedVersion
          ? { ...account, unpublishedVersion: null, publishedVersion: event.change }
          : account;
    }
  },
};

type AccountDecision = Decision<WebmailAccountEvent, WebmailAccountRefusal>;

function decideOpening(command: OpenedAccount & { readonly at: Instant }): AccountDecision {
  const { address, publicKey, key, password, lock, spoolId, sender, invitedUntil, at } = command;
  if (!looksLikeAddress(address)) return refuse('malformed-address');
  const created = {
    password,
    lock,
    spoolId,
    sender,
    invitedUntil,
    ...(command.isCodeOnly && { isCodeOnly: true as const }),
  };
  return accept({ type: ACCOUNT_OPENED, ...pickNames(command), publicKey, key, ...created, at });
}

/** The commands that apply to an account in any status. */
type LifecycleCommand = {
  readonly type:
    | 'OpenWebmailAccount'
    | 'ReopenWebmailAccount'
    | 'EraseWebmailAccount'
    | 'DiscardWebmailAccount'
    | 'RecordWebmailChangeTold';
};

function decideForOpenAccount(
  command: Exclude<WebmailAccountCommand, LifecycleCommand>,
  account: WebmailAccount,
): AccountDecision {
  const { at } = command;
  switch (command.type) {
    case 'ResetWebmailPassword':
      return accept(toResetEvent(command));
    case 'NoteWebmailPassword':
      if (account.password !== command.password) return accept();
      return accept({ type: 'WebmailPasswordChosen', at });
    case 'RecordWebmailHandOver':
      if (account.handedOver || account.password !== command.password) return accept();
      return accept({ type: 'WebmailPasswordHandedOver', password: command.password, at });
    case 'RemindWebmailPartner':
      // The number deduplicates concurrent reminders from two gateways.
      if (account.invitedUntil === null || command.number !== account.reminders + 1) return accept();
      return accept({ type: 'WebmailPartnerReminded', number: command.number, at });
    case 'SetWebmailLanguage':
      if (account.language === command.language) return accept();
      return accept({ type: 'WebmailLanguageSet', language: command.language, at });
    case 'RemoveWebmailSecondStep':
      // A partner who has never signed in has no second factor.
      if (account.invitedUntil !== null) return accept();
      return accept({ type: 'WebmailSecondStepRemoved', at });
    case 'CloseWebmailAccount':
      return accept({ type: 'WebmailAccountClosed', by: command.by, at });
    case 'SupersedeWebmailAccount':
      if (account.invitedUntil !== null) return accept({ type: 'WebmailAccountClosed', by: 'gateway', at });
      return account.isSuperseded ? accept() : accept({ type: 'WebmailAccountSuperseded', at });
    case 'ExpireWebmailInvitation':
      if (account.invitedUntil === null) return accept();
      if (at < account.invitedUntil) return refuse('not-yet');
      return accept({ type: 'WebmailAccountClosed', by: 'gateway', at });
  }
}

const pickNames = ({ address, name, suffix }: AccountNames): AccountNames => ({
  address,
  name,
  ...(suffix && { suffix }),
});

function toResetEvent(command: ResetPassword & { readonly at: Instant }): WebmailAccountEvent {
  const { password, lock, spoolId, sender, by, at } = command;
  return { type: PASSWORD_RESET, password, lock, spoolId, sender, by, at };
}

/** The state of a newly issued password. */
const NEW_PASSWORD_STATE = { handedOver: false, chosenAt: null, reminders: 0 };

function afterOpening(
  account: WebmailAccount,
  event: OpenedAccount & { readonly at: Instant },
): WebmailAccount {
  const { version } = account;
  const { address, name, suffix = '', publicKey, lock, spoolId, sender, invitedUntil, at } = event;
  const { firstPassword: _, isRecovered: __, ...previous } = account;
  return {
    ...previous,
    ...NEW_PASSWORD_STATE,
    ...(event.isCodeOnly && { firstPassword: 0 }),
    status: 'open',
    address,
    name,
    publicKey,
    lock,
    spoolId,
    sender,
    invitedUntil,
    opened: version,
    openedAt: at,
    password: version,
    passwordAt: at,
    suffix,
    isSelfRegistered: invitedUntil !== null,
    isSuperseded: false,
    closed: null,
    // An invitation needs the mailbox to exist. Otherwise the first message creates it.
    unpublishedVersion: invitedUntil === null ? null : version,
    publishedVersion: version,
  };
}

function afterPasswordReset(
  account: WebmailAccount,
  event: ResetPassword & { readonly at: Instant },
): WebmailAccount {
  const { version } = account;
  const { lock, spoolId, at } = event;
  const sender = event.sender === '' ? account.sender : event.sender;
  const password = { lock, spoolId, sender, password: version, passwordAt: at, invitedUntil: null };
  return {
    ...account,
    ...NEW_PASSWORD_STATE,
    ...password,
    ...(!hasPassword(account) && { firstPassword: version }),
    isSelfRegistered: false,
    // An operator who resets a password passes it on personally.
    handedOver: event.by === 'operator',
    unpublishedVersion: version,
  };
}

/** Keeps only what the webmail servers need to apply the erasure. */
function afterErasure(
  { address, name, suffix, version }: WebmailAccount,
  publicKey: Base64Url,
): WebmailAccount {
  return {
    ...webmailAccountDecider.initialState,
    publicKey,
    twoFactorRemovedVersion: version,
    unpublishedVersion: version,
    status: 'closed',
    address,
    name,
    suffix,
    version,
  };
}
