/**
 * Manages a webmail server's sessions. Each sign-in gets its own process, which holds one mailbox's key for its lifetime
 * and can read only that mailbox's files. In a mailbox's row, `series` is the password version, `lock` the
 * password-encrypted key, and `chosen` the partner's own password.
 */

import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { findOtherMailboxWithItem } from './find-mailbox.ts';
import type { FrontEndCalls, LinkTarget } from './front-end/front-end-calls.ts';
import { findSession, passwordChosenAtMs, type Session, type SessionDeps } from './session-state.ts';
import { SignInAttempts } from './sign-in-attempts.ts';
import { isAccessibleWith, isOpen, isReadableBy, removalReason } from './store/mailbox-rows.ts';
import type { MailboxStore } from './store/mailbox-store.ts';
import { getSecondFactor } from './store/owner-row.ts';

const POLL_MS = 2_000;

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

export function startSessions(deps: SessionDeps): Sessions {
  const { context, store, writeNote } = deps;
  const { layout, log } = context;
  const sessions = new Map<string, Session>();
  rmSync(layout.webmailDrafts, { recursive: true, force: true });
  mkdirSync(layout.webmailSessions, { recursive: true, mode: FOLDER_MODE });
  // Keep the folder itself, which root may have created for this process.
  for (const name of readdirSync(layout.webmailSessions))
    rmSync(join(layout.webmailSessions, name), { recursive: true, force: true });
  const attempts = new SignInAttempts(deps, sessions);
  const timer = setInterval(() => {
    endRevokedSessions(store, sessions).catch((error: Error) =>
      log.error({ error: error.message }, 'session check failed'),
    );
  }, POLL_MS);

  return {
    beginSession: (request) => attempts.begin(request),
    tryNextMailbox: (request) => attempts.tryNextMailbox(request),
    completeSignIn: (request) => attempts.complete(request),
    countRequest: (request) => attempts.countRequest(request),
    async isInOtherMailbox({ id, item }) {
      const { mailbox } = sessions.get(id) ?? {};
      return mailbox !== undefined && (await findOtherMailboxWithItem(store, mailbox, item)) !== null;
    },
    setLanguage({ id, language }) {
      const { mailbox } = sessions.get(id) ?? {};
      if (mailbox) writeNote({ note: 'language', mailbox, language, atMs: Date.now() });
    },
    session: ({ cookieDigest }) => findSession(sessions, cookieDigest)?.handle ?? null,
    resolveLink: ({ digest, cookieDigest }) =>
      findLinkTarget(store, digest, findSession(sessions, cookieDigest)),
    isIdle: () => sessions.size === 0,
    stop() {
      clearInterval(timer);
      attempts.stop();
      for (const { process } of sessions.values()) process.kill();
    },
  };
}

/**
 * Ends sessions invalidated on another server or by the gateways: by a password change, removal of two-factor
 * authentication, sign-out or account closure.
 */
async function endRevokedSessions(
  store: MailboxStore,
  sessions: ReadonlyMap<string, Session>,
): Promise<void> {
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
