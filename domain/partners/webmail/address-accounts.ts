/**
 * The rules for an address that has several webmail accounts, because both sides of a network partition opened one
 * (ADR 0026). Each function takes the accounts of one address, and chooses among those of one organisation. Pure.
 */
import { type WebmailAccount, webmailAccountDecider } from './webmail-account.ts';

type Accounts = readonly WebmailAccount[];

const isOpen = ({ status }: WebmailAccount): boolean => status === 'open';

/** The accounts that operators see and act on: the open ones, or else those that were closed last. */
export function visibleAccounts(accounts: Accounts): WebmailAccount[] {
  if (accounts.some(isOpen)) return accounts.filter(isOpen);
  const closed = accounts.filter(({ opened }) => opened > 0);
  const lastAt = Math.max(...closed.map((account) => account.closed?.at ?? 0));
  return closed.filter((account) => account.closed?.at === lastAt);
}

/**
 * The account that receives new messages. If there is none, the next message opens one, and the result is the account
 * that was closed last, or the initial state.
 */
export function currentAccount(accounts: Accounts): WebmailAccount {
  const open = accounts.filter(isOpen);
  return (
    choosePreferred(accounts.filter(isCandidate)) ??
    open.find(({ isSelfRegistered, isRecovered }) => !isSelfRegistered && !isRecovered) ??
    visibleAccounts(accounts.filter((account) => !isOpen(account)))[0] ??
    webmailAccountDecider.initialState
  );
}

/**
 * The open accounts that have yet to be marked as receiving no new messages. Marking them keeps the choice from changing
 * when an invitation is accepted.
 */
export function accountsToSupersede(accounts: Accounts): WebmailAccount[] {
  const candidates = accounts.filter(isCandidate);
  const preferred = choosePreferred(candidates);
  return candidates.filter((account) => account !== preferred);
}

const isCandidate = (account: WebmailAccount): boolean => isOpen(account) && !account.isSuperseded;

/**
 * A password that was passed on separately is trusted. One of several self-registrations is not: an attacker may have
 * used one invitation while the recipient, noticing nothing, used another. An unused invitation is as good as a new one.
 */
function choosePreferred(candidates: Accounts): WebmailAccount | undefined {
  if (candidates.length < 2) return candidates[0];
  const issued = candidates.filter(({ isSelfRegistered }) => !isSelfRegistered);
  // The recipient is more likely to follow the latest link.
  const invited = candidates
    .filter(({ invitedUntil }) => invitedUntil !== null)
    .sort((a, b) => b.openedAt - a.openedAt);
  return issued.find(({ chosenAt }) => chosenAt !== null) ?? issued[0] ?? invited[0];
}
