/**
 * The revocation of an OpenPGP key of ours as a file, for a safe: whoever has it can tell the world that the key is not to be
 * used any more, also when no gateway is left that could. It is what `revoke` puts into the key, and holds no secret.
 */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { exportDecider, exportStream } from '#domain/pki/keys/key-export.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, refusal, type ServiceDeps, toRefusal } from '#node/admin/server/api/service-deps.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import type { ExportedFile } from './certificates-types.ts';
import { openPgpKeys, openPgpRenewal } from './lazy-openpgp.ts';

export async function exportRevocation(
  deps: ServiceDeps,
  fingerprint: string,
  by: Actor,
): Promise<ExportedFile> {
  const own = deps.models.ownKeys.ofFingerprint(fingerprint);
  if (!own) throw refusal('unknown');
  const { keyId, publicKey } = own.facts;
  const { revocationOf } = await openPgpRenewal();
  const signer = { keyId, publicKey: fromBase64Url(publicKey), keys: deps.keys };
  const revocation = await revocationOf(signer, 'unspecified', by.atMs).catch((error: Error) => {
    if (errorCode(error) !== 'no-such-key') throw toRefusal(error);
    throw new AdminRefusal(
      'not-exportable',
      'The secret of its primary key is kept elsewhere: only there a revocation can be made.',
    );
  });
  const command = { type: 'RecordRevocationExport' as const, keyId, at: by.atMs };
  await perform(deps, exportDecider, exportStream(keyId), command, by);
  const { armourKeys } = await openPgpKeys();
  return {
    fileName: `${fingerprint.slice(-16)}.revocation.asc`,
    mediaType: 'application/pgp-keys',
    bytes: armourKeys([revocation]),
  };
}
