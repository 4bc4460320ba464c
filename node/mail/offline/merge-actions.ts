/**
 * Merges operators' actions on PDF passwords and on waiting messages. They have already taken effect, so each is
 * recorded as it is, with its operator, time and reason. One that contradicts the log is reported as a conflict.
 * A pair is one sender and one recipient, who share a PDF password.
 */
import type { NewEvent } from '#consensus/event-log.ts';
import { accountableActor, apiTokenStream, parseTokenId } from '#domain/admin/api-tokens/api-token.ts';
import {
  APPROVAL_POLICY_STREAM,
  type ApprovalPolicyEvent,
  approvalPolicyDecider,
  type ConfigurableAction,
  requiredActions,
} from '#domain/admin/approvals/approval-policy.ts';
import { operatorStream } from '#domain/admin/operators/operator.ts';
import type { OfflineConflict } from '#domain/cluster/offline-changes.ts';
import { canonicalJson, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { decodeEvent, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import { type MessageActed, messageActionsDecider, REMOVAL_KINDS } from '#domain/mail/message-actions.ts';
import { PDF_PASSWORD_EVENT, type PdfPairEvent, pdfPairDecider } from '#domain/partners/pdf/pdf-pair.ts';
import { mapStrings, replaceAddresses } from '#domain/users/erasure/mentions.ts';
import { ERASED_ADDRESS } from '#domain/users/erasure/pseudonym.ts';
import { decodeAll, hasKind, type MergeLog, type MergeRule, replayCommand } from './merge-rule.ts';

const RELEASE_KINDS = ['HeldMailReleased', 'QueuedMailRetried'];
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

const APPROVABLE_KINDS: Readonly<Record<string, ConfigurableAction>> = {
  HeldMailReleased: 'release-held-mail',
  PdfPasswordShown: 'access-external-account',
};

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

async function findConflictKind(event: NewEvent, log: MergeLog): Promise<OfflineConflict['kind'] | null> {
  const concurrent = await log.concurrentEvents(event.stream);
  switch (event.kind) {
    case 'PdfPasswordShown':
    case 'PdfNoticeAsked':
      if (hasKind(concurrent, PDF_PASSWORD_EVENT, 'PdfPasswordVoided')) return 'password';
      break;
    case 'PdfAccountUnlocked': {
      const last = concurrent.at(-1);
      if (last?.kind === 'PdfLoginAttempted' && last.atMs > event.atMs) return 'lockout';
      break;
    }
    default:
      if (concurrent.some((other) => contradicts(event, other) || contradicts(other, event)))
        return 'message';
  }
  if (await needsApprovalNow(event, log)) return 'approval';
  return (await hasOperatorChanged(event, log)) ? 'operator' : null;
}

function contradicts(release: NewEvent, removal: NewEvent): boolean {
  if (!RELEASE_KINDS.includes(release.kind) || !REMOVAL_KINDS.includes(removal.kind)) return false;
  const released = decodeEvent<MessageActed>(messageActionsDecider, release);
  const removed = decodeEvent<MessageActed>(messageActionsDecider, removal);
  return (
    released.part === removed.part ||
    released.recipients.some((address) => removed.recipients.includes(address))
  );
}

async function needsApprovalNow({ kind }: NewEvent, log: MergeLog): Promise<boolean> {
  const action = APPROVABLE_KINDS[kind];
  if (!action) return false;
  const changes = await log.concurrentEvents(APPROVAL_POLICY_STREAM);
  return decodeAll<ApprovalPolicyEvent>(approvalPolicyDecider, changes).some(({ acts }) =>
    requiredActions(acts).includes(action),
  );
}

async function hasOperatorChanged({ actor }: NewEvent, log: MergeLog): Promise<boolean> {
  const tokenId = parseTokenId(actor);
  if (tokenId !== null && hasKind(await log.concurrentEvents(apiTokenStream(tokenId)), 'ApiTokenRevoked'))
    return true;
  const [, operator] = /^operator\/(.+)$/.exec(accountableActor(actor)) ?? [];
  if (operator === undefined) return false;
  return hasKind(
    await log.concurrentEvents(operatorStream(operator)),
    'OperatorDisabled',
    'OperatorRolesChanged',
    'OperatorOwnRolesChosen',
    'OperatorScopeChosen',
  );
}
