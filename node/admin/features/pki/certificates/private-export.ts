/**
 * Exports a user's private key as PKCS#12 or an OpenPGP secret key. The file is password-protected, may require
 * four-eyes approval, and the export is recorded before the file is returned.
 */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { exportDecider, exportStream } from '#domain/pki/keys/key-export.ts';
import {
  type GuardedAction,
  requestApproval,
  withApproval,
} from '#node/admin/features/access/approvals/require-approval.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { getKnownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import { exportBaseName } from './certificate-export.ts';
import type { ExportedFile } from './certificates-types.ts';
import { fingerprintFromId } from './known-certificates.ts';

const PASSWORD_CHARS_MIN = 8; // It protects private keys in transit to another program.

/** Validates the export password. An empty one requests approval if that is needed, and exports nothing. */
export async function validateExportPassword(
  deps: ServiceDeps,
  action: GuardedAction,
  password: string,
  actor: Actor,
): Promise<string> {
  if (password === '') await requestApproval(deps, action, actor);
  if ([...password].length >= PASSWORD_CHARS_MIN) return password;
  throw new AdminRefusal('malformed', 'certificates.shortPassword', { min: PASSWORD_CHARS_MIN });
}

export async function exportPrivateKey(
  deps: ServiceDeps,
  { id, password }: { id: string; password: string },
  actor: Actor,
): Promise<ExportedFile> {
  const { keyId, certificate, owner, exportFile } = findExportableKey(deps, id);
  const action = { kind: 'export-private-key', about: { key: id, owner } } as const;
  await validateExportPassword(deps, action, password, actor);
  return withApproval(deps, action, actor, async () => {
    const command = { type: 'RecordKeyExport', keyId, certificate } as const;
    await perform(deps, exportDecider, exportStream(keyId), command, actor);
    return exportFile(password).catch(throwRefusal);
  });
}

export function isHsmKey({ ownKeys }: ServiceDeps['models'], keyId: string): boolean {
  return ownKeys.get(keyId)?.facts.resident !== undefined;
}

interface ExportableKey {
  readonly keyId: string;
  /** The certificate's ID in the event log; empty for an OpenPGP key. */
  readonly certificate: string;
  readonly owner: string;
  exportFile(password: string): Promise<ExportedFile>;
}

function findExportableKey(deps: ServiceDeps, id: string): ExportableKey {
  const fingerprint = fingerprintFromId(id);
  const key = findSmimeKey(deps, fingerprint) ?? findOpenPgpKey(deps, fingerprint);
  if (!key) throw new AdminRefusal('not-exportable', 'certificates.keyNotExportable');
  if (isHsmKey(deps.models, key.keyId)) throw new AdminRefusal('not-exportable', 'certificates.keyInHsm');
  return key;
}

function findSmimeKey({ models, keys }: ServiceDeps, fingerprint: string): ExportableKey | null {
  const certificate = models.certificates.get(fingerprint);
  if (!certificate?.facts.keyId || certificate.facts.usages.includes('ca')) return null;
  const { keyId, addresses } = certificate.facts;
  return {
    keyId,
    certificate: fingerprint,
    owner: addresses.join(', '),
    async exportFile(password) {
      const leaf = readCertificate(fromBase64Url(certificate.facts.der));
      const caCertificates = getKnownIssuerChain(models, leaf).map(({ der }) => der);
      const friendlyName = addresses[0] ?? certificate.facts.subject;
      const bytes = await keys.exportPkcs12({
        keys: [{ keyId, certificates: [leaf.der], friendlyName }],
        caCertificates,
        password,
      });
      const fileName = `${exportBaseName(addresses, fingerprint)}.p12`;
      return { fileName, mediaType: 'application/x-pkcs12', bytes };
    },
  };
}

function findOpenPgpKey({ models, keys }: ServiceDeps, fingerprint: string): ExportableKey | null {
  const ownKey = models.ownKeys.findByFingerprint(fingerprint);
  if (ownKey?.facts.owner.kind !== 'person') return null;
  const { keyId, owner } = ownKey.facts;
  const publicKey = Buffer.from(ownKey.facts.publicKey, 'base64url');
  return {
    keyId,
    certificate: '',
    owner: owner.address,
    async exportFile(passphrase) {
      const secretKey = await keys.exportOpenPgp({ keyId, publicKey, passphrase });
      const bytes = writeArmour('PRIVATE KEY BLOCK', secretKey);
      const fileName = `${exportBaseName([owner.address], fingerprint)}.secret.asc`;
      return { fileName, mediaType: 'application/pgp-keys', bytes };
    },
  };
}
