/**
 * The real dependencies of the admin services: a ledger and a `keys` process inside the test's process, on a scratch
 * folder, and read models that follow them. There is no gateway and no mail.
 */
import { randomUUID } from 'node:crypto';
import pino from 'pino';
import type { Role } from '#domain/admin/operators/role.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import type { CertificatesDeps } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import type { HsmKeysDeps } from '#node/pki/keys/process/hsm-keys.ts';
import { runKeys } from '#node/pki/keys/process/run-keys.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { ReadModels } from '#projections/read-models.ts';
import { SETTINGS } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';
import { runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

const NO_PASSWORD = '$argon2id$v=19$m=19456,t=2,p=1$c2FsdHNhbHRzYWx0$aGFzaGhhc2hoYXNoaGFzaA';

export interface RealParts {
  readonly parts: CertificatesDeps;
  /** A request by this operator, or by `cli`, at the current time. */
  asActor(operator: string, reason?: string): Actor;
  addOperator(id: string, ...roles: Role[]): Promise<void>;
  /** Moves the clock of `by` and `nowMs`. */
  advance(ms: number): void;
  stop(): Promise<void>;
}

/** With the mail domain example.org. `copyOf`: starts with the log and keys of those idle parts. */
export async function realParts(hsm: HsmKeysDeps['hsm'] = null, copyOf?: Layout): Promise<RealParts> {
  const running = await runningLedger(copyOf);
  const { layout } = running;
  const ledger = running.client();
  const log = pino({ level: 'silent' });
  const keysProcess = await runKeys(layout, ledger, log, undefined, hsm);
  const keys = createKeysClient(layout);
  const models = new ReadModels();
  const feed = await subscribeReadModels(ledger, models);
  let aheadMs = 0;
  const nowMs = (): number => Date.now() + aheadMs;
  const settings = settingsSchema.parse({ data: layout.root });
  const validator = createCertificateValidator(models, localValidation(nowMs), nowMs);
  const ca = createCertificateAuthority({ ledger, keys }, SETTINGS);
  const parts = {
    settings,
    layout,
    log,
    ledger,
    keys,
    models,
    feed,
    validator,
    ca,
    nowMs,
  };
  const asActor = (operator: string, reason = 'test'): Actor => ({
    actor: operator === 'cli' ? operator : `operator/${operator}`,
    reason,
    requestId: randomUUID(),
    atMs: nowMs(),
  });
  if (!copyOf) await usersService(parts).addDomain({ domain: 'example.org' }, asActor('cli'));
  return {
    parts,
    asActor,
    async addOperator(id, ...roles) {
      const account = { id, name: '', roles, passwordHash: NO_PASSWORD, mustChange: false };
      await createOperatorsService(parts).create(account, asActor('cli'));
    },
    advance(ms) {
      aheadMs += ms;
    },
    async stop() {
      await feed.stop();
      keys.close();
      await keysProcess.stop();
      await running.dispose();
    },
  };
}
