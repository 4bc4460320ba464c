/**
 * Carries out an operator's action on this gateway: finds the message, checks that the action is possible, records it, and
 * applies it to the store that has the message. Only an action on a spooled message is recorded afterwards.
 */
import { isRemoval, type QuarantineAction, spell } from '#domain/mail/action-spellings.ts';
import { type Actor, AdminRefusal, type RefusalCode } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { requireRecording } from '#node/admin/server/api/offline-actions.ts';
import type { PlainTextCode } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import { type CommandResult, sumCommandResults } from '#node/storage/queue/queue-command.ts';
import { listWhenJournaled } from '#node/storage/queue/queue-listing.ts';
import type { ActionRecorder } from './action-recorder.ts';
import type { ActionOutcome, StoreCommand, WaitingMessage } from './message-store.ts';
import type { QuarantineCandidate, QuarantineStore } from './quarantine-store.ts';
import type { QueueStore } from './queue-store.ts';
import type {
  ActionRequest,
  DomainActionRequest,
  QueuedMessageAction,
  ReleaseOutcome,
} from './queue-types.ts';
import { awaitReleaseOutcome } from './release-outcome.ts';
import type { SpooledMessage, SpoolStore } from './spool-store.ts';

export interface MessageStores {
  readonly spool: SpoolStore;
  readonly queue: QueueStore;
  readonly quarantine: QuarantineStore;
}

interface CommandDeps extends ServiceDeps {
  readonly stores: MessageStores;
  readonly recorder: ActionRecorder;
  readonly traces: Pick<LocalTraces, 'handleQuery'>;
}

type QueuedCommand = StoreCommand<QueuedMessageAction>;

