/** Revokes an OpenPGP key. One of our own keys then carries the revocation wherever it is published or sent. */

import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { exportDecider, exportStream } from '#domain/pki/keys/key-export.ts';
import {
  hasSuccessor,
  type KeyRevocationReason,
  keyRecordDecider,
  keyStream,
} from '#domain/pki/keys/key-record.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';
import { armourKeys } from '#node/formats/crypto/openpgp/armour.ts';
import { errorCode, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ExportedFile, RevocationReason } from './certificates-types.ts';
import { loadOpenPgpRenewal } from './lazy-openpgp.ts';

const KEY_ID_CHARS = 16;
const REASONS: Readonly<Record<RevocationReason, KeyRevocationReason>> = {
  unspecified: 'unspecified',
  keyCompromise: 'compromised',
  affiliationChanged: 'owner-left',
  superseded: 'superseded',
  cessationOfOperation: 'owner-left',
};

export async function revokeOpenPgp(
  deps: ServiceDeps,
  fingerprint: string,
  revocationReason: RevocationReason,
  actor: Actor,
): Promise<void> {
  const partnerKey = deps.models.partnerKeys.get(fingerprint);
  if (partnerKey) {
    await perform(
      deps,
      partnerKeyDecider,
      partnerKeyStream(fingerprint),
      { type: 'RevokePartnerKey' },
      actor,
    );
    return;
  }
  await revokeOwnKey(deps, fingerprint, REASONS[revocationReason], actor);
}

async function revokeOwnKey(
  deps: ServiceDeps,
  fingerprint: string,
  reason: KeyRevocationReason,
  actor: Actor,
): Promise<void> {
  // A key has one record per user. Records retired by a renewal are ignored.
  const records = deps.models.ownKeys.listByFingerprint(fingerprint).filter((key) => !hasSuccessor(key));
  if (records.length === 0) throw new AdminRefusal('unknown', 'certificates.notFound');
  const { revokeOpenPgpKey } = await loadOpenPgpRenewal();
  // A record from a diverged history may have other subkeys, which it must keep.
  const revokedKeys = new Map<string, Promise<Uint8Array | null>>();
  for (const { facts } of records) {
    const signer = { keyId: facts.keyId, publicKey: fromBase64Url(facts.publicKey), keys: deps.keys };
    const revokedKey = await memoised(revokedKeys, facts.publicKey, () =>
      revokeOpenPgpKey(signer, reason, actor.atMs).catch((error: unknown) => {
        if (errorCode(error) !== 'no-such-key') throw error;
        return null; // The primary key is kept elsewhere, so its holder must publish the revocation.
      }),
    );
    await recordRevocation(deps, { keyId: facts.keyId, reason, revokedKey }, actor);
  }
}

interface Revocation {
  readonly keyId: string;
  readonly reason: KeyRevocationReason;
  /** The public key with its revocation signature; null if the gateway cannot sign one. */
  readonly revokedKey: Uint8Array | null;
}

async function recordRevocation(
  deps: ServiceDeps,
  { keyId, reason, revokedKey }: Revocation,
  actor: Actor,
): Promise<void> {
  const command = { type: 'RevokeKey', reason } as const;
  const meta = metaForStep(actor, keyId);
  const record = (fields: { readonly publicKey?: string }): Promise<unknown> =>
    perform(deps, keyRecordDecider, keyStream(keyId), { ...command, ...fields }, meta);
  if (revokedKey === null) await record({});
  else
    await record({ publicKey: toBase64Url(revokedKey) }).catch((error: unknown) => {
      // A gateway that has not been upgraded cannot read that field. Revoke without it rather than wait.
      if (!(error instanceof AdminRefusal) || error.code !== 'not-writable') throw error;
      return record({});
    });
}

/**
 * Exports a revocation certificate for one of our OpenPGP keys, for safekeeping. Its holder can revoke the key even if
 * no gateway is left. It is the signature that `revoke` adds to the key, and contains no secret.
 */
export async function exportRevocation(
  deps: ServiceDeps,
  fingerprint: string,
  actor: Actor,
): Promise<ExportedFile> {
  const ownKey = deps.models.ownKeys.findByFingerprint(fingerprint);
  if (!ownKey) throw refusal('unknown');
  const { keyId, publicKey } = ownKey.facts;
  const { createRevocationSignature } = await loadOpenPgpRenewal();
  const signer = { keyId, publicKey: fromBase64Url(publicKey), keys: deps.keys };
  const revocation = await createRevocationSignature(signer, 'unspecified', actor.atMs).catch(
    (error: Error) => {
      if (errorCode(error) !== 'no-such-key') throw toRefusal(error);
      throw new AdminRefusal('not-exportable', 'certificates.revokeElsewhere');
    },
  );
  await perform(deps, exportDecider, exportStream(keyId), { type: 'RecordRevocationExport', keyId }, actor);
  return {
    fileName: `${fingerprint.slice(-KEY_ID_CHARS)}.revocation.asc`,
    mediaType: 'application/pgp-keys',
    bytes: armourKeys([revocation]),
  };
}
