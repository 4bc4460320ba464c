/** Users with real keys in a scratch log, as the key server sees them. */

import { createPublicKeysBackend } from '#node/partners/key-server/backend/public-keys.ts';
import type { PublicKeysPort } from '#node/partners/key-server/lookup/port.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { provisionOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

export const ALICE = 'alice@example.org';
/** Has certificates only. */
export const BERT = 'bert@example.org';

export interface PublishedUsers {
  readonly gateway: ScratchGateway;
  readonly models: ReadModels;
  readonly keys: PublicKeysPort;
  /** Call after recording further events. */
  update(): Promise<void>;
}

/** `nowMs`: the time of the lookups. */
export async function publishedUsers(nowMs: () => number = Date.now): Promise<PublishedUsers> {
  const gateway = await scratchGateway();
  const models = new ReadModels();
  const now = () => meta({ atMs: Date.now() });
  const authority = createCertificateAuthority(gateway.ports, SETTINGS);
  await authority.ensure(now());
  await authority.enrol({ address: ALICE, name: 'Alice Adams' }, now());
  await authority.enrol({ address: BERT, name: 'Bert' }, now());
  await provisionOpenPgpKey(gateway.ports, { address: ALICE, name: 'Alice Adams', language: 'en' }, now());
  const update = async (): Promise<void> => {
    for (const event of await gateway.events()) if (event.position > models.position) models.apply(event);
  };
  await update();
  return { gateway, models, keys: createPublicKeysBackend(models, nowMs), update };
}
