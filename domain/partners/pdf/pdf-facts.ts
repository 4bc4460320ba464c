/**
 * Determines, for the rules, whether a message to one recipient can be protected as a PDF.
 *
 * No existing password is required: one is generated for the first PDF, or the message waits until the recipient has chosen
 * one.
 */

import type { Zone } from '#domain/formats/smtp/envelope.ts';
import type { Instant } from '#domain/kernel/decider.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';
import type { PdfInvitation } from './pdf-invitation.ts';
import { currentPassword, type PdfPair } from './pdf-pair.ts';

export interface PdfFacts {
  /** This sender and recipient (the `pair`) share a current password. */
  readonly hasPassword: boolean;
  /** Why a PDF cannot be created; empty if it can. */
  readonly unavailableReason: Reason;
}

export interface PdfFactsInput {
  readonly sender: string | null;
  readonly isSenderInternal: boolean;
  readonly zone: Zone;
  readonly pair: PdfPair;
  readonly invitation: PdfInvitation;
  readonly receivedAt: Instant;
  readonly at: Instant;
}

export function computePdfFacts(input: PdfFactsInput): PdfFacts {
  const hasPassword = currentPassword(input.pair, input.at) !== null;
  return { hasPassword, unavailableReason: findUnavailableReason(input, hasPassword) };
}

function findUnavailableReason(input: PdfFactsInput, hasPassword: boolean): Reason {
  const { sender, isSenderInternal, zone, invitation, receivedAt } = input;
  if (sender === null) return reason('cause.noSenderForPassword');
  // The connection proves that the sender is internal; passwords are disclosed only to internal users.
  if (zone !== 'inside' || !isSenderInternal) return reason('cause.senderNotInternal');
  const expiredAt = invitation.status === 'expired' ? (invitation.endedAt ?? 0) : 0;
  if (!hasPassword && receivedAt <= expiredAt) return reason('cause.notRegistered');
  return '';
}
