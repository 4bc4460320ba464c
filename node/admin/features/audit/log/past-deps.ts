/**
 * Dependencies for the services of a past view: its read models, its clock and the event log up to that point. All
 * other dependencies throw, so a past view cannot write, fetch or call another process, whatever its service attempts.
 */
import { join } from 'node:path';
import { AdminRefusal, notAvailableInPastError } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ValidateClient } from '#node/pki/revocation/client.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Never created, so services that look for current files or sockets find none. */
const NONEXISTENT_FOLDER = 'past';

export function createPastDeps<Sources extends ServiceDeps>(
  currentDeps: Sources,
  models: ReadModels,
  atMs: number,
): Sources {
  const allowed: Partial<ServiceDeps> = {
    settings: currentDeps.settings,
    log: currentDeps.log,
    layout: dataLayout(join(currentDeps.layout.root, NONEXISTENT_FOLDER)),
    ledger: stubExcept(truncateLedger(currentDeps.ledger, models.position)),
    models,
    pastView: { atMs, currentModels: currentDeps.models },
  };
  const stubs = Object.fromEntries(Object.keys(currentDeps).map((name) => [name, stubExcept({})]));
  return { ...stubs, ...allowed, nowMs: () => atMs, validate: OFFLINE_VALIDATOR } as unknown as Sources;
}

/** A stand-in for any client: every call except those in `allowed` throws. */
function stubExcept<T>(allowed: object): T {
  const refuse = (): never => {
    throw notAvailableInPastError();
  };
  return new Proxy(refuse, {
    get: (_, name) => (name === 'then' ? undefined : (Reflect.get(allowed, name) ?? stubExcept({}))),
  }) as T;
}

function truncateLedger(ledger: LedgerPort, end: bigint): Pick<LedgerPort, 'read' | 'readStream' | 'head'> {
  return {
    read: async (from, limit) =>
      from > end ? [] : ledger.read(from, Math.min(limit, Number(end - from) + 1)),
    readStream: async (stream) => (await ledger.readStream(stream)).filter(({ position }) => position <= end),
    async head() {
      const [last] = await ledger.read(end, 1);
      if (!last) throw new AdminRefusal('unknown', 'audit.noPosition', { position: String(end) });
      return { position: last.position, hash: last.hash, generation: last.generation };
    },
  };
}

/** Past revocation responses of other CAs are not in the event log. Certificate rows that depend on them say so. */
const OFFLINE_VALIDATOR: Omit<ValidateClient, 'close'> = {
  revision: 0,
  getPathStatuses: async ({ path }) =>
    path
      .slice(1)
      .map(() => ({ kind: 'unknown', why: 'revocation is not checked in a past view', noSource: true })),
  fetchIssuerCertificates: async () => [],
};
