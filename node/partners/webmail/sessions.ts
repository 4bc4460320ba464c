/**
 * Manages a webmail server's sessions. Each sign-in gets its own process, which holds one mailbox's key for its lifetime
 * and can read only that mailbox's files. In a mailbox's row, `series` is the password version, `lock` the
 * password-encrypted key, and `chosen` the partner's own password.
 */

import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { findCodeMessage, findOtherMailboxWithItem, orderMailboxesForSignIn } from './find-mailbox.ts';
import type { FrontEndCalls, LinkTarget, SessionHandle } from './front-end/front-end-calls.ts';
import { createMailboxCalls } from './mailbox-calls.ts';
import type { SharedSettings } from './protocol/shared-settings.ts';
import type { CodeMessage } from './protocol/sign-in-requests.ts';
import { type SessionChild, startSessionChild } from './session-child.ts';
import type { Session, SessionDeps } from './session-state.ts';
import {
  isAccessibleWith,
  isOpen,
  isReadableBy,
  type MailboxRow,
  removalReason,
} from './store/mailbox-rows.ts';
import type { MailboxStore } from './store/mailbox-store.ts';
import { getSecondFactor } from './store/owner-row.ts';

/**
 * Limits concurrent password checks, each of which takes a third of a second of CPU time and 64 MB
 * (node/formats/crypto/password-lock.ts).
 */
const CHECKS_MAX = 6;
const CHECK_WAIT_MS = 8_000;
const CHECK_POLL_MS = 50;
/** Beyond this, a partner's oldest session is ended. */
const PER_MAILBOX_MAX = 8;
const POLL_MS = 2_000;
const ATTEMPT_MS_MAX = 60_000;

export interface Sessions
  extends Pick<
    FrontEndCalls,
    | 'beginSession'
    | 'tryNextMailbox'
    | 'session'
    | 'isInOtherMailbox'
    | 'completeSignIn'
    | 'setLanguage'
    | 'resolveLink'
    | 'countRequest'
  > {
  /** Nobody is signed in, or about to be. */
  isIdle(): boolean;
  /** Ends all sessions. */
  stop(): void;
}

/** One password, which is tried on each mailbox of the address in turn, or a code for one mailbox. */
interface Attempt {
  /** See `Session`. */
  readonly account: string;
  readonly network: string;
  /** Those not yet tried. Null stands for a mailbox that no password opens. */
  readonly mailboxes: readonly (string | null)[];
  readonly hasMultiple: boolean;
  /** For a code that was requested without a link. */
  readonly codeMessage: CodeMessage | null;
  /** The digest of the browser's current cookie, or empty. */
  readonly previousBrowser: string;
  readonly sharedSettings: SharedSettings;
  /** Call for mailboxes that could not be checked. Once that is all of them, the attempt does not count. */
  markUnchecked(mailboxCount: number): void;
}

/**
 * Counts the failures of one of an address's several mailboxes, so that signing in to another earns no guesses at it.
 * These counts also serve as their own network, since the real one is charged once per attempt.
 */
const mailboxCounter = (mailbox: string): string => `mailbox-${mailbox}`;

/** Codes have their own count, or a correct code would earn further guesses at the password. */
const codeCounter = (mailbox: string): string => `code-${mailbox}`;

/** Requests for a code or a new password have their own counts, for the address and for the network. */
const requestCounter = (digest: string): string => `request-${digest}`;

const passwordChosenAtMs = (row: MailboxRow | null): number => row?.chosen?.atMs ?? 0;

