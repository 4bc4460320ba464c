/**
 * Merges operators' actions on PDF passwords and on waiting messages. They have already taken effect, so each is
 * recorded as it is, with its operator, time and reason. One that contradicts the log is reported as a conflict.
 * A pair is one sender and one recipient, who share a PDF password.
 */
import type { NewEvent } from '#consensus/event-log.ts';
import { canonicalJson, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { decodeEvent, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import { REMOVAL_KINDS } from '#domain/mail/message-actions.ts';
import { type PdfPairEvent, pdfPairDecider } from '#domain/partners/pdf/pdf-pair.ts';
import { mapStrings, replaceAddresses } from '#domain/users/erasure/mentions.ts';
import { ERASED_ADDRESS } from '#domain/users/erasure/pseudonym.ts';
import { findConflictKind, RELEASE_KINDS } from './action-conflicts.ts';
import { type MergeLog, type MergeRule, replayCommand } from './merge-rule.ts';

const NOTICE_KINDS = ['PdfNoticeAsked', 'PdfNoticeSent'];
const KINDS = [
  ...RELEASE_KINDS,
  ...REMOVAL_KINDS,
  ...NOTICE_KINDS,
  'QueuedMailStopped',
  'DomainQueueActed',
  'PdfPasswordShown',
  'PdfAccountUnlocked',
];

export const actionMergeRule: MergeRule = {
  accepts: ([event, ...rest]) => rest.length === 0 && KINDS.includes(event.kind),

  async merge([source], log) {
    const event = await withoutErasedAddresses(source, log);
    if (await findPosition(event, log)) return [];
    if (!NOTICE_KINDS.includes(event.kind)) return [event];
    const notice = decodeEvent<PdfPairEvent>(pdfPairDecider, event);
    if (notice.type !== 'PdfNoticeSent') return mergeNoticeRequest(event, findSentNotice(source, log), log);
    const command = { type: 'RecordPdfNotice', requestVersion: notice.asked, at: notice.at } as const;
    return replayCommand(log, pdfPairDecider, event, command);
  },

  async findConflict([source], log) {
    if (source.kind === 'PdfNoticeSent') return null; // Any conflict is reported for the request that caused it.
    const event = await withoutErasedAddresses(source, log);
    const position = await findPosition(event, log);
    if (position === undefined) return null;
    const kind = event === source ? await findConflictKind(event, log) : 'erased';
    return kind && { kind, position: String(position) };
  },
};

async function findPosition({ id, stream }: NewEvent, log: MergeLog): Promise<bigint | undefined> {
  return (await log.read(stream)).find((event) => event.id === id)?.position;
}

/** Returns the event itself if it mentions no address that was erased meanwhile. */
async function withoutErasedAddresses(event: NewEvent, log: MergeLog): Promise<NewEvent> {
  const texts = { stream: event.stream, reason: event.reason, fields: parseCanonicalJson(event.payload) };
  const mentioned = new Set<string>();
  mapStrings(texts, (text) =>
    replaceAddresses(text, (address) => {
      mentioned.add(address);
      return null;
    }),
  );
  const erased = new Set<string>();
  for (const address of mentioned) if (await log.isErased(address)) erased.add(address);
  if (erased.size === 0) return event;
  const { stream, reason, fields } = mapStrings(texts, (text) =>
    replaceAddresses(text, (address) => (erased.has(address) ? ERASED_ADDRESS : null)),
  );
  return { ...event, stream, reason, payload: canonicalJson(fields) };
}

/** The record that this gateway has sent the requested notice. */
function findSentNotice(request: NewEvent, log: MergeLog): NewEvent | null {
  const notices = log.offlineEvents(request.stream).filter(({ kind }) => NOTICE_KINDS.includes(kind));
  const next = notices[notices.findIndex(({ id }) => id === request.id) + 1];
  return next?.kind === 'PdfNoticeSent' ? next : null;
}

/**
 * A request and its notice go in at once, so that no gateway sends the notice again. An open request is decided again,
 * because the pair's password may now be one that the recipient chose.
 */
async function mergeNoticeRequest(
  request: NewEvent,
  sent: NewEvent | null,
  log: MergeLog,
): Promise<NewEvent[]> {
  const { stream } = request;
  const pair = foldStream(pdfPairDecider, await log.read(stream));
  if (pair.pendingNoticeVersion !== null) return [request]; // The other side's request is still open.
  if (!sent)
    return replayCommand(log, pdfPairDecider, request, { type: 'RequestPdfNotice', at: request.atMs });
  const notice = { type: 'PdfNoticeSent', asked: pair.version + 1, at: sent.atMs } as const;
  return [request, { ...sent, stream, ...encodeEvent(pdfPairDecider, notice) }];
}
