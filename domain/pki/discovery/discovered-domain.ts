/**
 * The keys that another domain has published, and its signing key. The first statement pins its signing key.
 * A later one must be newer, and either be signed by that key or be approved by an operator.
 *
 * Stream `discovered-domain/<domain>`. The keys are kept here and not among the certificates and keys of external
 * users, so nothing that verifies a signature can find them.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const DISCOVERED_DOMAIN = 'discovered-domain';
export const discoveredDomainStream = (domain: string): string => `${DISCOVERED_DOMAIN}/${domain}`;

export interface DomainKey {
  readonly technology: 'smime' | 'openpgp';
  /** The certificate's SHA-256 digest, or the OpenPGP fingerprint. */
  readonly fingerprint: string;
  /** The certificate (DER), or the binary OpenPGP public key. */
  readonly bytes: Base64Url;
  /** Null if it never expires. */
  readonly expiresAt: Instant | null;
}

/** A statement whose signatures and keys have been verified. */
export interface VerifiedStatement {
  readonly issued: number;
  /** The domain's current signing key, in hex. */
  readonly signer: string;
  /** The earlier signing keys that have also signed it. */
  readonly endorsers: readonly string[];
  readonly via: 'https' | 'dnssec';
  /** Empty in a withdrawal. */
  readonly keys: readonly DomainKey[];
}

export type DiscoveredDomain = {
  readonly accepted: VerifiedStatement;
  readonly since: Instant;
  /** Signed by an unknown key, and waiting for an operator. */
  readonly pending: VerifiedStatement | null;
  readonly rejectedSigners: readonly string[];
} | null;

type Command = Timed<
  | { type: 'ObserveStatement'; statement: VerifiedStatement }
  | { type: 'ApproveSigner' | 'RejectSigner'; signer: string }
  | { type: 'ForgetDomain' }
>;

export type DiscoveredDomainEvent = Timed<
  | {
      type: 'DomainKeyDiscovered' | 'DomainKeyUpdated' | 'DomainKeyWithdrawn' | 'DomainKeyChangePending';
      statement: VerifiedStatement;
    }
  | { type: 'DomainKeyChangeApproved' | 'DomainKeyChangeRejected'; signer: string }
  | { type: 'DomainKeyForgotten' }
>;

type Refusal = 'unknown' | 'no-pending-change';

export const discoveredDomainDecider: Decider<Command, DiscoveredDomainEvent, DiscoveredDomain, Refusal> = {
  initialState: null,
  schemas: {
    DomainKeyDiscovered: 1,
    DomainKeyUpdated: 1,
    DomainKeyWithdrawn: 1,
    DomainKeyChangePending: 1,
    DomainKeyChangeApproved: 1,
    DomainKeyChangeRejected: 1,
    DomainKeyForgotten: 1,
  },

  decide(command, current) {
    const { at } = command;
    if (command.type === 'ObserveStatement') {
      const type = statementEventType(command.statement, current);
      return type ? accept({ type, statement: command.statement, at }) : accept();
    }
    if (!current) return refuse('unknown');
    if (command.type === 'ForgetDomain') return accept({ type: 'DomainKeyForgotten', at });
    const { signer } = command;
    if (current.pending?.signer !== signer) return refuse('no-pending-change');
    const type = command.type === 'ApproveSigner' ? 'DomainKeyChangeApproved' : 'DomainKeyChangeRejected';
    return accept({ type, signer, at });
  },

  evolve(current, event) {
    switch (event.type) {
      case 'DomainKeyForgotten':
        return null;
      case 'DomainKeyChangePending':
        return current && { ...current, pending: event.statement };
      case 'DomainKeyChangeApproved':
        return current?.pending
          ? { ...current, accepted: current.pending, since: event.at, pending: null }
          : current;
      case 'DomainKeyChangeRejected':
        return (
          current && {
            ...current,
            pending: null,
            rejectedSigners: [...current.rejectedSigners, event.signer],
          }
        );
      default: {
        const { pending = null, rejectedSigners = [] } = current ?? {};
        const newer = pending && pending.issued > event.statement.issued ? pending : null;
        return { accepted: event.statement, since: event.at, pending: newer, rejectedSigners };
      }
    }
  },
};

/** The event that a statement causes, or null if it changes nothing. */
export function statementEventType(
  { issued, signer, endorsers, keys }: VerifiedStatement,
  current: DiscoveredDomain,
): Extract<DiscoveredDomainEvent, { statement: unknown }>['type'] | null {
  if (current && issued <= current.accepted.issued) return null;
  if (!current || [signer, ...endorsers].includes(current.accepted.signer)) {
    if (keys.length === 0) return 'DomainKeyWithdrawn';
    return current ? 'DomainKeyUpdated' : 'DomainKeyDiscovered';
  }
  const isNew = !current.rejectedSigners.includes(signer) && issued > (current.pending?.issued ?? 0);
  return isNew ? 'DomainKeyChangePending' : null;
}
