/** Stream `domain-publication/<domain>`: the statement that one of our mail domains publishes, and its signing keys. */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { DomainKey } from './discovered-domain.ts';

export const DOMAIN_PUBLICATION = 'domain-publication';
export const domainPublicationStream = (domain: string): string => `${DOMAIN_PUBLICATION}/${domain}`;

export interface StatementSigner {
  readonly keyId: string;
  /** The raw Ed25519 public key, in hex. */
  readonly publicKey: string;
}

export interface DomainPublication {
  /** The signed statement. */
  readonly text: string;
  readonly issued: number;
  /** Empty after a withdrawal. */
  readonly keys: readonly DomainKey[];
  /** The current one first. */
  readonly signers: readonly StatementSigner[];
}

/** `expectedIssued` is the issue time of the statement that this one replaces, or 0. */
type PublicationCommand = Timed<{
  type: 'PublishStatement';
  publication: DomainPublication;
  expectedIssued: number;
}>;
type PublicationEvent = Timed<{
  type: 'DomainKeyPublished' | 'DomainKeyPublicationWithdrawn';
  publication: DomainPublication;
}>;

export const domainPublicationDecider: Decider<
  PublicationCommand,
  PublicationEvent,
  DomainPublication | null,
  'publication-changed'
> = {
  initialState: null,
  schemas: { DomainKeyPublished: 1, DomainKeyPublicationWithdrawn: 1 },
  decide({ publication, expectedIssued, at }, current) {
    // Otherwise a renewal that was already under way could undo a withdrawal.
    if (expectedIssued !== (current?.issued ?? 0)) return refuse('publication-changed');
    const type = publication.keys.length > 0 ? 'DomainKeyPublished' : 'DomainKeyPublicationWithdrawn';
    return accept({ type, publication, at });
  },
  evolve: (_, { publication }) => publication,
};