const OUTCOME_REFUSALS: Readonly<Record<Exclude<ActionOutcome, 'done'>, [RefusalCode, PlainTextCode]>> = {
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

/** The queue as an operator sees it. The spool is read first, so that a message that moves on meanwhile is not missed. */
export const listSpooledAndQueued = ({
  spool,
  queue,
}: MessageStores): (SpooledMessage | WaitingMessage)[] => [...spool.list(), ...queue.list()];

/** Resolves to where a quarantined message went, unless it was deleted. */
export async function actOnMessage(
  deps: CommandDeps,
  request: ActionRequest,
  actor: Actor,
): Promise<ReleaseOutcome | undefined> {
  if (request.location === 'queue') return actInQueue(deps, request.id, request, actor);
  const message = resolveShortId(
    request.id,
    deps.stores.quarantine.listCandidates(request.id),
    'quarantine.notFound',
  );
  return message.isInQueue
    ? actOnUndeliverable(deps, message, request, actor)
    : actOnQuarantined(deps, message, request, actor);
}

async function actInQueue(
  deps: CommandDeps,
  input: string,
  command: QueuedCommand,
  actor: Actor,
): Promise<undefined> {
  await listWhenJournaled(deps.layout);
  const message = resolveShortId(input, listSpooledAndQueued(deps.stores), 'queue.notFound');
  const outcome =
    'entry' in message
      ? await actOnSpooled(deps, await deps.stores.spool.withEnvelope(message), command, actor)
      : await actOnQueued(deps, message, command, actor);
  // A `retry` counts as successful if the message has just left the queue.
  if (outcome !== 'done' && !(command.action === 'retry' && outcome === 'too-late'))
    throw new AdminRefusal(...OUTCOME_REFUSALS[outcome]);
}

/** Such a bounce is refused before it is recorded, because a gateway that takes over would carry out the recorded one. */
const isImpossibleBounce = (
  { sender, isReport, recipients }: WaitingMessage,
  { action }: QueuedCommand,
): boolean => action === 'bounce' && (sender === null || isReport === true) && recipients.length > 0;

function recordInQueue(
  recorder: ActionRecorder,
  message: WaitingMessage,
  { action }: QueuedCommand,
  actor: Actor,
): Promise<void> {
  const { event } = spell('queue', action);
  return isRemoval(action)
    ? recorder.record(event, message, actor)
    : recorder.recordIfPossible(event, message, actor);
}

async function actOnQueued(
  { stores, recorder }: CommandDeps,
  message: WaitingMessage,
  command: QueuedCommand,
  actor: Actor,
): Promise<ActionOutcome> {
  if (isImpossibleBounce(message, command)) return 'no-sender';
  await recordInQueue(recorder, message, command, actor);
  return stores.queue.apply(message, command, actor);
}

/** Unlike `send`, `protect` may decline. A deletion that was recorded first would then still apply after a takeover. */
async function actOnSpooled(
  deps: CommandDeps,
  message: SpooledMessage,
  command: QueuedCommand,
  actor: Actor,
): Promise<ActionOutcome> {
  if (isImpossibleBounce(message, command)) return 'no-sender';
  if (isRemoval(command.action)) await requireRecording(deps);
  checkLogFormatFor(deps, spell('queue', command.action).event);
  const outcome = await deps.stores.spool.apply(message, command, actor);
  if (outcome === 'done' || outcome === 'saved')
    await recordInQueue(deps.recorder, message, command, actor).catch((error: Error) => {
      deps.log.error(
        { id: message.id, by: actor.actor, reason: actor.reason, error: error.message },
        'done, not recorded',
      );
      throw new AdminRefusal('unavailable', 'queue.notRecorded', { cause: error });
    });
  return outcome;
}

/** It is still in the outgoing queue, where a retry releases it. */
async function actOnUndeliverable(
  deps: CommandDeps,
  { id }: WaitingMessage,
  { action, text }: StoreCommand<QuarantineAction>,
  actor: Actor,
): Promise<ReleaseOutcome | undefined> {
  if (action === 'skip-rule') throw new AdminRefusal('not-allowed', 'quarantine.nothingToSkip');
  await actInQueue(deps, id, { action: action === 'release' ? 'retry' : action, text }, actor);
  if (action === 'delete') return undefined;
  return { end: action === 'release' ? 'queued' : 'bounced', rule: null, why: '' };
}

function checkPossible({ rule, kind, sender }: QuarantineCandidate, action: QuarantineAction): void {
  if (action === 'skip-rule' && rule === null)
    throw new AdminRefusal('not-allowed', 'quarantine.nothingToSkip');
  if (action !== 'bounce') return;
  if (kind === 'damaged') throw new AdminRefusal('not-allowed', 'quarantine.unreadableForBounce');
  if (sender === '') throw new AdminRefusal('not-allowed', 'quarantine.noSender');
}

async function actOnQuarantined(
  deps: CommandDeps,
  message: QuarantineCandidate,
  command: StoreCommand<QuarantineAction>,
  actor: Actor,
): Promise<ReleaseOutcome | undefined> {
  const { action } = command;
  checkPossible(message, action);
  const requestedAtMs = Date.now();
  const { event } = spell('quarantine', action);
  // A plain release is harmless, because all rules apply again.
  if (action === 'release') await deps.recorder.recordIfPossible(event, message, actor);
  else await deps.recorder.record(event, message, actor, message.rule);
  const outcome = await deps.stores.quarantine.apply(message, command, actor);
  if (outcome === 'too-late') throw new AdminRefusal('unknown', 'quarantine.notFound');
  if (outcome === 'busy') throw new AdminRefusal('conflict', 'quarantine.beingReleased');
  return action === 'delete' ? undefined : awaitReleaseOutcome(deps, message, requestedAtMs);
}

/**
 * The gateway on which the command was issued has recorded it. Resolves to null if the command is on disk but `send` has not
 * reported its result.
 */
export async function actOnDomain(
  { stores, recorder, models }: CommandDeps,
  request: DomainActionRequest,
  actor: Actor,
): Promise<CommandResult | null> {
  /** An action on a domain names no messages. Without this record, no later message would disclose the account's password. */
  async function recordIfFirstWebmailMessage(
    message: SpooledMessage,
    action: 'delete' | 'bounce',
  ): Promise<void> {
    const { spoolId } = message.entry;
    const accounts = message.recipients.flatMap((address) => models.webmail.listAccounts(address));
    if (!accounts.some((account) => account.spoolId === spoolId)) return;
    const step: Actor = { ...actor, requestId: `${actor.requestId}|${spoolId}` };
    await recorder.recordIfPossible(spell('queue', action).event, message, step);
  }
  // The spool comes first: what leaves it meanwhile is then in the queue.
  const spooled = await stores.spool.applyToDomain(request, actor, recordIfFirstWebmailMessage);
  const queued = await stores.queue.applyToDomain(request, actor);
  return queued && sumCommandResults([spooled, queued]);
}
