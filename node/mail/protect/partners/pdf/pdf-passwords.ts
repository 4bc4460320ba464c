/**
 * Resolves the password for a PDF on the main thread: the current one, a new one, or the reason to wait.
 *
 * Known pairs are served from the read models, so they work while the event log is not writable. Request ids derive
 * from the spool id, which makes reprocessing idempotent.
 * A pair is one sender and one recipient, who share a PDF password.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { pdfInvitationDecider, pdfInvitationStream } from '#domain/partners/pdf/pdf-invitation.ts';
import {
  currentPassword,
  hasPasswordConflict,
  isAnySender,
  isRenewal,
  type PdfPassword,
  pdfPairStream,
  wildcardSender,
} from '#domain/partners/pdf/pdf-pair.ts';
import { allowsPdfRegistration } from '#domain/partners/pdf/pdf-policy.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { PdfPasswordRequest, PdfPasswordResponse } from '#node/mail/pipeline/contracts/passwords.ts';
import { getDomainTemplate, getPortalUrl } from '#node/partners/page-kit/branding.ts';
import { ensurePassword, type PairId } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { execute, isLogReadOnly } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';
import { resolveDelivery, sendToMessenger } from './hand-over-password.ts';
import { planOnlineCopy } from './online-copy.ts';
import { applyCommands } from './password-commands.ts';
import { createPairMeta, type PdfPasswordPorts } from './password-ports.ts';
import { resolvePdfLanguages } from './pdf-languages.ts';
import { buildInvitationUrl, buildLink, buildReplyLink } from './pdf-links.ts';

export type PdfPasswordHandler = (request: PdfPasswordRequest) => Promise<PdfPasswordResponse>;

export function createPdfPasswordHandler(ports: PdfPasswordPorts): PdfPasswordHandler {
  return async (request): Promise<PdfPasswordResponse> => {
    const pair = resolvePair(ports, request);
    const languages = resolvePdfLanguages(ports.models, request.sender, pair, request.language);
    try {
      const subjectPasswordProblem = await applyCommands(ports, pair, request);
      const lookup = await findPassword(ports, pair, request);
      if ('deferred' in lookup) return { ...languages, subjectPasswordProblem, ...lookup.deferred };
      return await buildReadyResponse(ports, pair, lookup.password, request, {
        ...languages,
        subjectPasswordProblem,
      });
    } catch (error) {
      if (!isLogReadOnly(error)) throw error;
      return {
        kind: 'deferred',
        ...languages,
        subjectPasswordProblem: null,
        reason: 'quorum',
        untilMs: 0,
        invitationLink: null,
      };
    }
  };
}

async function buildReadyResponse(
  ports: PdfPasswordPorts,
  pair: PairId,
  password: PdfPassword,
  request: PdfPasswordRequest,
  commonFields: Pick<PdfPasswordResponse, 'senderLanguage' | 'partnerLanguage' | 'subjectPasswordProblem'>,
): Promise<PdfPasswordResponse> {
  const { models, keys } = ports;
  const template = getDomainTemplate(models, request.sender);
  const portalUrl = getPortalUrl(models, request.sender);
  const { version, origin, spoolId, since, handedOver } = password;
  const link = buildLink(models, pair, version, request);
  const reply = portalUrl === null ? null : await buildReplyLink(keys, portalUrl, link);
  const stream = pdfPairStream(pair.sender, pair.recipient);
  // The sender has not received a password whose first message is still deferred.
  const isUndisclosed = origin === 'made' && ports.state?.reasons.has(spoolId) === true;
  // A shared password goes only to its first sender, and one that went by SMS or messenger goes to no sender.
  const isForSender = !isAnySender(pair.sender) && !handedOver;
  const isNew = spoolId === request.spoolId || (isUndisclosed && isForSender);
  const isInDoubt = !isNew && (isUndisclosed || (await mayHaveNewerPassword(ports, pair, since, request)));
  const delivery = await resolveDelivery(ports, pair, password, request);
  return {
    kind: 'ready',
    ...commonFields,
    stream,
    version,
    origin,
    isNew,
    earlierNotices: !isNew && isSpoolId(spoolId) ? [{ purpose: 'password', message: spoolId }] : [],
    isRenewed: isRenewal(models.pdf.getPair(pair.sender, pair.recipient), password),
    issuedAtMs: isInDoubt ? since : undefined,
    delivery,
    template,
    reply,
    online: await planOnlineCopy(ports, request, link, version),
  };
}

const resolvePair = ({ models }: PdfPasswordPorts, request: PdfPasswordRequest): PairId => ({
  sender:
    request.pairSender ??
    models.pdf.resolvePairSender(
      request.sender,
      request.recipient,
      models.users.findOrganisation(request.sender),
    ),
  recipient: request.recipient,
});

/** Whether the sender or the recipient may have got another password after the one that was issued at `since`. */
async function mayHaveNewerPassword(
  { models: { pdf, users }, gateways }: PdfPasswordPorts,
  pair: PairId,
  since: number,
  { sender, recipient }: PdfPasswordRequest,
): Promise<boolean> {
  if (hasPasswordConflict(pdf.getPair(pair.sender, recipient))) return true;
  // The policy may have changed between a password for each sender and one for all.
  const senders = [sender, wildcardSender(users.findOrganisation(sender) ?? FIRST_ORGANISATION)];
  const passwords = senders.flatMap((pairSender) => pdf.getPair(pairSender, recipient).passwords);
  if (passwords.some((password) => password.since > since)) return true;
  return (await gateways?.mayHaveUnmergedChanges()) ?? false;
}

