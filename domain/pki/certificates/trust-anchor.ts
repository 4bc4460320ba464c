/**
 * The life cycle of a trust anchor: added by an operator (or when our own CA is created), removed.
 *
 * Stream `anchor/<sha256>`. Only anchors terminate a path (RFC 5280 §6.1.1 d). A received certificate never becomes one
 * automatically.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const anchorStream = (sha256: string): string => `anchor/${sha256}`;

export interface AnchorDetails {
  readonly sha256: string;
  readonly der: Base64Url;
  readonly subject: string;
  readonly notAfter: Instant;
}

export type AnchorCommand = Timed<
  ({ type: 'AddTrustAnchor'; isCa: boolean } & AnchorDetails) | { type: 'RemoveTrustAnchor' }
>;

export type AnchorEvent = Timed<
  ({ type: 'TrustAnchorAdded' } & AnchorDetails) | { type: 'TrustAnchorRemoved' }
>;

export type AnchorRefusal = 'unknown' | 'not-a-ca' | 'expired';

export type TrustAnchor =
  { readonly status: 'absent' } | { readonly status: 'trusted' | 'removed'; readonly facts: AnchorDetails };

export const trustAnchorDecider: Decider<AnchorCommand, AnchorEvent, TrustAnchor, AnchorRefusal> = {
  initialState: { status: 'absent' },
  schemas: { TrustAnchorAdded: 1, TrustAnchorRemoved: 1 },

  decide(command, anchor) {
    switch (command.type) {
      case 'AddTrustAnchor': {
        if (anchor.status === 'trusted') return accept();
        if (!command.isCa) return refuse('not-a-ca');
        if (command.at > command.notAfter) return refuse('expired');
        const { sha256, der, subject, notAfter, at } = command;
        return accept({ type: 'TrustAnchorAdded', sha256, der, subject, notAfter, at });
      }
      case 'RemoveTrustAnchor':
        if (anchor.status === 'absent') return refuse('unknown');
        if (anchor.status === 'removed') return accept();
        return accept({ type: 'TrustAnchorRemoved', at: command.at });
    }
  },

  evolve(anchor, event) {
    switch (event.type) {
      case 'TrustAnchorAdded': {
        const { sha256, der, subject, notAfter } = event;
        return { status: 'trusted', facts: { sha256, der, subject, notAfter } };
      }
      case 'TrustAnchorRemoved':
        return anchor.status === 'absent' ? anchor : { ...anchor, status: 'removed' };
    }
  },
};