export function startSessions(deps: SessionDeps): Sessions {
  const { context, store, failedSignIns, getSharedSettings, writeNote } = deps;
  const { settings, layout, log } = context;
  const sessions = new Map<string, Session>();
  /** The attempts that have mailboxes left to try, by the id of their latest session. */
  const unfinished = new Map<string, Attempt>();
  const sessionsMax = settings.webmail?.sessionsMax ?? 0;
  let stopping = false;
  rmSync(layout.webmailDrafts, { recursive: true, force: true });
  mkdirSync(layout.webmailSessions, { recursive: true, mode: FOLDER_MODE });
  // Keep the folder itself, which root may have created for this process.
  for (const name of readdirSync(layout.webmailSessions))
    rmSync(join(layout.webmailSessions, name), { recursive: true, force: true });
  const prestart = (): SessionChild => startSessionChild(context);
  let prestarted = prestart();

  /** A prestarted process that died while waiting is replaced. */
  function takePrestarted(): SessionChild {
    const child =
      prestarted.child.exitCode === null && prestarted.child.signalCode === null ? prestarted : prestart();
    prestarted = prestart();
    return child;
  }

  const findSession = (cookieDigest: string): Session | undefined =>
    cookieDigest === ''
      ? undefined
      : [...sessions.values()].find((candidate) => candidate.cookieDigest === cookieDigest);

  /** The codes that a browser has entered for this mailbox. They still count once it adds the password. */
  function listVerifiedCodeMethods(cookieDigest: string, mailbox: string): SignInMethod[] {
    const current = findSession(cookieDigest);
    return current?.mailbox === mailbox ? current.methods.filter((method) => method !== 'password') : [];
  }

  async function waitForSlot(): Promise<boolean> {
    const runningChecks = (): number =>
      [...sessions.values()].filter(({ state }) => state === 'checking').length;
    for (let waitedMs = 0; waitedMs < CHECK_WAIT_MS; waitedMs += CHECK_POLL_MS) {
      if (runningChecks() < CHECKS_MAX) return true;
      await sleep(CHECK_POLL_MS);
    }
    return false;
  }

  /**
   * Ends sessions invalidated on another server or by the gateways: by a password change, removal of two-factor
   * authentication, sign-out or account closure.
   */
  async function endRevokedSessions(): Promise<void> {
    for (const session of sessions.values()) {
      const row = await store.getMailbox(session.mailbox);
      if (session.state === 'checking' || !row) continue;
      const isEnded = row.owner?.signIns.some(({ id, endedAtMs }) => id === session.id && endedAtMs !== null);
      const hasChangedCredentials =
        row.record.series !== session.passwordVersion ||
        (row.record.secondRemoved ?? 0) > session.twoFactorRemovalVersion ||
        passwordChosenAtMs(row) > session.chosenAtMs;
      const lacksSecondFactor =
        session.state === 'open' &&
        !session.methods.includes('password') &&
        getSecondFactor(row.owner, row.record.publicKey) !== null;
      if (isEnded || hasChangedCredentials || lacksSecondFactor) session.process.kill();
    }
  }
  const timer = setInterval(() => {
    endRevokedSessions().catch((error: Error) => log.error({ error: error.message }, 'session check failed'));
  }, POLL_MS);

  /** Starts the process that checks the password against the attempt's first mailbox. */
  async function tryMailbox(attempt: Attempt): Promise<SessionHandle | { readonly kind: 'busy' }> {
    const { account, network, hasMultiple, sharedSettings } = attempt;
    const [name = null, ...untried] = attempt.mailboxes;
    const mailbox = name ?? account;
    const mailboxCounterKey = hasMultiple && name !== null ? mailboxCounter(name) : null;
    const atMs = Date.now();
    if (mailboxCounterKey) failedSignIns.recordFailure(mailboxCounterKey, mailboxCounterKey, atMs);
    const storedRow = await store.getMailbox(mailbox);
    const row = name === null ? null : storedRow;
    const { id, child, socket, uploadFolder, begin } = takePrestarted();
    const key = randomBytes(32).toString('base64url');
    const handle: SessionHandle = { kind: 'started', id, socket, key };
    const session: Session = {
      id,
      mailbox,
      account,
      mailboxCounterKey,
      network,
      handle,
      process: child,
      state: 'checking',
      cookieDigest: '',
      passwordVersion: row?.record.series ?? 0,
      chosenAtMs: passwordChosenAtMs(row),
      methods: [],
      twoFactorRemovalVersion: row?.record.secondRemoved ?? 0,
    };
    sessions.set(id, session);
    const calls = createMailboxCalls(deps, session, sessions, {
      mailbox,
      network,
      folder: uploadFolder,
      retentionDays: sharedSettings.keepDays,
    });
    child.once('exit', (exitCode) => {
      sessions.delete(id);
      // A session that has rejected its password or code exits with 0.
      if (session.state === 'checking' && exitCode !== 0) {
        if (mailboxCounterKey) failedSignIns.withdrawAttempt(mailboxCounterKey, mailboxCounterKey, atMs);
        attempt.markUnchecked(1);
      }
      if (stopping || session.state !== 'open') return;
      calls
        .endSession({ id })
        .catch((error: Error) => log.error({ error: error.message }, 'cannot record the end of a session'));
    });
    const started = begin(
      {
        key,
        mailbox: row && isOpen(row) ? mailbox : '',
        stored: { mailbox, passwordVersion: storedRow?.record.series ?? 0 },
        verifiedMethods: listVerifiedCodeMethods(attempt.previousBrowser, mailbox),
        lock: row && isOpen(row) ? (row.chosen?.lock ?? row.record.lock) : null,
        mustChangePassword: row?.chosen === null && !row.record.ofPdf,
        isPdfMailbox: row?.record.ofPdf === true,
        publicKey: row?.record.publicKey ?? '',
        sealedSecondFactor: row ? getSecondFactor(row.owner, row.record.publicKey) : null,
        codeMessage: attempt.codeMessage,
        shared: sharedSettings,
        clockLagMs: deps.clockLagMs(),
      },
      store.folderPath(mailbox),
      calls,
    );
    try {
      await started;
    } catch (error) {
      // The machine is overloaded, so ask the partner to try again.
      log.error({ error: (error as Error).message }, 'cannot start a session for a sign-in');
      attempt.markUnchecked(untried.length);
      return { kind: 'busy' };
    }
    if (untried.length > 0) {
      unfinished.set(id, { ...attempt, mailboxes: untried });
      setTimeout(() => unfinished.delete(id), ATTEMPT_MS_MAX).unref();
    }
    return handle;
  }

  return {
    async beginSession({ mailbox, network, item, secret, previousCookieDigest }) {
      const sharedSettings = getSharedSettings();
      if (!sharedSettings) return { kind: 'notReady' };
      const codeMessage = secret === 'address-code' ? await findCodeMessage(store, mailbox) : null;
      // Checked before the attempt is counted, so that a busy server locks nobody out.
      if (sessions.size >= sessionsMax || !(await waitForSlot())) return { kind: 'busy' };
      const isCode = secret !== 'password';
      const account = isCode ? codeCounter(mailbox) : mailbox;
      const mailboxes = isCode
        ? [codeMessage?.mailbox ?? mailbox]
        : await orderMailboxesForSignIn(store, account, item);
      const openMailboxes = mailboxes.filter((name) => name !== null);
      const hasMultiple = openMailboxes.length > 1;
      const atMs = Date.now();
      const waitMs = failedSignIns.beginAttempt(
        account,
        network,
        atMs,
        hasMultiple ? openMailboxes.map(mailboxCounter) : [],
      );
      if (waitMs > 0) return { kind: 'wait', waitMs };
      let uncheckedCount = 0;
      return tryMailbox({
        account,
        network,
        mailboxes,
        hasMultiple,
        codeMessage,
        previousBrowser: previousCookieDigest,
        sharedSettings,
        markUnchecked(mailboxCount) {
          uncheckedCount += mailboxCount;
          if (uncheckedCount === mailboxes.length) failedSignIns.withdrawAttempt(account, network, atMs);
        },
      });
    },
    async tryNextMailbox({ id }) {
      const attempt = unfinished.get(id);
      if (!attempt) return null;
      unfinished.delete(id);
      if (await waitForSlot()) return tryMailbox(attempt);
      attempt.markUnchecked(attempt.mailboxes.length);
      return { kind: 'busy' };
    },
    completeSignIn({ id, cookieDigest, previousCookieDigest }) {
      const session = sessions.get(id);
      unfinished.delete(id);
      if (!session) return;
      findSession(previousCookieDigest)?.process.kill();
      session.cookieDigest = cookieDigest;
      if (session.state === 'checking') session.state = 'authenticating';
      // Many users may share one network, so codes that were used must not count against it.
      if (session.methods.includes('email'))
        failedSignIns.recordSuccess(requestCounter(session.mailbox), Date.now());
      const mailboxSessions = [...sessions.values()].filter(({ mailbox }) => mailbox === session.mailbox);
      for (const { process } of mailboxSessions.slice(0, -PER_MAILBOX_MAX)) process.kill();
    },
    async isInOtherMailbox({ id, item }) {
      const { mailbox } = sessions.get(id) ?? {};
      return mailbox !== undefined && (await findOtherMailboxWithItem(store, mailbox, item)) !== null;
    },
    setLanguage({ id, language }) {
      const { mailbox } = sessions.get(id) ?? {};
      if (mailbox) writeNote({ note: 'language', mailbox, language, atMs: Date.now() });
    },
    session: ({ cookieDigest }) => findSession(cookieDigest)?.handle ?? null,
    resolveLink: ({ digest, cookieDigest }) => findLinkTarget(store, digest, findSession(cookieDigest)),
    async countRequest({ mailbox, network }) {
      const waitMs = failedSignIns.beginAttempt(requestCounter(mailbox), requestCounter(network), Date.now());
      return { waitMs, codeMessage: waitMs > 0 ? null : await findCodeMessage(store, mailbox) };
    },
    isIdle: () => sessions.size === 0,
    stop() {
      stopping = true;
      clearInterval(timer);
      prestarted.child.kill();
      for (const { process } of sessions.values()) process.kill();
    },
  };
}

