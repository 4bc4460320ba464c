/**
 * Life of one session of an operator: signed in, in use, confirmed, ended.
 *
 * Stream `operator-session/<id>`. The id is a digest of the token in the cookie; the token itself is kept nowhere.
 */
import { accept, type Decider, type Decision, type Instant } from '#domain/kernel/decider.ts';

export const sessionStream = (id: string): string => `operator-session/${id}`;

export const SESSION_IDLE_MS = 30 * 60_000; // OWASP ASVS 5.0 §7.3: a working break is longer, a reading pause shorter.
export const SESSION_ABSOLUTE_MS = 12 * 3_600_000; // A working day.

/** The last thing that the operator showed. `app` and `recovery-code` come after the password, `passkey` may. */
export type SignInMethod = 'password' | 'app' | 'recovery-code' | 'passkey' | 'provider' | 'break-glass';

export interface Opening {
  readonly operator: string;
  readonly method: SignInMethod;
  /** Of the browser. */
  readonly address: string;
  /** Of the account as it was: another password, or a time of being disabled, makes another one and so ends the session. */
  readonly stamp: string;
  /** Of the credentials as they were. */
  readonly generation: number;
  /** When the operator last proved who they are; 0 where a provider does not tell. */
  readonly provenAt: Instant;
}

/** These are facts when they come here, so a command is its event. A gateway may record them late. */
export type SessionEvent = { readonly at: Instant } & (
  | ({ readonly type: 'OperatorSignedIn' } & Opening)
  | { readonly type: 'OperatorSessionUsed' }
  | { readonly type: 'OperatorConfirmed'; readonly method: SignInMethod }
  | { readonly type: 'OperatorSessionEnded' }
);

export interface Session extends Opening {
  readonly openedAt: Instant;
  readonly usedAt: Instant;
  readonly isEnded: boolean;
}

export const sessionDecider: Decider<SessionEvent, SessionEvent, Session | null, never> = {
  zero: null,
  decide,
  evolve,
  schemas: { OperatorSignedIn: 1, OperatorSessionUsed: 1, OperatorConfirmed: 1, OperatorSessionEnded: 1 },
};

function decide(fact: SessionEvent, session: Session | null): Decision<SessionEvent, never> {
  const isNew = fact.type === 'OperatorSignedIn' ? session === null : session?.isEnded === false;
  return isNew ? accept(fact) : accept();
}

function evolve(session: Session | null, event: SessionEvent): Session | null {
  if (event.type === 'OperatorSignedIn') {
    const { type: _, at, ...opening } = event;
    return session ?? { ...opening, openedAt: at, usedAt: at, isEnded: false };
  }
  if (session === null) return null;
  if (event.type === 'OperatorSessionEnded') return { ...session, isEnded: true };
  const used = { ...session, usedAt: Math.max(session.usedAt, event.at) };
  return event.type === 'OperatorConfirmed' ? { ...used, provenAt: event.at } : used;
}

export const isRunning = ({ isEnded, usedAt, openedAt }: Session, now: Instant): boolean =>
  !isEnded && now - usedAt <= SESSION_IDLE_MS && now - openedAt <= SESSION_ABSOLUTE_MS;
