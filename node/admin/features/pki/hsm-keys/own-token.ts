/** The state of this gateway's token, for the procedures that depend on it. */
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createHsmConsoleClient } from '#node/pki/hsm/client.ts';
import type { HsmStatus } from '#node/pki/hsm/port.ts';

export function readTokenStatus({ layout }: ServiceDeps): Promise<HsmStatus | null> {
  const hsm = createHsmConsoleClient(layout);
  return hsm
    .status({})
    .catch(() => null)
    .finally(() => hsm.close());
}

export async function requireReadyToken(deps: ServiceDeps): Promise<HsmStatus> {
  if (!deps.settings.hsm) throw new AdminRefusal('not-allowed', 'hsm.notConfigured');
  const status = await readTokenStatus(deps);
  if (status?.state === 'ready') return status;
  throw new AdminRefusal('unavailable', 'hsm.tokenNotReady');
}
