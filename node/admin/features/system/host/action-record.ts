/**
 * Records actions on this host in the event log. Each is saved to disk immediately and appended once the event log is
 * writable.
 *
 * The request ID makes recording idempotent.
 */

import { z } from 'zod';
import {
  type MachineAction,
  machineEventsDecider,
  machineStream,
} from '#domain/admin/system/machine-events.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { markCallIrreversible } from '#node/admin/server/api/downgrade-guard.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import {
  commandMetaSchema,
  PendingEvents,
  type PendingKind,
  typedSchema,
} from '#node/storage/pending/pending-events.ts';

const RECORD_WAIT_MS = 2000; // A healthy event log takes milliseconds; do not keep the operator waiting otherwise.

export type RecordDeps = Pick<ServiceDeps, 'settings' | 'layout' | 'ledger' | 'models' | 'log'>;

interface PendingAction {
  readonly act: MachineAction;
  readonly by: Actor;
}

const HOST_ACTIONS: PendingKind<PendingAction> = {
  name: 'host-action',
  owner: 'web',
  schema: z.object({ act: typedSchema<MachineAction>(), by: commandMetaSchema }),
  key: ({ by: actor }) => actor.requestId,
};

/** Oldest first. */
export const readPendingActions = ({ layout }: Pick<RecordDeps, 'layout'>): PendingAction[] =>
  new PendingEvents(layout, HOST_ACTIONS).list();

/** Resolves once the action is recorded, or after a timeout. */
export async function recordAction(deps: RecordDeps, action: MachineAction, actor: Actor): Promise<void> {
  markCallIrreversible();
  new PendingEvents(deps.layout, HOST_ACTIONS).add({ act: action, by: actor });
  deps.log.warn({ act: action.type, actor: actor.actor }, 'system action performed');
  const recorded = recordPendingActions(deps).catch((error: Error) =>
    deps.log.warn({ error: error.message }, 'the action will be recorded when the event log is writable'),
  );
  await withTimeout(recorded, RECORD_WAIT_MS);
}

/** Rejects with the event log's errors. */
export async function recordPendingActions(deps: RecordDeps): Promise<void> {
  const stream = machineStream(deps.settings.node);
  await new PendingEvents(deps.layout, HOST_ACTIONS).flush(async ({ act: action, by: actor }) => {
    await execute(deps.ledger, machineEventsDecider, stream, { ...action, at: actor.atMs }, actor);
    return true;
  });
}
