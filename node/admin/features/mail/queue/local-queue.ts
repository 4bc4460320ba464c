/**
 * This gateway's waiting messages: the outgoing queue, plus spooled and quarantined messages. The queue is listed from
 * its journal, and commands are files that `send` picks up. A command is recorded before it runs, except one for a
 * spooled message. A part is a message's copy for some of its recipients. The action `pastRule` releases a part and
 * skips the rule that quarantined it. `giveBack` and `sendBack` bounce it.
 */

import {
  domainQueueStream,
  type MessageActed,
  messageActionsDecider,
  messageStream,
} from '#domain/mail/message-actions.ts';
import type { MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import { type Actor, AdminRefusal, type RefusalCode } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { performOrJournal, requireRecording } from '#node/admin/server/api/offline-actions.ts';
import { type PlainTextCode, type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import { type ServiceDeps, toRefusal } from '#node/admin/server/api/service-deps.ts';
import { matchShortId, resolveShortId } from '#node/admin/server/api/short-id.ts';
import type { OperatorActions } from '#node/cluster/shadow/owner/operator-actions.ts';
import type { QuarantineActionRecord } from '#node/history/traces/model/trace-records.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import type { ProtectPort } from '#node/mail/protect/port/port.ts';
import { explainRoute } from '#node/mail/routing/explain-route.ts';
import { findNamedRoute } from '#node/mail/routing/mailer-table.ts';
import { IpcError } from '#node/platform/ipc/client.ts';
import {
  type CommandOutcome,
  type CommandResult,
  runQueueCommand,
  sumCommandResults,
} from '#node/storage/queue/queue-command.ts';
import { listQueue, listWhenJournaled } from '#node/storage/queue/queue-listing.ts';
import {
  deleteQuarantineEntry,
  isBeingReleased,
  isQuarantineId,
  type ReleaseRequest,
  requestRelease,
} from '#node/storage/spool/quarantine-folder.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import { findQuarantineRow, listQuarantineRows, undeliverableRows } from './quarantined-messages.ts';
import {
  type ActionRequest,
  type DomainActionRequest,
  QUARANTINE_ACTIONS,
  type QuarantineAction,
  type QuarantineRow,
  type QueuedAction,
  type QueuedList,
  type QueuedQuery,
  type QueuedRow,
  type ReleaseOutcome,
} from './queue-types.ts';
import {
  buildQueuedList,
  createUnreadRow,
  type ListedMessage,
  NO_QUEUE_FILTERS,
  pendingRecipients,
  toQueuedRow,
  withSpooled,
} from './queued-messages.ts';
import { awaitReleaseOutcome } from './release-outcome.ts';
import { applyToSpooled, applyToSpooledDomain } from './spool-store.ts';
import { createSpoolView, type SpooledMessage } from './spooled-messages.ts';

export interface MessageCandidate {
  readonly id: string;
  readonly recipients: readonly string[];
}

/** `act` and `outline` take a full ID, or a prefix that matches exactly one local message. */
export type LocalQueue = ReturnType<typeof createLocalQueue>;

interface QueuedPart extends MessageCandidate {
  /** A report, notice or extra copy, which never bounces. */
  readonly isReport?: boolean;
  readonly sender: string | null;
  readonly spooled?: SpooledMessage;
}

type RecordedPart = Omit<QueuedPart, 'spooled'>;
type Outcome = CommandOutcome | 'pending';

const HOLD_CONCURRENCY = 50;

const TRACED_ACTIONS: Readonly<Record<QuarantineAction, QuarantineActionRecord['act']>> = {
  release: 'released',
  pastRule: 'released-past-rule',
  sendBack: 'returned',
  drop: 'dropped',
};

const COMMANDS = {
  retry: 'retry',
  stop: 'hold',
  resume: 'release',
  remove: 'delete',
  giveBack: 'return',
} as const;

const EVENTS = {
  retry: 'QueuedMailRetried',
  stop: 'QueuedMailStopped',
  remove: 'QueuedMailDeleted',
  giveBack: 'QueuedMailReturned',
} as const;

/** For an undeliverable message, the queue commands that correspond to the quarantine actions. */
const EQUIVALENT_QUEUE_ACTIONS = { release: 'retry', sendBack: 'giveBack', drop: 'remove' } as const;

const OUTCOME_REFUSALS: Readonly<Record<Exclude<Outcome, 'done'>, [RefusalCode, PlainTextCode]>> = {
  'too-late': ['conflict', 'queue.tooLate'],
  'in-progress': ['unavailable', 'queue.deliveryInProgress'],
  pending: ['unavailable', 'queue.commandPending'],
  'no-sender': ['not-allowed', 'queue.noSender'],
  unreadable: ['not-allowed', 'queue.damaged'],
  saved: ['unavailable', 'queue.bounceSaved'],
  busy: ['conflict', 'queue.busy'],
  'not-running': ['unavailable', 'queue.notRunning'],
  mixed: ['not-allowed', 'queue.otherDomains'],
  unread: ['unavailable', 'queue.recipientsUnknown'],
};

export const isQuarantineAction = (action: ActionRequest['act']): action is QuarantineAction =>
  (QUARANTINE_ACTIONS as readonly string[]).includes(action);

const toQueuedPart = (message: ListedMessage): QueuedPart => ({
  id: message.queueId,
  sender: message.sender,
  recipients: pendingRecipients(message),
});

export function createLocalQueue(
  deps: ServiceDeps & {
    readonly journal: Pick<Journal, 'write'>;
    readonly quarantine: ProtectPort;
    readonly traces: LocalTraces;
  },
) {
  const { layout, log } = deps;
  const spoolPorts = { ...deps, protect: deps.quarantine };
  const spool = createSpoolView(spoolPorts);

  /** The spool is read first, so that a message that moves on meanwhile is not missed. */
  function listQueuedParts(): QueuedPart[] {
    const spooled = spool.listCached();
    const { journaled, unjournaledIds } = listQueue(layout);
    return [
      ...spooled.map((message) => ({ ...toQueuedPart(message), spooled: message })),
      ...journaled.map((state) => ({ ...toQueuedPart(state), isReport: state.kind !== 'mail' })),
      ...unjournaledIds.map((id) => ({ id, sender: null, recipients: [] })),
    ];
  }

  /** A full ID is looked up directly, without reading the whole quarantine. */
  function findQuarantinedParts(input: string): (QuarantineRow & { id: string; isInQueue?: true })[] {
    const exact = findQuarantineRow(layout, input);
    if (exact) return [{ ...exact, id: exact.holdId }];
    return [
      ...listQuarantineRows(layout).map((row) => ({ ...row, id: row.holdId })),
      ...undeliverableRows(layout).map((row) => ({ ...row, id: row.holdId, isInQueue: true as const })),
    ];
  }

  /** Records an action that has already run and must appear in the audit log. */
  async function recordAfterwards(record: () => Promise<unknown>, id: string, actor: Actor): Promise<void> {
    try {
      await record();
    } catch (error) {
      const { message } = error as Error;
      log.error({ id, by: actor.actor, reason: actor.reason, error: message }, 'done, not recorded');
      throw new AdminRefusal('unavailable', 'queue.notRecorded', { cause: error as Error });
    }
  }

  async function recordAction(
    type: MessageActed['type'],
    { id, sender, recipients }: RecordedPart,
    actor: Actor,
    skippedRule: string | null = null,
  ): Promise<void> {
    const details = { part: id, sender, recipients, at: actor.atMs };
    const action =
      type === 'HeldMailReleased' ? { type, pastRule: skippedRule, ...details } : { type, ...details };
    const command = { type: 'RecordAction', action } as const;
    const stream = messageStream(extractSpoolId(id) ?? id);
    await performOrJournal(spoolPorts, messageActionsDecider, stream, command, actor);
  }

  /** Harmless actions run even if they cannot be recorded, because mail must keep flowing. The trace still shows them. */
  async function tryRecording(record: () => Promise<unknown>, type: string, id: string, actor: Actor) {
    try {
      await record();
    } catch (error) {
      if (!(error instanceof AdminRefusal) || error.code === 'ends-downgrade') throw error;
      log.warn(
        { type, id, by: actor.actor, reason: actor.reason, error: error.message },
        'done, not recorded',
      );
    }
  }

  const recordIfPossible = (type: MessageActed['type'], part: RecordedPart, actor: Actor): Promise<void> =>
    tryRecording(() => recordAction(type, part, actor), type, part.id, actor);

  async function applyToQueued(
    action: QueuedAction,
    queueId: string,
    text: string | undefined,
    { actor, reason }: Actor,
  ): Promise<Outcome> {
    const args = { queueId, by: actor, reason, ...(text ? { text } : {}) };
    const result = await runQueueCommand(layout, { command: COMMANDS[action], ...args }, Date.now());
    return (Object.keys(result ?? {}) as CommandOutcome[])[0] ?? 'pending';
  }

  async function actOnQueued(
    action: QueuedAction,
    { id: input, text }: ActionRequest,
    actor: Actor,
  ): Promise<undefined> {
    await listWhenJournaled(layout);
    const resolved = resolveShortId(input, listQueuedParts(), 'queue.notFound');
    const spooled = resolved.spooled && (await spool.withEnvelope(resolved.spooled));
    const part = spooled ? toQueuedPart(spooled) : resolved;
    // Refused before it is recorded, because a gateway that takes over would carry out the recorded bounce.
    if (action === 'giveBack' && (part.sender === null || part.isReport) && part.recipients.length > 0)
      throw new AdminRefusal(...OUTCOME_REFUSALS['no-sender']);
    const isIrreversible = action === 'remove' || action === 'giveBack';
    const record = (): Promise<unknown> =>
      (isIrreversible ? recordAction : recordIfPossible)(EVENTS[action], part, actor);
    let outcome: Outcome;
    if (spooled) {
      // Unlike `send`, `protect` may decline. A recorded deletion would then still apply after a takeover.
      if (isIrreversible) await requireRecording(deps);
      checkLogFormatFor(deps, EVENTS[action]);
      outcome = await applyToSpooled(spoolPorts, spooled, { act: action, text }, actor);
      if (outcome === 'done' || outcome === 'saved') await recordAfterwards(record, part.id, actor);
    } else {
      await record();
      outcome = await applyToQueued(action, part.id, text, actor);
    }
    // A `retry` counts as successful if the message has just left the queue.
    if (outcome !== 'done' && !(action === 'retry' && outcome === 'too-late'))
      throw new AdminRefusal(...OUTCOME_REFUSALS[outcome]);
  }

  /** An action on a domain names no messages. Without this record, no later message would disclose the account's password. */
  async function recordIfFirstWebmailMessage(
    type: MessageActed['type'],
    message: SpooledMessage,
    actor: Actor,
  ): Promise<void> {
    const { spoolId } = message;
    const part = toQueuedPart(message);
    const accounts = part.recipients.flatMap((address) => deps.models.webmail.listAccounts(address));
    if (accounts.some((account) => account.spoolId === spoolId))
      await recordIfPossible(type, part, { ...actor, requestId: `${actor.requestId}|${spoolId}` });
  }

  /** Resolves to null if the command is on disk but `send` has not reported its result. */
  async function applyForDomain(request: DomainActionRequest, actor: Actor): Promise<CommandResult | null> {
    const { act: action, domain, text } = request;
    // The spool comes first: what leaves it meanwhile is then in the queue.
    const spooled = await applyToSpooledDomain(spoolPorts, await spool.list(), request, actor, (message) =>
      recordIfFirstWebmailMessage(action === 'remove' ? EVENTS.remove : EVENTS.giveBack, message, actor),
    );
    const args = { domain, by: actor.actor, reason: actor.reason, ...(text ? { text } : {}) };
    const command = { command: 'each', act: COMMANDS[action], ...args } as const;
    const result = await runQueueCommand(layout, command, Date.now());
    return result && sumCommandResults([spooled, result]);
  }

  /** Called only on the gateway where the command was issued. */
  async function recordForDomain({ act: action, domain }: DomainActionRequest, actor: Actor): Promise<void> {
    const spooled = await spool.list();
    const listing = await listWhenJournaled(layout);
    const messageCount = buildQueuedList(listing, { ...NO_QUEUE_FILTERS, domain }, spooled).total;
    const details = {
      type: 'DomainQueueActed',
      act: action,
      domain,
      mails: messageCount,
      at: actor.atMs,
    } as const;
    const stream = domainQueueStream(domain.toLowerCase());
    const record = () =>
      performOrJournal(
        spoolPorts,
        messageActionsDecider,
        stream,
        { type: 'RecordAction', action: details },
        actor,
      );
    if (action === 'remove' || action === 'giveBack') await record();
    else await tryRecording(record, action, domain, actor);
  }

  async function actOnQuarantined(
    action: QuarantineAction,
    { id, text = '' }: ActionRequest,
    actor: Actor,
  ): Promise<ReleaseOutcome | undefined> {
    const part = resolveShortId(id, findQuarantinedParts(id), 'quarantine.notFound');
    if (part.isInQueue) {
      if (action === 'pastRule') throw new AdminRefusal('not-allowed', 'quarantine.nothingToSkip');
      await actOnQueued(EQUIVALENT_QUEUE_ACTIONS[action], { act: action, id: part.id, text }, actor);
      return action === 'drop'
        ? undefined
        : { end: action === 'release' ? 'queued' : 'bounced', rule: null, why: '' };
    }
    const requestedAtMs = Date.now();
    switch (action) {
      case 'release':
        await recordIfPossible('HeldMailReleased', part, actor); // All rules apply again.
        release(part, { pastRule: null });
        break;
      case 'pastRule':
        if (part.rule === null) throw new AdminRefusal('not-allowed', 'quarantine.nothingToSkip');
        await recordAction('HeldMailReleased', part, actor, part.rule);
        release(part, { pastRule: part.rule });
        break;
      case 'sendBack':
        if (part.kind === 'damaged') throw new AdminRefusal('not-allowed', 'quarantine.unreadableForBounce');
        if (part.sender === '') throw new AdminRefusal('not-allowed', 'quarantine.noSender');
        await recordAction('HeldMailReturned', part, actor);
        release(part, { pastRule: null, sendBack: { text } });
        break;
      case 'drop':
        await recordAction('HeldMailDropped', part, actor);
        if (!deleteQuarantineEntry(layout, part.holdId))
          throw new AdminRefusal('conflict', 'quarantine.beingReleased');
        break;
    }
    traceAction(action, part, actor);
    return action === 'drop' ? undefined : awaitReleaseOutcome(deps, part, requestedAtMs);
  }

  function traceAction(action: QuarantineAction, part: QuarantineRow, actor: Actor): void {
    const { holdId, spoolId, recipients } = part;
    const { actor: actorName, reason, atMs } = actor;
    const record = {
      event: 'acted',
      act: TRACED_ACTIONS[action],
      atMs,
      spoolId,
      holdId,
      recipients,
      by: actorName,
      reason,
    };
    deps.journal.write(record satisfies Omit<QuarantineActionRecord, 'event'> & { event: string });
  }

  /** Carries out deletions and bounces that another gateway has recorded, on the parts that are still here. */
  async function applyRemovals(removals: ReadonlyMap<string, OperatorActions>, actor: Actor): Promise<void> {
    const findRemoval = (part: RecordedPart): 'remove' | 'giveBack' | null => {
      const actions = removals.get(extractSpoolId(part.id) ?? '');
      if (actions?.deletedQueueIds.includes(part.id)) return 'remove';
      if (!actions || part.isReport || part.recipients.length === 0) return null;
      if (part.recipients.every((address) => actions.deleted.includes(address))) return 'remove';
      const removed = [...actions.deleted, ...actions.bounced];
      return part.recipients.every((address) => removed.includes(address)) ? 'giveBack' : null;
    };
    await spool.list();
    for (const part of listQueuedParts()) {
      const action = findRemoval(part);
      if (action === null || part.spooled?.held) continue; // One on hold is in the quarantine.
      if (part.spooled) await applyToSpooled(spoolPorts, part.spooled, { act: action }, actor);
      else await applyToQueued(action, part.id, undefined, actor);
    }
    for (const row of listQuarantineRows(layout)) {
      const action = findRemoval({ ...row, id: row.holdId });
      if (action === null || isBeingReleased(layout, row.holdId)) continue;
      const isDone =
        action === 'remove'
          ? deleteQuarantineEntry(layout, row.holdId)
          : requestRelease(layout, row.holdId, { pastRule: null, sendBack: { text: '' } });
      if (isDone) traceAction(action === 'remove' ? 'drop' : 'sendBack', row, actor);
    }
  }

  /** Carries out holds that another gateway has recorded. */
  async function applyHolds(queueIds: ReadonlySet<string>, actor: Actor): Promise<void> {
    const parts = listQueuedParts().filter(({ id }) => queueIds.has(id));
    while (parts.length > 0)
      await Promise.all(
        parts
          .splice(0, HOLD_CONCURRENCY)
          .map(({ id, spooled }) =>
            spooled
              ? applyToSpooled(spoolPorts, spooled, { act: 'stop' }, actor)
              : applyToQueued('stop', id, undefined, actor),
          ),
      );
  }

  /** `protect` picks the request up within a second. */
  function release({ holdId }: QuarantineRow, request: ReleaseRequest): void {
    if (!requestRelease(layout, holdId, request)) throw new AdminRefusal('unknown', 'quarantine.notFound');
  }

  return {
    async list(): Promise<QueuedRow[]> {
      const spooled = await spool.list();
      const { journaled, unjournaledIds } = await listWhenJournaled(layout);
      return [
        ...withSpooled(journaled, spooled).map(toQueuedRow),
        ...unjournaledIds.map((queueId) => createUnreadRow(queueId, Date.now())),
      ];
    },
    async listQueued(query: QueuedQuery): Promise<QueuedList> {
      const spooled = await spool.list();
      return buildQueuedList(await listWhenJournaled(layout), query, spooled);
    },
    explainRoute(address: string, via?: string) {
      if (via !== undefined && findNamedRoute(deps.settings.send.routes, via) === null)
        throw new AdminRefusal('unknown', 'queue.noRoute');
      return explainRoute(deps.settings, address, via, deps.models.cloudServers.all());
    },
    applyRemovals,
    applyHolds,
    recordForDomain,
    applyForDomain,
    listQuarantined: () =>
      [...listQuarantineRows(layout), ...undeliverableRows(layout)].sort((a, b) => a.heldAtMs - b.heldAtMs),
    /** The messages that an ID prefix matches. A full ID matches only itself. */
    findCandidates(location: 'queued' | 'held', input: string): MessageCandidate[] {
      const parts: MessageCandidate[] = location === 'held' ? findQuarantinedParts(input) : listQueuedParts();
      return matchShortId(input, parts).map(({ id, recipients }) => ({ id, recipients }));
    },
    async outline(input: string): Promise<MessageOutline> {
      const { holdId, isInQueue } = resolveShortId(input, findQuarantinedParts(input), 'quarantine.notFound');
      if (isInQueue) throw new AdminRefusal('not-allowed', 'quarantine.processedNoOutline');
      return deps.quarantine.outline({ holdId }).catch((error: Error) => {
        throw error instanceof IpcError ? toReadRefusal(error) : error;
      });
    },
    async preview(holdId: string, actor: Actor): Promise<MessagePreview> {
      const row = findQuarantineRow(layout, holdId);
      if (row === null) throw new AdminRefusal('unknown', 'quarantine.notFound');
      // `protect` compares the event's time with this gateway's clock.
      await recordAction('HeldMailPreviewed', { ...row, id: holdId }, { ...actor, atMs: Date.now() });
      return deps.quarantine.preview({ holdId, requestId: actor.requestId }).catch((error: Error) => {
        throw error instanceof IpcError ? toReadRefusal(error) : error;
      });
    },
    act: (request: ActionRequest, actor: Actor): Promise<ReleaseOutcome | undefined> =>
      isQuarantineAction(request.act)
        ? actOnQuarantined(request.act, request, actor)
        : actOnQueued(request.act, request, actor),
  };
}

/** Why a quarantined message cannot be previewed, or null if it can. */
export function previewProblem({ holdId, kind }: QuarantineRow): AdminRefusal | null {
  if (kind === 'damaged') return new AdminRefusal('not-allowed', 'quarantine.damagedNoPreview');
  return isQuarantineId(holdId) ? null : new AdminRefusal('not-allowed', 'quarantine.processedNoPreview');
}

/** A message that was not found may be on a gateway that did not respond. */
export const withUnreachableGateways = (problem: RefusalText, gateways: readonly string[]): RefusalText =>
  gateways.length > 0 ? refusalText('queue.gatewaysNotResponding', { problem, gateways }) : problem;

function toReadRefusal(error: IpcError): Error {
  if (error.code === 'not-allowed')
    return new AdminRefusal('not-allowed', 'quarantine.notOpened', { detail: error.message });
  if (error.code === 'unknown') return new AdminRefusal('unknown', 'quarantine.notFound');
  if (error.code === 'unreadable')
    return new AdminRefusal('malformed', 'quarantine.unreadable', { detail: error.message });
  return toRefusal(error);
}