/**
 * Finds the message behind a short link, and what the front end needs to know to offer the right sign-in. `session`
 * is the visitor's current one.
 */
async function findLinkTarget(
  store: MailboxStore,
  digest: string,
  session: Session | undefined,
): Promise<LinkTarget | null> {
  const linked = await store.findByLink(digest);
  const mailboxRow = linked && (await store.getMailbox(linked.mailbox));
  if (!linked || !mailboxRow) return null;
  const { mailbox, row } = linked;
  const { record, chosen } = mailboxRow;
  const hasAccount = isOpen(mailboxRow) && isReadableBy(mailboxRow, row);
  const sessionRelation = (): LinkTarget['session'] => {
    if (session?.state !== 'open') return 'none';
    if (session.mailbox !== mailbox) return 'other';
    return isAccessibleWith(row, session.methods) ? 'authorized' : 'same';
  };
  return {
    item: row.name,
    card: hasAccount ? (row.link?.card ?? null) : null,
    isDeleted: row.goneAtMs !== undefined || removalReason(row) !== null,
    removal: removalReason(row),
    hasTwoFactor: getSecondFactor(mailboxRow.owner, record.publicKey) !== null,
    issuedPassword: chosen === null ? { version: record.series, isShort: record.lock === null } : null,
    session: sessionRelation(),
  };
}
