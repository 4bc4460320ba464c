/** Builds the links with which the recipient of a PDF chooses a password or replies. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { PdfInvitation } from '#domain/partners/pdf/pdf-invitation.ts';
import { OFFLINE_NUMBER_MIN } from '#domain/partners/pdf/pdf-pair.ts';
import type { PdfPasswordRequest } from '#node/mail/pipeline/contracts/passwords.ts';
import { getPortalUrl } from '#node/partners/page-kit/branding.ts';
import {
  type PdfLink,
  registrationUrl,
  replyUrl,
  sealLink,
} from '#node/partners/pdf-passwords/link-token.ts';
import type { PairId } from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { PdfPasswordPorts } from './password-ports.ts';
import { buildReplyDetails } from './reply-details.ts';

const MESSAGE_ID_CHARS_MAX = 250; // RFC 5322 sets no limit, but a longer id is useless in a reply's References.

type Link = Omit<PdfLink, 'v'>;

export function buildLink(
  models: ReadModels,
  pair: PairId,
  version: number,
  request: PdfPasswordRequest,
): Link {
  const { sender, messageId, subject, spoolId, receivedAtMs } = request;
  return {
    ...pair,
    writer: sender,
    messageId: messageId.slice(0, MESSAGE_ID_CHARS_MAX),
    subject,
    spoolId,
    sentAtMs: receivedAtMs,
    expiresAtMs: receivedAtMs + models.pdf.policy.replyExpiresAfterDays * DAY_MS,
    password: version >= OFFLINE_NUMBER_MIN ? version : undefined,
    details: buildReplyDetails(models, request, version),
  };
}

export const buildReplyLink = async (keys: PdfPasswordPorts['keys'], portalUrl: string, link: Link) => ({
  url: replyUrl(portalUrl, await sealLink(keys, 'pdf-reply', link)),
  untilMs: link.expiresAtMs,
});

export async function buildInvitationUrl(
  { models, keys }: Pick<PdfPasswordPorts, 'models' | 'keys'>,
  invitation: Exclude<PdfInvitation, { status: 'absent' }>,
): Promise<string | null> {
  const portalUrl = getPortalUrl(models, invitation.invitedBy);
  if (portalUrl === null) return null;
  const { sender, recipient, invitedBy, spoolId, since, expiresAt } = invitation;
  const token = await sealLink(keys, 'pdf-invitation', {
    sender,
    recipient,
    writer: invitedBy,
    messageId: '',
    subject: '',
    spoolId,
    sentAtMs: since,
    expiresAtMs: expiresAt,
  });
  return registrationUrl(portalUrl, token);
}
