/** What a server that cannot be used means for a message, given what its sender, its rule and the domain require of TLS. */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { type DeliveryResult, localResult } from '#node/mail/smtp-client/delivery-result.ts';
import { DialError, type DialedConnection, formatServer } from '#node/mail/smtp-client/dial-host.ts';
import { isAllowedMx } from '#node/mail/smtp-client/tls/sts-policy.ts';
import { NO_STARTTLS } from '#node/mail/smtp-client/tls/tls-failure.ts';
import {
  getPeerAuthentication,
  meetsLevel,
  type TlsLevel,
  type TlsRequirement,
} from '#node/mail/smtp-client/tls/tls-requirement.ts';
import type { ConnectionError } from './connection.ts';

const REQUIRED_BY = {
  'mta-sts': "the domain's MTA-STS policy requires TLS with a valid certificate",
  dane: 'the domain requires TLS by DANE',
};

export interface FailedServer {
  readonly server: string;
  readonly error: DialError;
  /** Its handshake failed, and nothing requires TLS. */
  readonly mayFallBack: boolean;
}

/** Returns an error if the message demands an authenticated server, and TLS would not authenticate this one. */
export function checkServerAuthentication(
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
export function asUnverifiedIfBound({ requiredTlsLevel }: DestinationSpec, error: unknown): unknown {
  return requiredTlsLevel && error instanceof DialError && error.result.status === '4.7.5'
    ? unverifiedError(error.result)
    : error;
}

export function toFailedServer(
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

/** Prefers a failed handshake, because the next attempt must know of it, and then any temporary failure. */
export const chooseReportedFailure = (failed: readonly FailedServer[]): FailedServer =>
  failed.find(({ mayFallBack }) => mayFallBack) ??
  failed.findLast(({ error }) => error.result.outcome === 'deferred' && !error.result.isUnverified) ??
  (failed.at(-1) as FailedServer);

const isTlsRelatedError = ({ isTlsFailure, code }: ConnectionError): boolean =>
  isTlsFailure || code === NO_STARTTLS;

export const unverifiedError = ({ text, nextHop }: Pick<DeliveryResult, 'text' | 'nextHop'>): DialError =>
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
