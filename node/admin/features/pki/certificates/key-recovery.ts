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
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  clockOf,
  type ServiceDeps,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { certifiedKeys, keysOfAssigned } from '#node/pki/ca/certified-keys.ts';
import { knownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import { exportName } from './certificate-export.ts';
import type { ExportedFile, RecoverableKey } from './certificates-types.ts';
import { fingerprintIn } from './known-certificates.ts';
import { openPgpKeys } from './lazy-openpgp.ts';
import { passwordFor, staysInHsm } from './private-export.ts';
import { type NamedFile, zipOf } from './zip-file.ts';

interface FoundKey {
  readonly row: RecoverableKey;
  readonly key: OwnKey;
  /** For S/MIME; latest expiry first. */
  readonly certificates: readonly KnownCertificate[];
}

/**
 * Finds every private key that has ever been able to decrypt an address's mail: the user's and the domain's, including
 * retired and revoked ones, and any that an operator ever assigned to either. Signing-only keys are excluded.
 */
export async function recoverableKeys(deps: ServiceDeps, address: string): Promise<FoundKey[]> {
  const { models } = deps;
  const domain = address.slice(address.lastIndexOf('@') + 1);
  const found = new Map<string, FoundKey>();
  const add = async (item: Omit<FoundKey, 'row'>, reach: RecoverableKey['reach']): Promise<void> => {
    const { keyId } = item.key.facts;
    if (!found.has(keyId))
      found.set(keyId, { ...item, row: await rowOf(item, reach, address, clockOf(deps)) });
  };
  const addOwn = async (owner: string, reach: RecoverableKey['reach']): Promise<void> => {
    for (const item of smimeKeys(deps, owner)) await add(item, reach);
    for (const key of models.ownKeys.ofAddress(owner))
      if (isOpenPgpDecryptionKey(key)) await add({ key, certificates: [] }, reach);
  };
  await addOwn(address, 'person');
  for (const [target, reach] of [
    [address, 'address'],
    [domain, 'domain'],
  ] as const) {
    for (const id of await everAssigned(deps, target)) {
      const fingerprint = fingerprintIn(id);
      const owners = models.certificates.get(fingerprint)?.facts.addresses ?? [];
      for (const item of owners.flatMap((owner) => smimeKeys(deps, owner)))
        if (item.certificates.some(({ facts }) => facts.sha256 === fingerprint)) await add(item, reach);
      for (const { key, certificate } of keysOfAssigned(models, fingerprint, domain))
        if (key.facts.usage !== 'sign') await add({ key, certificates: [certificate] }, reach);
      const key = id.startsWith('openpgp/') ? models.ownKeys.ofFingerprint(fingerprint) : null;
      if (key && isOpenPgpDecryptionKey(key)) await add({ key, certificates: [] }, reach);
    }
  }
  await addOwn(domainKeysAddress(domain), 'domain');
  return [...found.values()];
}

const isOpenPgpDecryptionKey = ({ facts }: OwnKey): boolean =>
  facts.technology === 'openpgp' && facts.usage !== 'sign';

/** A recertified key has several certificates. */
function smimeKeys({ models }: ServiceDeps, address: string): Omit<FoundKey, 'row'>[] {
  const decrypting = certifiedKeys(models, address).filter(({ certificate }) =>
    certificate.facts.usages.includes('encrypt'),
  );
  const byKey = Map.groupBy(decrypting, ({ key }) => key);
  return [...byKey].map(([key, pairs]) => ({
    key,
    certificates: pairs
      .map(({ certificate }) => certificate)
      .sort((a, b) => b.facts.notAfter - a.facts.notAfter),
  }));
}

/** The IDs of all keys ever assigned to an address or domain. */
async function everAssigned({ ledger }: ServiceDeps, target: string): Promise<Set<string>> {
  const events = await ledger.readStream(keyAssignmentStream(target));
  return new Set(
    events
      .filter(({ kind }) => kind === 'KeyAssigned')
      .map(({ payload }) => (parseCanonicalJson(payload) as { key: string }).key),
  );
}

async function rowOf(
  { key, certificates }: Omit<FoundKey, 'row'>,
  reach: RecoverableKey['reach'],
  address: string,
  nowMs: number,
): Promise<RecoverableKey> {
  const others = (addresses: readonly string[]): string[] =>
    [...new Set(addresses)].filter((item) => item.toLowerCase() !== address.toLowerCase());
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
      alsoFor: others(certificates.flatMap(({ facts }) => facts.addresses)),
    };
  }
  const { describeKey } = await openPgpKeys();
  const about = await describeKey(fromBase64Url(publicKey), nowMs);
  return {
    keyId,
    id: `openpgp/${fingerprint}`,
    name: about.userIds[0] ?? about.fingerprint,
    fromMs: about.createdAtMs,
    untilMs: about.expiresAtMs,
    state: key.status,
    reach,
    alsoFor: others(about.addresses),
  };
}