interface PasswordDeferral {
  readonly kind: 'deferred';
  /** The reason for the wait. */
  readonly reason: 'registration' | 'messenger';
  readonly untilMs: number;
  readonly invitationLink: string | null;
}

type PasswordLookup = { readonly password: PdfPassword } | { readonly deferred: PasswordDeferral };

async function findPassword(
  ports: PdfPasswordPorts,
  pair: PairId,
  request: PdfPasswordRequest,
): Promise<PasswordLookup> {
  const { models } = ports;
  const state = models.pdf.getPair(pair.sender, pair.recipient);
  const requested = state.passwords.find(({ version }) => version === request.version);
  if (requested) return { password: requested };
  // The first gateway's password is unknown or erased. Only a new decision may replace it, because that notifies the sender.
  if (request.version !== undefined)
    return { deferred: { kind: 'deferred', reason: 'registration', untilMs: 0, invitationLink: null } };
  const current = currentPassword(state, ports.nowMs());
  if (!current && allowsPdfRegistration(models.pdf.policy)) return inviteAndDefer(ports, pair, request);
  const password = current ?? (await generatePassword(ports, pair, request));
  if (models.pdf.policy.delivery !== 'messenger' || password.origin !== 'made' || password.handedOver) {
    return { password };
  }
  if (await sendToMessenger(ports, pair, password, request.sender)) return { password };
  return { deferred: { kind: 'deferred', reason: 'messenger', untilMs: 0, invitationLink: null } };
}

async function generatePassword(
  ports: PdfPasswordPorts,
  pair: PairId,
  { spoolId }: PdfPasswordRequest,
): Promise<PdfPassword> {
  const meta = createPairMeta(ports, 'first PDF', pair, spoolId);
  const result = await ensurePassword(ports, ports.models.pdf.policy, pair, spoolId, meta);
  if (result.kind === 'refused') throw new Error(`cannot generate a password: ${result.refusal}`);
  await catchUp(ports);
  return result.password;
}

async function inviteAndDefer(
  ports: PdfPasswordPorts,
  pair: PairId,
  { spoolId, sender, messageId }: PdfPasswordRequest,
): Promise<PasswordLookup> {
  const { policy } = ports.models.pdf;
  const at = ports.nowMs();
  const expiresAt = at + policy.registration.expiresAfterDays * DAY_MS;
  const stream = pdfInvitationStream(pair.sender, pair.recipient);
  const meta = createPairMeta(ports, 'asked to choose a password', pair, `${spoolId}|${messageId}`);
  const command = { type: 'InvitePdfPartner', ...pair, spoolId, invitedBy: sender, expiresAt, at } as const;
  const result = await execute(ports.ledger, pdfInvitationDecider, stream, command, meta);
  await catchUp(ports);
  const invitation = result.kind === 'done' ? result.state : null;
  if (invitation?.status !== 'open') throw new Error('the invitation is not open');
  const invitationLink = invitation.spoolId === spoolId ? await buildInvitationUrl(ports, invitation) : null;
  return {
    deferred: { kind: 'deferred', reason: 'registration', untilMs: invitation.expiresAt, invitationLink },
  };
}
