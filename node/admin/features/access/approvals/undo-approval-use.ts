/** Makes an approval valid again when the approved action is rejected. */

import { TRPCError } from '@trpc/server';
import { approvalDecider, approvalStream } from '#domain/admin/approvals/approval.ts';
import { findLogFormat, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { loadState, metaForStep } from '#node/storage/ledger/execute.ts';

const UNDO_FORMAT = findLogFormat({ kind: 'ApprovalUseUndone', schema: 1 }) ?? 1;
const SCANNED_EVENTS_MAX = 1000;
/** Streams that are written merely by signing in and viewing pages. */
const INCIDENTAL_STREAM = /^(?:operator-session|disclosure)\//;

/**
 * Restores an approval if its action certainly had no effect. In case of doubt it stays used, and its alert stays
 * active. Call it once the use has been recorded. Settles as `run` does.
 */
export async function undoUseIfRejected<T>(
  deps: ServiceDeps,
  approvalId: string,
  actor: Actor,
  run: () => Promise<T>,
): Promise<T> {
  try {
    return await run();
  } catch (error) {
    if (isRejection(error))
      await undoApprovalUse(deps, approvalId, actor).catch(({ message }: Error) =>
        deps.log.warn({ approvalId, error: message }, 'the approval of a rejected action stays used'),
      );
    throw error;
  }
}

/** After a timeout or an internal error, the outcome is unknown. */
function isRejection(error: unknown): boolean {
  const cause = error instanceof TRPCError ? (error.cause ?? error) : error;
  if (cause instanceof AdminRefusal) return cause.code !== 'unavailable' && cause.code !== 'not-writable';
  return cause instanceof TRPCError && ['FORBIDDEN', 'NOT_FOUND'].includes(cause.code);
}

async function undoApprovalUse(deps: ServiceDeps, approvalId: string, actor: Actor): Promise<void> {
  const { ledger } = deps;
  // Recording the undo must not raise the log format, which would prevent a downgrade.
  if ((await loadState(ledger, logFormatDecider, LOG_FORMAT_STREAM)) < UNDO_FORMAT) return;
  const stream = approvalStream(approvalId);
  const useEvent = (await ledger.readStream(stream)).at(-1)!;
  const laterEvents = await ledger.read(useEvent.position + 1n, SCANNED_EVENTS_MAX);
  const mayBePartlyDone =
    laterEvents.length === SCANNED_EVENTS_MAX ||
    laterEvents.some((event) => event.actor === actor.actor && !INCIDENTAL_STREAM.test(event.stream));
  if (mayBePartlyDone) return;
  await perform(
    deps,
    approvalDecider,
    stream,
    { type: 'UndoUse', by: actor.actor },
    metaForStep(actor, 'undo'),
  );
}
