/**
 * Takes a sign-in from its first request to a session with a cookie. It counts the attempt, and starts a session process
 * for each mailbox that the password is tried on.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { Request } from '#node/platform/ipc/port.ts';
import { findCodeMessage, orderMailboxesForSignIn } from './find-mailbox.ts';
import type { CountedRequest, FrontEndCalls, SessionHandle } from './front-end/front-end-calls.ts';
import { createMailboxCalls } from './mailbox-calls.ts';
import type { SharedSettings } from './protocol/shared-settings.ts';
import type { CodeMessage } from './protocol/sign-in-requests.ts';
import type { SessionCalls } from './session/session-calls.ts';
import { type SessionChild, startSessionChild } from './session-child.ts';
import { findSession, passwordChosenAtMs, type Session, type SessionDeps } from './session-state.ts';
import { isOpen, type MailboxRow } from './store/mailbox-rows.ts';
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
const ATTEMPT_MS_MAX = 60_000;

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
  readonly previousCookieDigest: string;
  readonly sharedSettings: SharedSettings;
  /** Call for mailboxes that could not be checked. Once that is all of them, the attempt does not count. */
  markUnchecked(mailboxCount: number): void;
}

/**
 * Counts the failures of one of an address's several mailboxes, so that signing in to another earns no guesses at it.
 * The same name is passed as the network, so that the real network is charged only once per attempt.
 */
const mailboxCounter = (mailbox: string): string => `mailbox-${mailbox}`;

/** Codes have their own count, or a correct code would earn further guesses at the password. */
const codeCounter = (mailbox: string): string => `code-${mailbox}`;

/** Requests for a code or a new password have their own counts, for the address and for the network. */
const requestCounter = (digest: string): string => `request-${digest}`;

export class SignInAttempts {
  readonly #deps: SessionDeps;
  readonly #sessions: Map<string, Session>;
  readonly #sessionsMax: number;
  /** The attempts that have mailboxes left to try, by the id of their latest session. */
  readonly #unfinished = new Map<string, Attempt>();
  #prestarted: SessionChild;
  #isStopping = false;

  /** Each session is added to `sessions` when it starts, and removed when its process exits. */
  constructor(deps: SessionDeps, sessions: Map<string, Session>) {
    this.#deps = deps;
    this.#sessions = sessions;
    this.#sessionsMax = deps.context.settings.webmail?.sessionsMax ?? 0;
    this.#prestarted = startSessionChild(deps.context);
  }

