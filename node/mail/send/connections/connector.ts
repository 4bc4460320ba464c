/**
 * Finds a server of one destination that gets as far as MAIL, and decides when opportunistic TLS falls back to plain text.
 *
 * As in Postfix, a failed handshake defers the message: the server may only be restarting. Plain text is used when the
 * handshake fails again at a later attempt and no other server of the destination is available. A handshake that breaks off
 * after the post-quantum key share is first repeated without it.
 */

import type { SecureContext } from 'node:tls';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { type DeliveryResult, localResult } from '#node/mail/smtp-client/delivery-result.ts';
import { DialError, type DialedConnection, formatServer } from '#node/mail/smtp-client/dial-host.ts';
import { ANCHOR_LEARNED, LARGE_HELLO_FAILED, LOOPS_BACK } from '#node/mail/smtp-client/session-error.ts';
import { isAllowedMx } from '#node/mail/smtp-client/tls/sts-policy.ts';
import { NO_STARTTLS } from '#node/mail/smtp-client/tls/tls-failure.ts';
import {
  effectiveTlsLevel,
  getPeerAuthentication,
  type KeyExchange,
  meetsLevel,
  type TlsLevel,
  type TlsRequirement,
} from '#node/mail/smtp-client/tls/tls-requirement.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type Connection, ConnectionError, type ConnectionSettings, openConnection } from './connection.ts';
import type { Dial } from './dial.ts';
import { openWebmailConnection } from './webmail-connection.ts';

const REQUIRED_BY = {
  'mta-sts': "the domain's MTA-STS policy requires TLS with a valid certificate",
  dane: 'the domain requires TLS by DANE',
};

const FAILED_SERVERS_MAX = 10; // Per search: servers that accept TCP but fail at SMTP.
const HANDSHAKE_TTL_MS = 600_000;
const CLASSIC_TTL_MS = DAY_MS; // Retrying the hybrid key exchange can cost a whole timeout.

export type RecordTlsSession = (
  spec: DestinationSpec,
  dialled: DialedConnection,
  outcome: Connection | ConnectionError,
) => void;

export interface ConnectorPorts {
  readonly dial: Dial;
  readonly connectionSettings: ConnectionSettings;
  /** How long to suspend a destination after `failures` consecutive failures. */
  readonly retryDelayMs: (failures: number) => number;
  /** Records the result of a connection that was to use TLS. */
  readonly recordSession?: RecordTlsSession | undefined;
  readonly now: () => number;
  readonly log: Log;
}

export interface ConnectedServer {
  readonly connection: Connection;
  /** In the format of `formatServer`. */
  readonly server: string;
  /** The destination has more than one server. */
  readonly hasOtherServers: boolean;
  /** The fallback host of the route that this is, as `hopKey` formats it. */
  readonly fallbackHop?: string | undefined;
  /** Whether a new connection would be subject to the same DANE records, MTA-STS policy and trusted CAs. Never rejects. */
  meetsPolicy(): Promise<boolean>;
}

export interface Connector {
  /** `failedBefore`: a waiting message was deferred by a failed handshake. Rejects with `DialError`. */
  connect(excludedServers: readonly string[], failedBefore: () => boolean): Promise<ConnectedServer>;
  /** There is no failed handshake to remember. */
  readonly isIdle: boolean;
}

/** What recent TLS handshakes have shown about the servers of one destination. */
class HandshakeHistory {
  readonly #now: () => number;
  /** Consecutive failed handshakes, by server. */
  readonly #failures = new Map<string, { firstMs: number; lastMs: number }>();
  /** The servers that could be reached only with a classic key exchange, and since when. */
  readonly #classicServers = new Map<string, number>();

  constructor(now: () => number) {
    this.#now = now;
  }

  get isEmpty(): boolean {
    return this.#failures.size === 0 && this.#classicServers.size === 0;
  }

