/** The state for operator sign-in: the settings, each operator's credentials, and recent sessions. */

import { type Credentials, credentialsDecider } from '#domain/admin/operators/credentials.ts';
import {
  SESSION_ABSOLUTE_MS,
  type Session,
  type SessionEvent,
  sessionDecider,
} from '#domain/admin/operators/session.ts';
import {
  SIGN_IN_STREAM,
  type SignInSettings,
  signInDecider,
} from '#domain/admin/operators/sign-in-settings.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { formatOf, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { evolve, StateProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

const SESSIONS_FORMAT = formatOf({ kind: 'OperatorSignedIn', schema: 1 }) ?? 1;

interface SignInState {
  settings: SignInSettings;
  logFormat: number;
  readonly credentials: Map<string, Credentials>;
  /** How often each operator was disabled. */
  readonly disabled: Map<string, number>;
  /** Break-glass sessions are kept until they are acknowledged. */
  readonly sessions: Map<string, Session>;
}

export class SignInProjection extends StateProjection<SignInState> {
  protected state: SignInState = {
    settings: signInDecider.zero,
    logFormat: logFormatDecider.zero,
    credentials: new Map(),
    disabled: new Map(),
    sessions: new Map(),
  };

  apply(event: RecordedEvent): void {
    const { state } = this;
    if (event.stream === SIGN_IN_STREAM) {
      state.settings = evolve(signInDecider, state.settings, event);
    } else if (event.stream === LOG_FORMAT_STREAM) {
      state.logFormat = evolve(logFormatDecider, state.logFormat, event);
    }
    const disabled = event.kind === 'OperatorDisabled' ? streamId(event, 'operator') : null;
    if (disabled !== null) state.disabled.set(disabled, this.timesDisabled(disabled) + 1);
    const operator = streamId(event, 'operator-credentials');
    if (operator !== null) {
      state.credentials.set(operator, evolve(credentialsDecider, this.credentialsOf(operator), event));
    }
    const id = streamId(event, 'operator-session');
    if (id !== null) this.#applyToSession(id, decodeEvent<SessionEvent>(sessionDecider, event));
  }

  #applyToSession(id: string, event: SessionEvent): void {
    const { sessions, settings } = this.state;
    const session = sessionDecider.evolve(sessions.get(id) ?? null, event);
    if (session !== null) sessions.set(id, session);
    if (event.type !== 'OperatorSignedIn') return;
    for (const [old, { openedAt, method }] of sessions) {
      const isUnacknowledged = method === 'break-glass' && !settings.acknowledged.includes(old);
      if (event.at - openedAt > SESSION_ABSOLUTE_MS && !isUnacknowledged) sessions.delete(old);
    }
  }

  get settings(): SignInSettings {
    return this.state.settings;
  }

  /** False while an older version can still open the log, since a mere sign-in must not prevent a downgrade. */
  get takesSessions(): boolean {
    return this.state.logFormat >= SESSIONS_FORMAT;
  }

  get sessions(): ReadonlyMap<string, Session> {
    return this.state.sessions;
  }

  credentialsOf(operator: string): Credentials {
    return this.state.credentials.get(operator) ?? credentialsDecider.zero;
  }

  timesDisabled(operator: string): number {
    return this.state.disabled.get(operator) ?? 0;
  }

  /** The operator whose credentials match, or null. */
  findOperator(matches: (credentials: Credentials) => boolean): string | null {
    return [...this.state.credentials].find(([, credentials]) => matches(credentials))?.[0] ?? null;
  }

  /** The operator's subject at the current identity provider, or null if they sign in locally. */
  subjectOf(operator: string): string | null {
    const { identity } = this.credentialsOf(operator);
    return identity !== null && identity.issuer === this.settings.provider?.issuer ? identity.subject : null;
  }
}