  async begin({
    mailbox,
    network,
    item,
    secret,
    previousCookieDigest,
  }: Request<FrontEndCalls['beginSession']>): ReturnType<FrontEndCalls['beginSession']> {
    const { store, failedSignIns, getSharedSettings } = this.#deps;
    const sharedSettings = getSharedSettings();
    if (!sharedSettings) return { kind: 'notReady' };
    const codeMessage = secret === 'address-code' ? await findCodeMessage(store, mailbox) : null;
    // Checked before the attempt is counted, so that a busy server locks nobody out.
    if (this.#sessions.size >= this.#sessionsMax || !(await this.#waitForSlot())) return { kind: 'busy' };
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
    return this.#tryMailbox({
      account,
      network,
      mailboxes,
      hasMultiple,
      codeMessage,
      previousCookieDigest,
      sharedSettings,
      markUnchecked(mailboxCount) {
        uncheckedCount += mailboxCount;
        if (uncheckedCount === mailboxes.length) failedSignIns.withdrawAttempt(account, network, atMs);
      },
    });
  }

  async tryNextMailbox({
    id,
  }: Request<FrontEndCalls['tryNextMailbox']>): Promise<SessionHandle | { readonly kind: 'busy' } | null> {
    const attempt = this.#unfinished.get(id);
    if (!attempt) return null;
    this.#unfinished.delete(id);
    if (await this.#waitForSlot()) return this.#tryMailbox(attempt);
    attempt.markUnchecked(attempt.mailboxes.length);
    return { kind: 'busy' };
  }

  complete({ id, cookieDigest, previousCookieDigest }: Request<FrontEndCalls['completeSignIn']>): void {
    const { failedSignIns } = this.#deps;
    const session = this.#sessions.get(id);
    this.#unfinished.delete(id);
    if (!session) return;
    findSession(this.#sessions, previousCookieDigest)?.process.kill();
    session.cookieDigest = cookieDigest;
    if (session.state === 'checking') session.state = 'authenticating';
    // Many users may share one network, so codes that were used must not count against it.
    if (session.methods.includes('email'))
      failedSignIns.recordSuccess(requestCounter(session.mailbox), Date.now());
    const mailboxSessions = [...this.#sessions.values()].filter(({ mailbox }) => mailbox === session.mailbox);
    for (const { process } of mailboxSessions.slice(0, -PER_MAILBOX_MAX)) process.kill();
  }

  async countRequest({ mailbox, network }: Request<FrontEndCalls['countRequest']>): Promise<CountedRequest> {
    const { store, failedSignIns } = this.#deps;
    const waitMs = failedSignIns.beginAttempt(requestCounter(mailbox), requestCounter(network), Date.now());
    return { waitMs, codeMessage: waitMs > 0 ? null : await findCodeMessage(store, mailbox) };
  }

  /** Ends the prestarted process. The end of a session is no longer recorded after this. */
  stop(): void {
    this.#isStopping = true;
    this.#prestarted.child.kill();
  }

  /** Starts the process that checks the password against the attempt's first mailbox. */
  async #tryMailbox(attempt: Attempt): Promise<SessionHandle | { readonly kind: 'busy' }> {
    const { store, failedSignIns } = this.#deps;
    const { log } = this.#deps.context;
    const { account, network, hasMultiple, sharedSettings } = attempt;
    const [name = null, ...untried] = attempt.mailboxes;
    const mailbox = name ?? account;
    const mailboxCounterKey = hasMultiple && name !== null ? mailboxCounter(name) : null;
    const atMs = Date.now();
    if (mailboxCounterKey) failedSignIns.recordFailure(mailboxCounterKey, mailboxCounterKey, atMs);
    const storedRow = await store.getMailbox(mailbox);
    const row = name === null ? null : storedRow;
    const { id, child, socket, uploadFolder, begin } = this.#takePrestarted();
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
    this.#sessions.set(id, session);
    const calls = createMailboxCalls(this.#deps, session, this.#sessions, {
      mailbox,
      network,
      folder: uploadFolder,
      retentionDays: sharedSettings.keepDays,
    });
    this.#watchExit(session, attempt, atMs, calls);
    const config = { key, ...this.#buildSessionConfig(attempt, mailbox, row, storedRow) };
    const started = begin(config, store.folderPath(mailbox), calls);
    try {
      await started;
    } catch (error) {
      // The machine is overloaded, so ask the partner to try again.
      log.error({ error: (error as Error).message }, 'cannot start a session for a sign-in');
      attempt.markUnchecked(untried.length);
      return { kind: 'busy' };
    }
    if (untried.length > 0) {
      this.#unfinished.set(id, { ...attempt, mailboxes: untried });
      setTimeout(() => this.#unfinished.delete(id), ATTEMPT_MS_MAX).unref();
    }
    return handle;
  }

  /** `startedAtMs` identifies the failure that was counted in advance, which is withdrawn if nothing was checked. */
  #watchExit(
    session: Session,
    attempt: Attempt,
    startedAtMs: number,
    calls: Pick<SessionCalls, 'endSession'>,
  ): void {
    const { failedSignIns, context } = this.#deps;
    const { id, mailboxCounterKey } = session;
    session.process.once('exit', (exitCode) => {
      this.#sessions.delete(id);
      // A session that has rejected its password or code exits with 0.
      if (session.state === 'checking' && exitCode !== 0) {
        if (mailboxCounterKey)
          failedSignIns.withdrawAttempt(mailboxCounterKey, mailboxCounterKey, startedAtMs);
        attempt.markUnchecked(1);
      }
      if (this.#isStopping || session.state !== 'open') return;
      calls
        .endSession({ id })
        .catch((error: Error) =>
          context.log.error({ error: error.message }, 'cannot record the end of a session'),
        );
    });
  }

  /** `row` is null if no password may open the mailbox, even if this server has a `storedRow` for it. */
  #buildSessionConfig(
    attempt: Attempt,
    mailbox: string,
    row: MailboxRow | null,
    storedRow: MailboxRow | null,
  ) {
    const openRow = row && isOpen(row) ? row : null;
    return {
      mailbox: openRow ? mailbox : '',
      stored: { mailbox, passwordVersion: storedRow?.record.series ?? 0 },
      verifiedMethods: this.#listVerifiedCodeMethods(attempt.previousCookieDigest, mailbox),
      lock: openRow && (openRow.chosen?.lock ?? openRow.record.lock),
      mustChangePassword: row?.chosen === null && !row.record.ofPdf,
      isPdfMailbox: row?.record.ofPdf === true,
      publicKey: row?.record.publicKey ?? '',
      sealedSecondFactor: row ? getSecondFactor(row.owner, row.record.publicKey) : null,
      codeMessage: attempt.codeMessage,
      shared: attempt.sharedSettings,
      clockLagMs: this.#deps.clockLagMs(),
    };
  }

  /** A prestarted process that died while waiting is replaced. */
  #takePrestarted(): SessionChild {
    const { context } = this.#deps;
    const { exitCode, signalCode } = this.#prestarted.child;
    const child = exitCode === null && signalCode === null ? this.#prestarted : startSessionChild(context);
    this.#prestarted = startSessionChild(context);
    return child;
  }

  /** The codes that a browser has entered for this mailbox. They still count once it adds the password. */
  #listVerifiedCodeMethods(cookieDigest: string, mailbox: string): SignInMethod[] {
    const current = findSession(this.#sessions, cookieDigest);
    return current?.mailbox === mailbox ? current.methods.filter((method) => method !== 'password') : [];
  }

  async #waitForSlot(): Promise<boolean> {
    const runningChecks = (): number =>
      [...this.#sessions.values()].filter(({ state }) => state === 'checking').length;
    for (let waitedMs = 0; waitedMs < CHECK_WAIT_MS; waitedMs += CHECK_POLL_MS) {
      if (runningChecks() < CHECKS_MAX) return true;
      await sleep(CHECK_POLL_MS);
    }
    return false;
  }
}