  pruneExpired(): void {
    for (const [server, sinceMs] of this.#classicServers)
      if (this.#now() - sinceMs > CLASSIC_TTL_MS) this.#classicServers.delete(server);
    for (const [server, { lastMs }] of this.#failures)
      if (this.#now() - lastMs > HANDSHAKE_TTL_MS) this.#failures.delete(server);
  }

  /** Returns for how many milliseconds the server's handshakes have been failing. */
  recordFailure(server: string): number {
    this.pruneExpired();
    const { firstMs = this.#now() } = this.#failures.get(server) ?? {};
    this.#failures.set(server, { firstMs, lastMs: this.#now() });
    return this.#now() - firstMs;
  }

  recordSuccess(server: string, keyExchange: KeyExchange): void {
    this.#failures.delete(server);
    if (keyExchange === 'classic' && !this.#classicServers.has(server))
      this.#classicServers.set(server, this.#now());
  }

  needsClassic(server: string): boolean {
    return this.#classicServers.has(server);
  }

  forgetClassic(server: string): void {
    this.#classicServers.delete(server);
  }
}

export function createConnector(spec: DestinationSpec, ports: ConnectorPorts): Connector {
  const { connectionSettings } = ports;
  const history = new HandshakeHistory(ports.now);

  async function open(
    dialled: DialedConnection,
    level: TlsLevel,
    keyExchange: KeyExchange,
  ): Promise<Connection | ConnectionError> {
    const outcome = await tryOpen(spec, connectionSettings, { dialled, level, keyExchange });
    const code = outcome instanceof ConnectionError ? outcome.code : '';
    if (code === LOOPS_BACK) throw outcome; // The other servers would only send the message back here.
    if (code === ANCHOR_LEARNED || level === 'none' || needsClassicRetry(code, keyExchange)) return outcome;
    ports.recordSession?.(spec, dialled, outcome);
    const server = formatServer(dialled);
    if (outcome instanceof ConnectionError) history.forgetClassic(server);
    else history.recordSuccess(server, keyExchange);
    return outcome;
  }

  /** Resolves to null when no server is left, and rejects if there was none to begin with. */
  function dialNext(
    excludedServers: readonly string[],
    failed: readonly FailedServer[],
  ): Promise<DialedConnection | null> {
    const options = {
      connectTimeoutMs: connectionSettings.connectTimeoutMs,
      excludedServers: [...excludedServers, ...failed.map(({ server }) => server)],
    };
    return ports.dial(spec, options).catch((error: unknown) => {
      if (failed.length === 0) throw asUnverifiedIfBound(spec, error);
      return null; // An earlier server's reply is more useful than `no address is left`.
    });
  }

  /** Tries the servers in turn. Those in `plainTextServers` are tried without TLS, unless their domain requires it. */
  async function search(
    excludedServers: readonly string[],
    plainTextServers: readonly string[],
  ): Promise<ConnectedServer | { error: DialError; failed: FailedServer[] }> {
    const failed: FailedServer[] = [];
    let isClassicRetry = false;
    history.pruneExpired();
    while (failed.length < FAILED_SERVERS_MAX) {
      const dialled = await dialNext(excludedServers, failed);
      if (dialled === null) break;
      const server = formatServer(dialled);
      const level = effectiveTlsLevel(dialled.requirement, spec.tls);
      const error = checkServerAuthentication(spec, dialled, level);
      if (error) {
        dialled.socket.destroy();
        failed.push({ server, error, mayFallBack: false });
        continue;
      }
      const sessionLevel = plainTextServers.includes(server) ? withoutOptionalTls(level) : level;
      const keyExchange = isClassicRetry || history.needsClassic(server) ? 'classic' : 'hybrid';
      const meetsPolicy = createPolicyCheck(spec, connectionSettings, { dialled, level, keyExchange });
      const connection = await open(dialled, sessionLevel, keyExchange);
      if (!(connection instanceof ConnectionError))
        return {
          connection,
          server,
          hasOtherServers: dialled.hasOtherServers === true,
          fallbackHop: dialled.fallbackHop,
          meetsPolicy,
        };
      if (connection.code === ANCHOR_LEARNED) continue;
      if (needsClassicRetry(connection.code, keyExchange)) isClassicRetry = true;
      else failed.push(toFailedServer(spec, dialled, level, connection));
    }
    return { error: chooseReportedFailure(failed).error, failed };
  }

  return {
    async connect(excludedServers, failedBefore) {
      if (spec.deferralReason) throw new DialError(localResult('deferred', '4.3.5', spec.deferralReason));
      if (spec.isUnverifiable)
        throw unverifiedError({ text: 'the route has changed, and is not approved for the TLS method' });
      const first = await search(excludedServers, []);
      if ('connection' in first) return first;
      const plainTextServers = first.failed
        .filter(
          ({ server, mayFallBack }) =>
            mayFallBack && (history.recordFailure(server) >= ports.retryDelayMs(1) || failedBefore()),
        )
        .map(({ server }) => server);
      if (plainTextServers.length === 0) throw first.error;
      ports.log.warn(
        { destination: spec.key, servers: plainTextServers, error: first.error.message },
        'TLS handshake failed again, falling back to plain text',
      );
      const others = first.failed
        .map(({ server }) => server)
        .filter((server) => !plainTextServers.includes(server));
      const second = await search([...excludedServers, ...others], plainTextServers);
      if ('connection' in second) return second;
      throw second.error;
    },
    get isIdle() {
      history.pruneExpired();
      return history.isEmpty;
    },
  };
}

interface Handshake {
  readonly dialled: DialedConnection;
  readonly level: TlsLevel;
  readonly keyExchange: KeyExchange;
}

/** Opens a session. A `ConnectionError` is returned, not thrown. */
function tryOpen(
  spec: DestinationSpec,
  connectionSettings: ConnectionSettings,
  { dialled, level, keyExchange }: Handshake,
): Promise<Connection | ConnectionError> {
  const skipsLogin = spec.skipsLoginAtMx && dialled.recipientDomain !== undefined;
  const opening = spec.webmail
    ? openWebmailConnection(dialled, spec.webmail, connectionSettings)
    : openConnection(
        dialled,
        level,
        skipsLogin ? { ...spec, user: null } : spec,
        connectionSettings,
        keyExchange,
      );
  return opening.catch((error: unknown) => {
    if (error instanceof ConnectionError) return error;
    throw error;
  });
}

/** Call before the handshake, so that a change during it counts. A TLS context is replaced when its CAs change. */
function createPolicyCheck(
  spec: DestinationSpec,
  connectionSettings: ConnectionSettings,
  { dialled, level, keyExchange }: Handshake,
): ConnectedServer['meetsPolicy'] {
  const getTrustedCas = (): SecureContext | undefined => {
    if (level !== 'verified' || spec.webmail) return undefined;
    const options =
      spec.tenant?.tlsOptions(keyExchange) ?? connectionSettings.getTlsOptions(level, keyExchange);
    return options.secureContext;
  };
  const trustedCas = getTrustedCas();
  return async () => ((await dialled.isRequirementCurrent?.()) ?? true) && getTrustedCas() === trustedCas;
}

interface FailedServer {
  readonly server: string;
  readonly error: DialError;
  /** Its handshake failed, and nothing requires TLS. */
  readonly mayFallBack: boolean;
}

/** Returns an error if the message demands an authenticated server, and TLS would not authenticate this one. */
function checkServerAuthentication(
  { requiredTlsLevel, requiresTls }: DestinationSpec,
  dialled: DialedConnection,
  level: TlsLevel,
): DialError | null {
  if (requiredTlsLevel && !meetsLevel(getPeerAuthentication(dialled.requirement, level), requiredTlsLevel)) {
    const text = `${dialled.hostname} is not covered by ${requiredTlsLevel === 'dane' ? 'DANE' : 'DANE or MTA-STS'}`;
    return unverifiedError({ text });
  }
  if (requiresTls && !hasAuthenticName(dialled))
    return requireTlsError(`${dialled.hostname} is not covered by DANE or MTA-STS`);
  return null;
}

/** A message that is bound to TLS takes another method if the domain's policy allows none of its servers (4.7.5). */
function asUnverifiedIfBound({ requiredTlsLevel }: DestinationSpec, error: unknown): unknown {
  return requiredTlsLevel && error instanceof DialError && error.result.status === '4.7.5'
    ? unverifiedError(error.result)
    : error;
}

/** What a failed session means for the message, given what its sender, its rule and the domain require of TLS. */
function toFailedServer(
  { requiredTlsLevel, requiresTls, user }: DestinationSpec,
  dialled: DialedConnection,
  level: TlsLevel,
  failure: ConnectionError,
): FailedServer {
  const error = requiresTls ? requireTlsFailure(failure) : withPolicyHint(failure, dialled.requirement);
  const isUnverified = requiredTlsLevel && error.result.outcome === 'deferred' && isTlsRelatedError(failure);
  return {
    server: formatServer(dialled),
    error: isUnverified ? unverifiedError(error.result) : error,
    // A password is never sent in plain text.
    mayFallBack: level === 'opportunistic' && failure.isTlsFailure && user === null,
  };
}

const withoutOptionalTls = (level: TlsLevel): TlsLevel => (level === 'opportunistic' ? 'none' : level);

/** Prefers a failed handshake, because the next attempt must know of it, and then any temporary failure. */
const chooseReportedFailure = (failed: readonly FailedServer[]): FailedServer =>
  failed.find(({ mayFallBack }) => mayFallBack) ??
  failed.findLast(({ error }) => error.result.outcome === 'deferred' && !error.result.isUnverified) ??
  (failed.at(-1) as FailedServer);

const needsClassicRetry = (code: string, keyExchange: KeyExchange): boolean =>
  code === LARGE_HELLO_FAILED && keyExchange === 'hybrid';

const isTlsRelatedError = ({ isTlsFailure, code }: ConnectionError): boolean =>
  isTlsFailure || code === NO_STARTTLS;

const unverifiedError = ({ text, nextHop }: Pick<DeliveryResult, 'text' | 'nextHop'>): DialError =>
  new DialError({
    ...localResult('deferred', '4.7.5', text),
    ...(nextHop && { nextHop }),
    isUnverified: true,
  });

/** Adds the domain's policy to the text of a TLS failure that it caused. */
function withPolicyHint(error: ConnectionError, { kind }: TlsRequirement): DialError {
  if (kind === 'none' || !isTlsRelatedError(error)) return error;
  return new DialError({ ...error.result, text: `${error.result.text} (${REQUIRED_BY[kind]})` });
}

/** Once all servers have failed, the message bounces, because REQUIRETLS would apply to later attempts too. */
function requireTlsFailure(error: ConnectionError): DialError {
  return isTlsRelatedError(error) ? requireTlsError(error.result.text) : error;
}

function requireTlsError(cause: string): DialError {
  const text = `the sender requested REQUIRETLS, which the next hop cannot provide: ${cause}`;
  return new DialError(localResult('refused', '5.7.30', text));
}

/**
 * A valid certificate proves nothing if a forged MX record chose the name (RFC 8689 §4.2.1). A name in the recipient's
 * domain needs no confirmation, as with Postfix's `secure` level.
 */
function hasAuthenticName({ hostname, recipientDomain, requirement }: DialedConnection): boolean {
  if (recipientDomain === undefined || requirement.kind === 'dane') return true;
  const host = hostname.toLowerCase();
  if (`.${host}`.endsWith(`.${recipientDomain}`)) return true;
  return requirement.kind === 'mta-sts' && isAllowedMx(requirement.policy, host);
}
