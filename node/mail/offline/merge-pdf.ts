/**
 * Merges PDF passwords, invitations and portal sign-ins. If both sides changed a pair's password, the log's state
 * stands, and the offline password is recorded as superseded: it still belongs to its own PDFs.
 * A pair is one sender and one recipient, who share a PDF password.
 */
import type { NewEvent } from '#consensus/event-log.ts';
import { decodeEvent, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import { pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import { pdfAddressStream } from '#domain/partners/pdf/pdf-address.ts';
import {
  type PdfInvitationEvent,
  pdfInvitationDecider,
  pdfInvitationStream,
} from '#domain/partners/pdf/pdf-invitation.ts';
import {
  currentPassword,
  PDF_PASSWORD_EVENT,
  type PdfPairEvent,
  pdfPairDecider,
  pdfPairStream,
} from '#domain/partners/pdf/pdf-pair.ts';
import { pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import type { PairId } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { eventId, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type Change, hasKind, type MergeLog, type MergeRule, replayCommand } from './merge-rule.ts';

const PAIR_KINDS = [PDF_PASSWORD_EVENT, 'PdfPasswordVoided', 'PdfLanguageSet'];
const INVITATION_KINDS = ['PdfPartnerInvited', 'PdfInvitationAccepted'];
const SIGN_IN_KINDS = ['PdfLoginAttempted', 'PdfLoginSucceeded', 'PdfAddressFailed', 'PdfAddressCleared'];

export interface PdfMergePorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  /** Removes the PDFs that were sent with this password from the webmail servers. */
  closeMailbox(pair: PairId, password: number): Promise<void>;
}

export function pdfMergeRule({ ledger, closeMailbox }: PdfMergePorts): MergeRule {
  return {
    accepts: ([event, ...rest]) =>
      rest.length === 0 &&
      [...PAIR_KINDS, ...INVITATION_KINDS, ...SIGN_IN_KINDS].includes(event.kind) &&
      // A password that is named by its stream version could collide with one from the other side.
      (event.kind !== PDF_PASSWORD_EVENT || event.schema > 1),

    journalShare: ([event]) => (SIGN_IN_KINDS.includes(event.kind) ? 1 / 2 : undefined),

    async merge([event], log) {
      if (event.stream.startsWith(pdfAddressStream(''))) return [event];
      const pair = parsePair(event);
      if (await log.isErased(pair.recipient)) return [];
      if (event.stream === pdfAccessStream(pair.sender, pair.recipient)) return [event];
      const passwords = await log.concurrentEvents(pdfPairStream(pair.sender, pair.recipient));
      const invitations = await log.concurrentEvents(pdfInvitationStream(pair.sender, pair.recipient));
      const conflicts = {
        password: hasKind(passwords, PDF_PASSWORD_EVENT, 'PdfPasswordVoided'),
        invitation: hasKind(invitations, ...INVITATION_KINDS),
      };
      return PAIR_KINDS.includes(event.kind)
        ? mergePair(event, conflicts, log)
        : mergeInvitation(event, conflicts, log);
    },

    async finish(change, log) {
      const [event] = change;
      if (INVITATION_KINDS.includes(event.kind)) await voidConflictingRegistration(ledger, change, log);
      if (event.kind !== PDF_PASSWORD_EVENT) return;
      const password = decodeEvent<PdfPairEvent>(pdfPairDecider, event);
      if (password.type === PDF_PASSWORD_EVENT && password.number && (await log.isErased(password.recipient)))
        await closeMailbox(password, password.number);
    },
  };
}

/** What the other side changed meanwhile. */
interface Conflicts {
  readonly password: boolean;
  readonly invitation: boolean;
}

async function mergePair(source: NewEvent, conflicts: Conflicts, log: MergeLog): Promise<NewEvent[]> {
  const event = decodeEvent<PdfPairEvent>(pdfPairDecider, source);
  const { at } = event;
  switch (event.type) {
    case PDF_PASSWORD_EVENT: {
      // Messages that wait for the other side's invitation are not released by a registration here.
      if (!conflicts.password && !(conflicts.invitation && event.origin === 'chosen')) return [source];
      const supersededAt = Math.max(at, log.createMeta([source], 'supersede').atMs);
      const superseded = { ...source, ...encodeEvent(pdfPairDecider, { ...event, supersededAt }) };
      return [superseded, ...(await requestConflictNotice(source, supersededAt, log))];
    }
    case 'PdfPasswordVoided':
      if (conflicts.password) return []; // The voided password has already been replaced.
      return replayCommand(log, pdfPairDecider, source, { type: 'VoidPdfPassword', by: event.by, at });
    case 'PdfLanguageSet':
      return replayCommand(log, pdfPairDecider, source, {
        type: 'SetPdfLanguage',
        language: event.language,
        at,
      });
    default:
      return [];
  }
}

/** Requests a notice with the password that applies, unless the sender is not meant to know it. */
async function requestConflictNotice(source: NewEvent, at: number, log: MergeLog): Promise<NewEvent[]> {
  const current = currentPassword(foldStream(pdfPairDecider, await log.read(source.stream)), at);
  const { delivery } = foldStream(pdfPolicySetting, await log.read(pdfPolicySetting.stream));
  const isKnownToSender =
    current?.origin === 'stated' ||
    (current?.origin === 'made' && !current.handedOver && delivery !== 'messenger');
  if (!isKnownToSender) return [];
  const request = { ...source, id: eventId(source.id, 1), reason: 'both sides issued a password' };
  return replayCommand(log, pdfPairDecider, request, { type: 'RequestPdfNotice', at });
}

async function mergeInvitation(source: NewEvent, conflicts: Conflicts, log: MergeLog): Promise<NewEvent[]> {
  if (conflicts.invitation) return [];
  const event = decodeEvent<PdfInvitationEvent>(pdfInvitationDecider, source);
  if (event.type !== 'PdfPartnerInvited')
    return replayCommand(log, pdfInvitationDecider, source, { type: 'AcceptPdfInvitation', at: event.at });
  if (conflicts.password) return [];
  return replayCommand(log, pdfInvitationDecider, source, { ...event, type: 'InvitePdfPartner' });
}

/**
 * A recipient normally notices an intercepted invitation because the link no longer works. In a partition it works on
 * both sides, so neither registration is trusted with further messages. Nor does the other side's registration release
 * the messages that wait here for an invitation of their own.
 */
async function voidConflictingRegistration(
  ledger: PdfMergePorts['ledger'],
  change: Change,
  log: MergeLog,
): Promise<void> {
  const [{ id, stream }] = change;
  if ((await log.read(stream)).some((event) => event.id === id)) return; // There was no conflict.
  if (!hasKind(await log.concurrentEvents(stream), 'PdfInvitationAccepted')) return;
  const { sender, recipient } = parsePair(change[0]);
  const meta = log.createMeta(change, 'the recipient was invited on both sides');
  const command = { type: 'VoidPdfPassword', by: 'partner', at: meta.atMs } as const;
  await execute(ledger, pdfPairDecider, pdfPairStream(sender, recipient), command, meta);
}

/** Splits `<category>/<sender>/<recipient>`. A local part may contain slashes, but a domain does not. */
function parsePair({ stream }: NewEvent): PairId {
  const [, sender = '', recipient = ''] =
    /^[^/]+\/(\*(?:@[a-z0-9-]+)?(?=\/)|(?:"(?:[^"\\]|\\.)*"|[^@]*)@[^/]*)\/(.+)$/s.exec(stream) ?? [];
  return { sender, recipient };
}
