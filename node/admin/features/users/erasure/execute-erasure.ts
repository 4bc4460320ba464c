/** Runs an erasure for the admin server, which reports failures as refusals. */

import { erasureDecider, type RemainingData } from '#domain/users/erasure/erasure.ts';
import { flushPendingDisclosures } from '#node/admin/audit/record-disclosure.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { type ErasurePorts, type RecordingPorts, runErasure } from '#node/privacy/erasure/erase.ts';

export interface EraseDeps
  extends ServiceDeps,
    Pick<ErasurePorts, 'ca' | 'cluster' | 'queryGateways' | 'eraseLocally'> {}

export const erasureRecordingPorts = (deps: ServiceDeps): RecordingPorts => ({
  awaitReadModels: () => awaitReadModels(deps),
  record: (stream, command, actor) => perform(deps, erasureDecider, stream, command, actor),
  flushDisclosures: () => flushPendingDisclosures(deps),
});

/** Like `runErasure`, but rejects with `AdminRefusal` if the erasure cannot be finished now. */
export async function executeErasure(
  deps: EraseDeps,
  address: string,
  extraRetained: readonly RemainingData[] | null,
  actor: Actor,
): Promise<void> {
  const outcome = await runErasure(
    { ...deps, ...erasureRecordingPorts(deps) },
    address,
    extraRetained,
    actor,
  );
  if (outcome === 'mail-keeps-arriving') throw new AdminRefusal('conflict', 'erasure.mailKeepsArriving');
}
