/**
 * Self-registration of an external recipient for PDF mail: invited because a message is waiting, reminded, then
 * registered or expired.
 *
 * Stream `pdf-invitation/<sender>/<recipient>`. Waiting messages are delivered once the recipient has chosen a password.
 * If the invitation expires they bounce, and a later message starts a new invitation.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const pdfInvitationStream = (sender: string, recipient: string): string =>
  `pdf-invitation/${addressKey(sender)}/${addressKey(recipient)}`;

interface InvitationDetails {
  readonly sender: string;
  readonly recipient: string;
  /** The waiting message and its sender. */
  readonly spoolId: string;
  readonly invitedBy: string;
  readonly expiresAt: Instant;
}

export type PdfInvitationCommand = Timed<
  | ({ type: 'InvitePdfPartner' } & InvitationDetails)
  | { type: 'RemindPdfPartner'; number: number }
  | { type: 'AcceptPdfInvitation' }
  | { type: 'ExpirePdfInvitation' }
>;

export type PdfInvitationEvent = Timed<
  | ({ type: 'PdfPartnerInvited' } & InvitationDetails)
  | { type: 'PdfPartnerReminded'; number: number }
  | { type: 'PdfInvitationAccepted' }
  | { type: 'PdfInvitationExpired' }
>;

export type PdfInvitation =
  | { readonly status: 'absent' }
  | ({
      readonly status: 'open' | 'accepted' | 'expired';
      readonly since: Instant;
      readonly reminders: number;
      /** When it was accepted or expired. */
      readonly endedAt: Instant | null;
    } & InvitationDetails);

export const pdfInvitationDecider: Decider<
  PdfInvitationCommand,
  PdfInvitationEvent,
  PdfInvitation,
  'unknown' | 'expired' | 'not-yet'
> = {
  initialState: { status: 'absent' },
  schemas: {
    PdfPartnerInvited: 1,
    PdfPartnerReminded: 1,
    PdfInvitationAccepted: 1,
    PdfInvitationExpired: 1,
  },

  decide(command, invitation) {
    const { at } = command;
    if (command.type === 'InvitePdfPartner') {
      if (invitation.status === 'open') return accept();
      const { sender, recipient, spoolId, invitedBy, expiresAt } = command;
      return accept({ type: 'PdfPartnerInvited', sender, recipient, spoolId, invitedBy, expiresAt, at });
    }
    if (invitation.status === 'absent') return refuse('unknown');
    switch (command.type) {
      case 'RemindPdfPartner':
        // The number deduplicates concurrent reminders from two gateways.
        if (invitation.status !== 'open' || command.number !== invitation.reminders + 1) return accept();
        return accept({ type: 'PdfPartnerReminded', number: command.number, at });
      case 'AcceptPdfInvitation':
        if (invitation.status === 'expired') return refuse('expired');
        return invitation.status === 'accepted' ? accept() : accept({ type: 'PdfInvitationAccepted', at });
      case 'ExpirePdfInvitation':
        if (invitation.status !== 'open') return accept();
        return at < invitation.expiresAt ? refuse('not-yet') : accept({ type: 'PdfInvitationExpired', at });
    }
  },

  evolve(invitation, event) {
    if (event.type === 'PdfPartnerInvited') {
      const { sender, recipient, spoolId, invitedBy, expiresAt, at } = event;
      const initial = { status: 'open', reminders: 0, endedAt: null } as const;
      return { ...initial, sender, recipient, spoolId, invitedBy, since: at, expiresAt };
    }
    if (invitation.status === 'absent') return invitation;
    switch (event.type) {
      case 'PdfPartnerReminded':
        return { ...invitation, reminders: event.number };
      case 'PdfInvitationAccepted':
        return { ...invitation, status: 'accepted', endedAt: event.at };
      case 'PdfInvitationExpired':
        return { ...invitation, status: 'expired', endedAt: event.at };
    }
  },
};
