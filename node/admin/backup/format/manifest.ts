/**
 * The entries of a backup. The last one is the manifest, which the gateway signs.
 *
 * Anyone can encrypt to a public key, so age alone does not prove who made a backup. The manifest holds the digest of
 * all preceding entries and is signed with the gateway's event signing key.
 */
import { createHash, verify } from 'node:crypto';
import { z } from 'zod';
import { ed25519PublicKey, type Signer } from '#consensus/signing.ts';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { BackupError, damagedBackupError } from './backup-error.ts';

export const ENTRY = {
  /** Files of the data folder, by relative path. */
  data: 'data/',
  /** Numbered chunks of the log (consensus/log-copy.ts). */
  log: 'log/',
  settings: 'settings/sealgate.yaml',
  /** Files referenced by the settings, numbered as in the manifest. */
  named: 'settings/files/',
  manifest: 'manifest.json',
} as const;

export const BACKUP_FORMAT = 1;
const FINGERPRINT_CHARS = 32; // 128 bits, enough to rule out a second preimage.
/** Domain separation: no event or checkpoint starts with this prefix, so the signature is valid for nothing else. */
const SIGNATURE_PREFIX = 'sealgate backup manifest\n';

const referencedFileSchema = z.object({
  entry: z.array(z.union([z.string(), z.number()])).min(1),
  path: z.string(),
});

const manifestSchema = z.object({
  format: z.literal(BACKUP_FORMAT),
  name: z.string(),
  gateway: z.string(),
  hostname: z.string(),
  version: z.string(),
  madeAtMs: z.number(),
  position: z.string().regex(/^\d{1,20}$/),
  /** Raw Ed25519, base64url. */
  publicKey: z.base64url().length(43),
  /** SHA-256 of the tar stream before the manifest, hex. */
  digest: z.string(),
  /** Paths under `data/` whose files changed while being read. They are treated as absent. */
  withdrawn: z.array(z.string()),
  /** The inode that each trace journal had, by its path under `data/`. Absent up to release 0.3.0. */
  journalInodes: z.record(z.string(), z.number()).optional(),
  /** Files referenced by the settings. `inData` is the path relative to the data folder, if the file is inside it. */
  named: z.array(referencedFileSchema.extend({ inData: z.string().optional() })),
  /** Files referenced by the settings but not included in the backup. */
  leftOut: z.array(referencedFileSchema),
});

export type Manifest = z.infer<typeof manifestSchema>;

const signedSchema = z.object({ manifest: z.string(), signature: z.base64url() });

export function signManifest(manifest: Manifest, signer: Signer): Buffer {
  const text = JSON.stringify(manifest);
  const signature = Buffer.from(signer.sign(Buffer.from(SIGNATURE_PREFIX + text))).toString('base64url');
  return Buffer.from(JSON.stringify({ manifest: text, signature }));
}

/** Parses and verifies the manifest. `digest` is the hash of everything read before it. */
export function verifyManifest(bytes: Buffer, digest: string): Manifest {
  const signed = signedSchema.safeParse(parseJsonOrNull(bytes.toString('utf8')));
  if (!signed.success) throw damagedBackupError('its manifest cannot be read');
  const json = parseJsonOrNull(signed.data.manifest) as { format?: number } | null;
  if ((json?.format ?? 0) > BACKUP_FORMAT)
    throw new BackupError('A newer version of Sealgate made this backup. Install that version first.');
  const { data: manifest } = manifestSchema.safeParse(json);
  if (!manifest) throw damagedBackupError('its manifest cannot be read');
  const key = ed25519PublicKey(Buffer.from(manifest.publicKey, 'base64url'));
  const signature = Buffer.from(signed.data.signature, 'base64url');
  if (
    manifest.digest !== digest ||
    !verify(null, Buffer.from(SIGNATURE_PREFIX + signed.data.manifest), key, signature)
  )
    throw new BackupError('This backup was changed after the gateway signed it. Do not use it.');
  return manifest;
}

/** The fingerprint that an operator notes down to authenticate this gateway's backups later. */
export function signerFingerprint(publicKey: Uint8Array): string {
  return createHash('sha256').update(publicKey).digest('hex').slice(0, FINGERPRINT_CHARS);
}
