/**
 * Counts connections to other domains' MX hosts for TLS reports (RFC 8460 §4.2, §4.3). Hosts from the mailer table are
 * excluded.
 */

import { isAllowedMx } from '#node/mail/smtp-client/tls/sts-policy.ts';
import { NO_STARTTLS, NOT_IN_POLICY, TLSA_UNUSABLE } from '#node/mail/smtp-client/tls/tls-failure.ts';
import type { TlsRequirement } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import type { TlsStatistics } from '../tls/tls-statistics.ts';
import { type Connection, ConnectionError } from './connection.ts';
import type { RecordTlsSession } from './connector.ts';

/** Network failures are not reported (§4.3.4). */
const NETWORK_FAILURE = 'network';

export function createSessionRecorder(statistics: Pick<TlsStatistics, 'record'>): RecordTlsSession {
  return ({ target, ignoresTlsPolicy }, { requirement, hostname, address, sourceAddress = '' }, outcome) => {
    if (target.kind !== 'mx' || ignoresTlsPolicy) return;
    const failureCode =
      outcome instanceof ConnectionError
        ? errorFailureCode(outcome)
        : connectionFailureCode(outcome, requirement, hostname);
    const host = hostname.toLowerCase();
    if (failureCode !== NETWORK_FAILURE)
      statistics.record({
        domain: target.domain,
        requirement,
        host,
        address,
        from: sourceAddress,
        failureCode,
      });
  };
}

function errorFailureCode({ isTlsFailure, code }: ConnectionError): string {
  if (code === NO_STARTTLS) return code;
  return isTlsFailure ? code || 'HANDSHAKE_FAILED' : NETWORK_FAILURE;
}

/** Returns null if the connection meets the domain's policy. In testing mode, the message is delivered despite a failure. */
function connectionFailureCode(
  { tls, certificateError }: Connection,
  requirement: TlsRequirement,
  host: string,
): string | null {
  if (tls === null) return NO_STARTTLS;
  if (requirement.kind === 'dane' && requirement.usable.length === 0) return TLSA_UNUSABLE;
  if (requirement.kind !== 'mta-sts' || requirement.policy.mode !== 'testing') return null;
  return isAllowedMx(requirement.policy, host) ? certificateError : NOT_IN_POLICY;
}
