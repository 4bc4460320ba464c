/**
 * Exports the keys that decrypt a user's old mail as one file: PKCS#12 for S/MIME, an OpenPGP keyring, or a ZIP of
 * both. Each exported key is recorded, and any required approval covers exactly the selected keys.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { exportDecider, exportStream } from '#domain/pki/keys/key-export.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { createZip, type NamedFile } from '#node/formats/zip/zip-file.ts';
import { getKnownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import { exportBaseName } from './certificate-export.ts';
import type { ExportedFile } from './certificates-types.ts';
import { isHsmKey, validateExportPassword } from './private-export.ts';
import { findRecoverableKeys, type RecoveryCandidate } from './recoverable-keys.ts';

export async function recoverKeys(
  deps: ServiceDeps,
  request: { address: string; keyIds: readonly string[]; password: string },
  actor: Actor,
): Promise<ExportedFile> {
  const address = parseAddressInput(request.address);
  const candidates = await findRecoverableKeys(deps, address);
  const selectedKeys = candidates.filter(({ row }) => request.keyIds.includes(row.keyId));
  if (selectedKeys.length === 0 || selectedKeys.length < new Set(request.keyIds).size)
    throw new AdminRefusal('unknown', 'certificates.neverDecrypted', { address });
  const hsmKey = selectedKeys.find(({ row }) => isHsmKey(deps.models, row.keyId));
  if (hsmKey)
    throw new AdminRefusal('not-exportable', 'certificates.recoveryKeyInHsm', { id: hsmKey.row.id });
  const keyIds = selectedKeys.map(({ row }) => row.keyId).sort();
  const about = { owner: address, key: selectedKeys.map(({ row }) => row.id).join(', ') };
  const action = { kind: 'export-private-key', about, boundInput: { keyIds } } as const;
  const password = await validateExportPassword(deps, action, request.password, actor);
  return withApproval(deps, action, actor, async () => {
    try {
      for (const { key, certificates } of selectedKeys)
        await recordExport(deps, key.facts.keyId, certificates, actor);
      await awaitReadModels(deps);
      return await bundleFiles(await exportKeyFiles(deps, selectedKeys, password, address), address);
    } catch (error) {
      throw toRefusal(error as Error);
    }
  });
}

async function recordExport(
  { ledger }: ServiceDeps,
  keyId: string,
  [newest]: RecoveryCandidate['certificates'],
  actor: Actor,
): Promise<void> {
  const certificate = newest?.facts.sha256 ?? '';
  const command = { type: 'RecordKeyExport' as const, keyId, certificate, at: actor.atMs };
  await execute(ledger, exportDecider, exportStream(keyId), command, metaForStep(actor, keyId));
}

async function exportKeyFiles(
  deps: ServiceDeps,
  selectedKeys: readonly RecoveryCandidate[],
  password: string,
  address: string,
): Promise<NamedFile[]> {
  const name = exportBaseName([address], '');
  const smime = selectedKeys.filter(({ certificates }) => certificates.length > 0);
  const openPgp = selectedKeys.filter(({ certificates }) => certificates.length === 0);
  const files: NamedFile[] = [];
  if (smime.length > 0) files.push({ name: `${name}.p12`, bytes: await exportPkcs12(deps, smime, password) });
  if (openPgp.length > 0)
    files.push({ name: `${name}.secret.asc`, bytes: await exportKeyring(deps, openPgp, password) });
  return files;
}

function exportPkcs12(
  { keys, models }: ServiceDeps,
  smimeKeys: readonly RecoveryCandidate[],
  password: string,
): Promise<Uint8Array> {
  const issuers = smimeKeys
    .flatMap(({ certificates }) => certificates)
    .flatMap(({ facts }) => getKnownIssuerChain(models, readCertificate(fromBase64Url(facts.der))));
  return keys.exportPkcs12({
    keys: smimeKeys.map(({ key, certificates }) => ({
      keyId: key.facts.keyId,
      certificates: certificates.map(({ facts }) => Buffer.from(facts.der, 'base64url')),
      friendlyName: toFriendlyName(certificates[0]!),
    })),
    caCertificates: [...new Map(issuers.map((issuer) => [issuer.sha256, issuer.der])).values()],
    password,
  });
}

async function exportKeyring(
  { keys }: ServiceDeps,
  openPgpKeys: readonly RecoveryCandidate[],
  passphrase: string,
): Promise<Uint8Array> {
  const secretKeys: Uint8Array[] = [];
  for (const { key } of openPgpKeys) {
    const publicKey = Buffer.from(key.facts.publicKey, 'base64url');
    secretKeys.push(await keys.exportOpenPgp({ keyId: key.facts.keyId, publicKey, passphrase }));
  }
  return writeArmour('PRIVATE KEY BLOCK', Buffer.concat(secretKeys));
}

/** NSS requires one friendly name per subject, shared by all of its certificates and by no others. */
const toFriendlyName = ({ facts }: KnownCertificate): string => facts.addresses[0] ?? facts.subject;

const MEDIA_TYPES = { p12: 'application/x-pkcs12', asc: 'application/pgp-keys' } as const;

async function bundleFiles(files: readonly NamedFile[], address: string): Promise<ExportedFile> {
  const [first, second] = files;
  if (first && !second) {
    const mediaType = first.name.endsWith('.p12') ? MEDIA_TYPES.p12 : MEDIA_TYPES.asc;
    return { fileName: first.name, mediaType, bytes: first.bytes };
  }
  const fileName = `${exportBaseName([address], '')}.zip`;
  return { fileName, mediaType: 'application/zip', bytes: await createZip(files) };
}
