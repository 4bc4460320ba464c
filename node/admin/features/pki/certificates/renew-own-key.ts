/** Renews an OpenPGP key of ours because an operator wants it: partners encrypt to another subkey, and know the key as before. */

import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  metaOf,
  refusal,
  type ServiceDeps,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import { oneOpenPgpRenewal } from './lazy-openpgp.ts';

export async function renewOwnKey(deps: ServiceDeps, fingerprint: string, by: Actor): Promise<void> {
  const records = deps.models.ownKeys.allOfFingerprint(fingerprint);
  if (records.length === 0) throw refusal('unknown');
  if (records.some(({ facts }) => facts.owner.kind !== 'person'))
    throw new AdminRefusal('not-allowed', 'Nobody encrypts to this key: it only certifies others.');
  const { renewOpenPgpKey: renewOneOpenPgp } = await oneOpenPgpRenewal();
  const keyIds = records.filter(({ status }) => status === 'active').map(({ facts }) => facts.keyId);
  const isDone = await renewOneOpenPgp(deps, keyIds, metaOf(by)).catch((error: Error) => {
    if (errorCode(error) !== 'no-such-key') throw toRefusal(error);
    throw new AdminRefusal(
      'not-allowed',
      'The secret of its primary key is kept elsewhere. Add a subkey there, and import the key again.',
    );
  });
  if (!isDone) throw refusal('revoked');
  await awaitReadModels(deps);
}
