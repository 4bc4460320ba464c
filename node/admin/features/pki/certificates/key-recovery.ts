/**
 * Exports the keys that decrypt a user's old mail as one file: PKCS#12 for S/MIME, an OpenPGP keyring, or a ZIP of
 * both. Each exported key is recorded, and any required approval covers exactly the selected keys. `reach` says how a
 * key applies to the address: as the user's own, by assignment, or for the whole domain.
 */

import { fromBase64Url, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { exportDecider, exportStream } from '#domain/pki/keys/key-export.ts';
import { keyAssignmentStream } from '#domain/pki/partners/key-assignments.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  effectiveNowMs,
  type ServiceDeps,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { createZip, type NamedFile } from '#node/formats/zip/zip-file.ts';
import { findAssignedKeys, listCertifiedKeys } from '#node/pki/ca/certified-keys.ts';
import { getKnownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import { exportBaseName } from './certificate-export.ts';
import type { ExportedFile, RecoverableKey } from './certificates-types.ts';
import { fingerprintFromId } from './known-certificates.ts';
import { loadOpenPgpKeys } from './lazy-openpgp.ts';
import { isHsmKey, validateExportPassword } from './private-export.ts';

interface RecoveryCandidate {
  readonly row: RecoverableKey;
  readonly key: OwnKey;
  /** For S/MIME; latest expiry first. */
  readonly certificates: readonly KnownCertificate[];
}

/**
 * Finds every private key that has ever been able to decrypt an address's mail: the user's and the domain's, including
 * retired and revoked ones, and any that an operator ever assigned to either. Signing-only keys are excluded.
 */
export async function findRecoverableKeys(deps: ServiceDeps, address: string): Promise<RecoveryCandidate[]> {
  const { models } = deps;
  const domain = address.slice(address.lastIndexOf('@') + 1);
  const candidates = new Map<string, RecoveryCandidate>();
  const addCandidate = async (
    candidate: Omit<RecoveryCandidate, 'row'>,
    reach: RecoverableKey['reach'],
  ): Promise<void> => {
    const { keyId } = candidate.key.facts;
    if (!candidates.has(keyId))
      candidates.set(keyId, {
        ...candidate,
        row: await toRow(candidate, reach, address, effectiveNowMs(deps)),
      });
  };
  const addKeysOwnedBy = async (owner: string, reach: RecoverableKey['reach']): Promise<void> => {
    for (const candidate of findSmimeDecryptionKeys(deps, owner)) await addCandidate(candidate, reach);
    for (const key of models.ownKeys.listByAddress(owner))
      if (isOpenPgpDecryptionKey(key)) await addCandidate({ key, certificates: [] }, reach);
  };
  await addKeysOwnedBy(address, 'person');
  for (const [target, reach] of [
    [address, 'address'],
    [domain, 'domain'],
  ] as const) {
    for (const id of await loadAssignedKeyIds(deps, target)) {
      const fingerprint = fingerprintFromId(id);
      const owners = models.certificates.get(fingerprint)?.facts.addresses ?? [];
      for (const candidate of owners.flatMap((owner) => findSmimeDecryptionKeys(deps, owner)))
        if (candidate.certificates.some(({ facts }) => facts.sha256 === fingerprint))
          await addCandidate(candidate, reach);
      for (const { key, certificate } of findAssignedKeys(models, fingerprint, domain))
        if (key.facts.usage !== 'sign') await addCandidate({ key, certificates: [certificate] }, reach);
      const key = id.startsWith('openpgp/') ? models.ownKeys.findByFingerprint(fingerprint) : null;
      if (key && isOpenPgpDecryptionKey(key)) await addCandidate({ key, certificates: [] }, reach);
    }
  }
  await addKeysOwnedBy(domainKeysAddress(domain), 'domain');
  return [...candidates.values()];
}

const isOpenPgpDecryptionKey = ({ facts }: OwnKey): boolean =>
  facts.technology === 'openpgp' && facts.usage !== 'sign';

/** A recertified key has several certificates. */
function findSmimeDecryptionKeys({ models }: ServiceDeps, address: string): Omit<RecoveryCandidate, 'row'>[] {
  const decryptionKeys = listCertifiedKeys(models, address).filter(({ certificate }) =>
    certificate.facts.usages.includes('encrypt'),
  );
  const byKey = Map.groupBy(decryptionKeys, ({ key }) => key);
  return [...byKey].map(([key, pairs]) => ({
    key,
    certificates: pairs
      .map(({ certificate }) => certificate)
      .sort((a, b) => b.facts.notAfter - a.facts.notAfter),
  }));
}

/** The IDs of all keys ever assigned to an address or domain. */
async function loadAssignedKeyIds({ ledger }: ServiceDeps, target: string): Promise<Set<string>> {
  const events = await ledger.readStream(keyAssignmentStream(target));
  return new Set(
    events
      .filter(({ kind }) => kind === 'KeyAssigned')
      .map(({ payload }) => (parseCanonicalJson(payload) as { key: string }).key),
  );
}

async function toRow(
  { key, certificates }: Omit<RecoveryCandidate, 'row'>,
  reach: RecoverableKey['reach'],
  address: string,
  nowMs: number,
): Promise<RecoverableKey> {
  const otherAddresses = (addresses: readonly string[]): string[] =>
    [...new Set(addresses)].filter((other) => other.toLowerCase() !== address.toLowerCase());
  const { keyId, fingerprint, publicKey } = key.facts;
  const [newest] = certificates;
  if (newest) {
    const { sha256, subject } = newest.facts;
    return {
      keyId,
      id: `smime/${sha256}`,
      name: subject,
      fromMs: Math.min(...certificates.map(({ facts }) => facts.notBefore)),
      untilMs: newest.facts.notAfter,
      state: key.status === 'active' && newest.status === 'revoked' ? 'revoked' : key.status,
      reach,
      alsoFor: otherAddresses(certificates.flatMap(({ facts }) => facts.addresses)),
    };
  }
  const { describeKey } = await loadOpenPgpKeys();
  const description = await describeKey(fromBase64Url(publicKey), nowMs);
  return {
    keyId,
    id: `openpgp/${fingerprint}`,
    name: description.userIds[0] ?? description.fingerprint,
    fromMs: description.createdAtMs,
    untilMs: description.expiresAtMs,
    state: key.status,
    reach,
    alsoFor: otherAddresses(description.addresses),
  };
}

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
  { keys, models }: ServiceDeps,
  selectedKeys: readonly RecoveryCandidate[],
  password: string,
  address: string,
): Promise<NamedFile[]> {
  const files: NamedFile[] = [];
  const name = exportBaseName([address], '');
  const smime = selectedKeys.filter(({ certificates }) => certificates.length > 0);
  if (smime.length > 0) {
    const issuers = smime.flatMap(({ certificates }) =>
      certificates.flatMap(({ facts }) =>
        getKnownIssuerChain(models, readCertificate(fromBase64Url(facts.der))),
      ),
    );
    const bytes = await keys.exportPkcs12({
      keys: smime.map(({ key, certificates }) => ({
        keyId: key.facts.keyId,
        certificates: certificates.map(({ facts }) => Buffer.from(facts.der, 'base64url')),
        friendlyName: toFriendlyName(certificates[0]!),
      })),
      caCertificates: [...new Map(issuers.map((issuer) => [issuer.sha256, issuer.der])).values()],
      password,
    });
    files.push({ name: `${name}.p12`, bytes });
  }
  const keyrings: Uint8Array[] = [];
  for (const { key, certificates } of selectedKeys) {
    if (certificates.length > 0) continue;
    const { keyId } = key.facts;
    const publicKey = Buffer.from(key.facts.publicKey, 'base64url');
    keyrings.push(await keys.exportOpenPgp({ keyId, publicKey, passphrase: password }));
  }
  if (keyrings.length > 0) {
    const bytes = writeArmour('PRIVATE KEY BLOCK', Buffer.concat(keyrings));
    files.push({ name: `${name}.secret.asc`, bytes });
  }
  return files;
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
