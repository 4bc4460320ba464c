/** The state for operator sign-in: the settings, each operator's credentials and account at the identity provider, and recent sessions. */

import { type Credentials, credentialsDecider } from '#domain/admin/operators/credentials.ts';
import {
  type GrantEvent,
  grantDecider,
  type ProviderAccount,
  SESSION_GRACE_MS,
} from '#domain/admin/operators/provider-grant.ts';
import {
  isSessionActive,
  SESSION_ABSOLUTE_MS,
  type Session,
  type SessionEvent,
  sessionDecider,
} from '#domain/admin/operators/session.ts';
import {
  resolveProviderRequirements,
  SIGN_IN_STREAM,
  type SignInSettings,
  signInDecider,
} from '#domain/admin/operators/sign-in-settings.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { findLogFormat, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { evolve, StateProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

const SESSIONS_FORMAT = findLogFormat({ kind: 'OperatorSignedIn', schema: 1 }) ?? 1;
const CHECKS_FORMAT = findLogFormat({ kind: 'ProviderGrantReceived', schema: 1 }) ?? 1;

interface SignInState {
  settings: SignInSettings;
  logFormat: number;
  readonly credentials: Map<string, Credentials>;
  /** How often each operator was disabled. */
  readonly disableCounts: Map<string, number>;
  /** Break-glass sessions are kept until they are acknowledged. */
  readonly sessions: Map<string, Session>;
  readonly providerAccounts: Map<string, ProviderAccount>;
  /** When account checks were turned on, and when each operator was linked. Grace periods start no earlier. */
  checksSince: number;
  readonly linkedAt: Map<string, number>;
}

export class SignInProjection extends StateProjection<SignInState> {
  protected state: SignInState = {
    settings: signInDecider.initialState,
    logFormat: logFormatDecider.initialState,
    credentials: new Map(),
    disableCounts: new Map(),
    sessions: new Map(),
    providerAccounts: new Map(),
    checksSince: 0,
    linkedAt: new Map(),
  };

  apply(event: RecordedEvent): void {
    const { state } = this;
    if (event.stream === SIGN_IN_STREAM) {
      if (!state.settings.provider?.checkAccounts) state.checksSince = event.atMs;
      state.settings = evolve(signInDecider, state.settings, event);
    } else if (event.stream === LOG_FORMAT_STREAM) {
      state.logFormat = evolve(logFormatDecider, state.logFormat, event);
    }
    const disabledOperator = event.kind === 'OperatorDisabled' ? streamId(event, 'operator') : null;
    if (disabledOperator !== null)
      state.disableCounts.set(disabledOperator, this.timesDisabled(disabledOperator) + 1);
    const operator = streamId(event, 'operator-credentials');
    if (operator !== null) {
      state.credentials.set(operator, evolve(credentialsDecider, this.getCredentials(operator), event));
      if (event.kind === 'OperatorBound') state.linkedAt.set(operator, event.atMs);
    }
    if (streamId(event, 'provider-grant') !== null) {
      const change = decodeEvent<GrantEvent>(grantDecider, event);
      const account = grantDecider.evolve(this.getProviderAccount(change.operator), change);
      state.providerAccounts.set(change.operator, account);
    }
    const id = streamId(event, 'operator-session');
    if (id !== null) this.#applyToSession(id, decodeEvent<SessionEvent>(sessionDecider, event));
  }

  #applyToSession(id: string, event: SessionEvent): void {
    const { sessions, settings } = this.state;
    const session = sessionDecider.evolve(sessions.get(id) ?? null, event);
    if (session !== null) sessions.set(id, session);
    if (event.type !== 'OperatorSignedIn') return;
    for (const [sessionId, { openedAt, method }] of sessions) {
      const isUnacknowledged = method === 'break-glass' && !settings.acknowledged.includes(sessionId);
      if (event.at - openedAt > SESSION_ABSOLUTE_MS && !isUnacknowledged) sessions.delete(sessionId);
    }
  }

  get settings(): SignInSettings {
    return this.state.settings;
  }

  /** False while an older version can still open the log, since a mere sign-in must not prevent a downgrade. */
  get canRecordSessions(): boolean {
    return this.state.logFormat >= SESSIONS_FORMAT;
  }

  /** False while recording an account check would prevent a downgrade. */
  get canRecordChecks(): boolean {
    return this.state.logFormat >= CHECKS_FORMAT;
  }

  get logFormat(): number {
    return this.state.logFormat;
  }

  get sessions(): ReadonlyMap<string, Session> {
    return this.state.sessions;
  }

  getCredentials(operator: string): Credentials {
    return this.state.credentials.get(operator) ?? credentialsDecider.initialState;
  }

  timesDisabled(operator: string): number {
    return this.state.disableCounts.get(operator) ?? 0;
  }

  /** The operator whose credentials match, or null. */
  findOperator(matches: (credentials: Credentials) => boolean): string | null {
    return [...this.state.credentials].find(([, credentials]) => matches(credentials))?.[0] ?? null;
  }

  /** The operator's subject at the current identity provider, or null if they sign in locally. */
  getSubject(operator: string): string | null {
    const { identity } = this.getCredentials(operator);
    return identity !== null && identity.issuer === this.settings.provider?.issuer ? identity.subject : null;
  }

  getProviderAccount(operator: string): ProviderAccount {
    return this.state.providerAccounts.get(operator) ?? grantDecider.initialState;
  }

  operatorsWithGrants(): string[] {
    return [...this.state.providerAccounts.keys()].filter((operator) => this.getGrant(operator) !== null);
  }

  /** Null unless checks are on and the grant is from the current provider, client and link. */
  getGrant(operator: string): ProviderAccount['grant'] {
    const { grant } = this.getProviderAccount(operator);
    const { provider } = this.settings;
    if (!grant || !provider?.checkAccounts) return null;
    const isForProvider = grant.issuer === provider.issuer && grant.clientId === provider.clientId;
    return isForProvider && grant.subject === this.getSubject(operator) ? grant : null;
  }

  /** Null if the operator is not checked. */
  #getGraceStart(operator: string): number | null {
    if (!this.settings.provider?.checkAccounts || this.getSubject(operator) === null) return null;
    const { checksSince, linkedAt } = this.state;
    return Math.max(this.getProviderAccount(operator).confirmedAt, checksSince, linkedAt.get(operator) ?? 0);
  }

  /** When the operator's API tokens stop working, unless the provider confirms the account. Null if it is not checked. */
  getTokenDeadline(operator: string): number | null {
    const start = this.#getGraceStart(operator);
    return start === null
      ? null
      : start + resolveProviderRequirements(this.settings.provider ?? {}).graceHours * HOUR_MS;
  }

  /** A refusal still applies after the checks are turned off, or the operator is unlinked. */
  isTokenSuspended(operator: string, createdAt: number, now: number): boolean {
    const { refusal, refusedAt } = this.getProviderAccount(operator);
    return (
      (refusal !== null && createdAt <= refusedAt) || now > (this.getTokenDeadline(operator) ?? Infinity)
    );
  }

  /** Whether the provider has refused the session's operator, or has not confirmed them for too long. */
  lacksConfirmation({ operator, openedAt }: Session, now: number): boolean {
    if (openedAt < this.getProviderAccount(operator).refusedAt) return true;
    const start = this.#getGraceStart(operator);
    return start !== null && now > Math.max(start, openedAt) + SESSION_GRACE_MS;
  }

  hasActiveSession(operator: string, now: number): boolean {
    return [...this.sessions.values()].some(
      (session) => session.operator === operator && isSessionActive(session, now),
    );
  }
}