export async function recoverKeys(
  deps: ServiceDeps,
  request: { address: string; keyIds: readonly string[]; password: string },
  by: Actor,
): Promise<ExportedFile> {
  const address = addressOf(request.address);
  const all = await recoverableKeys(deps, address);
  const selectedKeys = all.filter(({ row }) => request.keyIds.includes(row.keyId));
  if (selectedKeys.length === 0 || selectedKeys.length < new Set(request.keyIds).size)
    throw new AdminRefusal('unknown', 'certificates.neverDecrypted', { address });
  const hsmKey = selectedKeys.find(({ row }) => staysInHsm(deps.models, row.keyId));
  if (hsmKey)
    throw new AdminRefusal('not-exportable', 'certificates.recoveryKeyInHsm', { id: hsmKey.row.id });
  const keyIds = selectedKeys.map(({ row }) => row.keyId).sort();
  const about = { owner: address, key: selectedKeys.map(({ row }) => row.id).join(', ') };
  const action = { act: 'export-private-key', about, exactly: { keyIds } } as const;
  const password = await passwordFor(deps, action, request.password, by);
  return withApproval(deps, action, by, async () => {
    try {
      for (const { key, certificates } of selectedKeys) await record(deps, key.facts.keyId, certificates, by);
      await awaitReadModels(deps);
      return await fileOf(await filesOf(deps, selectedKeys, password, address), address);
    } catch (error) {
      throw toRefusal(error as Error);
    }
  });
}

async function record(
  { ledger }: ServiceDeps,
  keyId: string,
  [newest]: FoundKey['certificates'],
  by: Actor,
): Promise<void> {
  const certificate = newest?.facts.sha256 ?? '';
  const command = { type: 'RecordKeyExport' as const, keyId, certificate, at: by.atMs };
  await execute(ledger, exportDecider, exportStream(keyId), command, metaForStep(by, keyId));
}

async function filesOf(
  { keys, models }: ServiceDeps,
  selectedKeys: readonly FoundKey[],
  password: string,
  address: string,
): Promise<NamedFile[]> {
  const files: NamedFile[] = [];
  const name = exportName([address], '');
  const smime = selectedKeys.filter(({ certificates }) => certificates.length > 0);
  if (smime.length > 0) {
    const issuers = smime.flatMap(({ certificates }) =>
      certificates.flatMap(({ facts }) =>
        knownIssuerChain(models, readCertificate(fromBase64Url(facts.der))),
      ),
    );
    const bytes = await keys.exportPkcs12({
      keys: smime.map(({ key, certificates }) => ({
        keyId: key.facts.keyId,
        certificates: certificates.map(({ facts }) => Buffer.from(facts.der, 'base64url')),
        friendlyName: nameFor(certificates[0]!),
      })),
      authorities: [...new Map(issuers.map((issuer) => [issuer.sha256, issuer.der])).values()],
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
    const bytes = writeArmour('PRIVATE KEY BLOCK', Buffer.concat(keyrings), true);
    files.push({ name: `${name}.secret.asc`, bytes });
  }
  return files;
}

/** NSS requires one friendly name per subject, shared by all of its certificates and by no others. */
const nameFor = ({ facts }: KnownCertificate): string => facts.addresses[0] ?? facts.subject;

const MEDIA_TYPES = { p12: 'application/x-pkcs12', asc: 'application/pgp-keys' } as const;

async function fileOf(files: readonly NamedFile[], address: string): Promise<ExportedFile> {
  const [only, another] = files;
  if (only && !another) {
    const mediaType = only.name.endsWith('.p12') ? MEDIA_TYPES.p12 : MEDIA_TYPES.asc;
    return { fileName: only.name, mediaType, bytes: only.bytes };
  }
  const fileName = `${exportName([address], '')}.zip`;
  return { fileName, mediaType: 'application/zip', bytes: await zipOf(files) };
}
