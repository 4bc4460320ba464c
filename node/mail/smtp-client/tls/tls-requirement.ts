/**
 * What a domain itself demands of the way to its mail server, beside what our own route says, and by what a connection
 * has proven to be that way. DANE goes before MTA-STS (RFC 8461 §2).
 */

import type { StsPolicy } from './sts-policy.ts';
import type { TlsLevel } from './tls-levels.ts';
import type { Tlsa } from './tlsa.ts';

export interface DaneDemand {
  readonly kind: 'dane';
  /** What the zone publishes for this server, never empty. */
  readonly records: readonly Tlsa[];
  /** Those by which a certificate can be judged. None: any certificate will do, but nothing leaves in clear (RFC 7672 §2.2). */
  readonly usable: readonly Tlsa[];
  /** The name that they were found at, which is also the one for SNI. */
  readonly host: string;
  /** A certificate under a published authority is for one of these (RFC 7672 §3.2.2). */
  readonly names: readonly string[];
}

export type TlsDemand =
  | { readonly kind: 'none' }
  /** In the mode `testing` nothing is refused for it. */
  | { readonly kind: 'mta-sts'; readonly policy: StsPolicy }
  | DaneDemand;

export const NO_DEMAND: TlsDemand = { kind: 'none' };

/** By what the certificate of the other side is known to be the right one; the first two also prove that its name is. */
export type Proof = 'dane' | 'mta-sts' | 'certificate';

/** The level of a connection: a demand never lowers that of the route. */
export function levelFor(demand: TlsDemand, route: TlsLevel): TlsLevel {
  if (demand.kind === 'mta-sts' && demand.policy.mode === 'enforce') return 'verified';
  if (demand.kind === 'dane' && route !== 'verified') return 'mandatory';
  return route;
}

/** Of a connection that was made at this level, with everything that it demands. */
export function proofOf(demand: TlsDemand, level: TlsLevel): Proof | null {
  if (demand.kind === 'dane' && demand.usable.length > 0) return 'dane';
  if (demand.kind === 'mta-sts' && demand.policy.mode === 'enforce') return 'mta-sts';
  return level === 'verified' ? 'certificate' : null;
}
