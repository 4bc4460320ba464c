/**
 * The life cycle of an operator's session: signed in, used, confirmed, ended.
 *
 * Stream `operator-session/<id>`. The id is a digest of the cookie's first token; no token is ever stored.
 */
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';

export const sessionStream = (id: string): string => `operator-session/${id}`;

export const SESSION_IDLE_MS = 30 * MINUTE_MS; // OWASP ASVS 5.0 §7.3: shorter than a work break, longer than a pause to read.
export const SESSION_ABSOLUTE_MS = 12 * HOUR_MS; // A working day.

/** The last credential presented. `app` and `recovery-code` always follow the password; `passkey` may. */
export type OperatorSignInMethod =
  'password' | 'app' | 'recovery-code' | 'passkey' | 'provider' | 'break-glass';

export interface SessionStart {
  readonly operator: string;
  readonly method: OperatorSignInMethod;
  /** The browser's IP address. */
  readonly address: string;
  /** The account's stamp at sign-in. Changing the password or disabling the account changes it, which ends the session. */
  readonly stamp: string;
  /** The change counter of the operator's credentials at sign-in (`Credentials.generation`). */
  readonly generation: number;
  /** When the operator last authenticated, or 0 if the identity provider does not say. */
  readonly provenAt: Instant;
  /** The identity provider cannot re-authenticate the operator, so confirmation needs a passkey or code. */
  readonly needsLocalFactor?: true;
}

/** These record what has already happened, so commands and events are the same. A gateway may record them late. */
export type SessionEvent = Timed<
  | ({ type: 'OperatorSignedIn' } & SessionStart)
  | { type: 'OperatorSessionUsed' }
  /** `token` is the digest of the cookie's new token, if it got one. Older versions neither write nor read it. */
  | { type: 'OperatorConfirmed'; method: OperatorSignInMethod; token?: string }
  | { type: 'OperatorSessionEnded' }
>;

export interface Session extends SessionStart {
  readonly openedAt: Instant;
  readonly usedAt: Instant;
  readonly isEnded: boolean;
  /** The digest of the current token. Absent until the first token, whose digest is the id, has been replaced. */
  readonly token?: string;
  /** The digest of the token before the current one. Absent if that was the first token. */
  readonly previousToken?: string;
}

export const sessionDecider: Decider<SessionEvent, SessionEvent, Session | null> = {
  initialState: null,
  schemas: { OperatorSignedIn: 1, OperatorSessionUsed: 1, OperatorConfirmed: 1, OperatorSessionEnded: 1 },

  decide(event, session) {
    const isNew = event.type === 'OperatorSignedIn' ? session === null : session?.isEnded === false;
    return isNew ? accept(event) : accept();
  },

  evolve(session, event) {
    if (event.type === 'OperatorSignedIn') {
      const { type: _, at, ...start } = event;
      return session ?? { ...start, openedAt: at, usedAt: at, isEnded: false };
    }
    if (session === null) return null;
    if (event.type === 'OperatorSessionEnded') return { ...session, isEnded: true };
    const used = { ...session, usedAt: Math.max(session.usedAt, event.at) };
    if (event.type !== 'OperatorConfirmed') return used;
    const { token, at: provenAt } = event;
    // An event is briefly both in the log and in its gateway's outbox, and is then applied twice.
    if (token === undefined || token === session.token) return { ...used, provenAt };
    return { ...used, provenAt, token, ...(session.token && { previousToken: session.token }) };
  },
};

export const isSessionActive = ({ isEnded, usedAt, openedAt }: Session, now: Instant): boolean =>
  !isEnded && now - usedAt <= SESSION_IDLE_MS && now - openedAt <= SESSION_ABSOLUTE_MS;
