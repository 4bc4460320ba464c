/** How a connection to the mail server of another domain is counted (RFC 8460 §4.2, §4.3). */

import { type Link, LinkError } from './link.ts';
import type { NoteSession } from './reach.ts';
import { isAllowedMx } from './tls/sts-policy.ts';
import type { TlsDemand } from './tls/tls-demand.ts';
import { NO_STARTTLS, NOT_IN_POLICY, TLSA_UNUSABLE } from './tls/tls-fault.ts';
import type { TlsTally } from './tls/tls-tally.ts';

/** What goes by the mailer table is between its operator and us. */
export function notingSessions(tally: Pick<TlsTally, 'note'>): NoteSession {
  return ({ way, ignoresDemands }, { demand, hostname, address, from = '' }, outcome) => {
    if (way.kind !== 'mx' || ignoresDemands) return;
    const fault =
      outcome instanceof LinkError ? faultOfFailure(outcome) : faultOfLink(outcome, demand, hostname);
    if (fault !== 'network')
      tally.note({ domain: way.domain, demand, host: hostname.toLowerCase(), address, from, fault });
  };
}

/** §4.3.4: a line that breaks is not reported. */
function faultOfFailure({ isTlsFailure, code }: LinkError): string {
  if (code === NO_STARTTLS) return code;
  return isTlsFailure ? code || 'HANDSHAKE_FAILED' : 'network';
}

/** Null: as the domain wants it. Where its policy is only tested, the mail has left all the same. */
function faultOfLink({ tls, certificateFault }: Link, demand: TlsDemand, host: string): string | null {
  if (tls === null) return NO_STARTTLS;
  if (demand.kind === 'dane' && demand.usable.length === 0) return TLSA_UNUSABLE;
  if (demand.kind !== 'mta-sts' || demand.policy.mode !== 'testing') return null;
  return isAllowedMx(demand.policy, host) ? certificateFault : NOT_IN_POLICY;
}
