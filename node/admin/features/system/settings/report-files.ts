/** The part of a gateway's settings report that covers passwords, CA files and the other files that its settings name. */
import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { z } from 'zod';
import { sharedCertificatePath } from '#node/pki/tls/shared-certificate-file.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { readCaFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { choosePasswordFile, mayExist } from '#node/platform/config/stored-secrets.ts';
import { listSecretUses, readSecret, type SecretUse } from './list-secrets.ts';

export const reportEntrySchema = z.object({
  source: z.string(),
  /** An entry without a digest is not compared. */
  digest: z.string().optional(),
  /** Like `digest`, but the same whether a secret comes from an own file or from the vault. Older versions lack it. */
  effectiveDigest: z.string().optional(),
  /** The gateway has no such file. That is a problem if it is `required`, or if another gateway has one. */
  lacks: z.enum(['required', 'optional']).optional(),
});

export type ReportEntry = z.infer<typeof reportEntrySchema>;

export const hashValue = (value: unknown): string => hash('sha256', JSON.stringify(value));

/** `value` is null if the gateway has no such file. */
function toEntry(value: unknown, { isRequired = false } = {}): ReportEntry {
  const lacks = isRequired ? 'required' : 'optional';
  return { source: 'file', digest: hashValue(value), ...(value === null && { lacks }) };
}

function readTrustedCas(path: string | undefined): string | null {
  try {
    return path === undefined ? null : readCaFile(path).replace(/\s+/g, '');
  } catch {
    return 'unreadable';
  }
}

function toCaEntry({ ownFile, storedFile }: SecretUse): ReportEntry {
  const content = readSecret('cas', ownFile ?? storedFile);
  const cas = content?.toString().replace(/\s+/g, '') || null;
  const { digest: effectiveDigest, ...entry } = toEntry(cas, { isRequired: ownFile !== undefined });
  return { ...entry, digest: hashValue(readTrustedCas(ownFile)), effectiveDigest };
}

/** `uses` have the same name. Several routes can use one server. */
function toPasswordEntry(uses: readonly SecretUse[]): ReportEntry {
  const files = uses.map(({ ownFile, storedFile }) => choosePasswordFile(ownFile, storedFile));
  const isRequired = uses.some((use) => use.isRequired);
  if (!files.every(mayExist)) return toEntry(null, { isRequired });
  try {
    const passwords = files.map((file) => readPasswordFile(file).replace(/[\r\n]+$/, ''));
    return passwords.includes('') ? toEntry(null, { isRequired }) : toEntry([...new Set(passwords)]);
  } catch {
    return { source: 'file' }; // The administrator may have given only `send` access to it.
  }
}

/** These stay on their machine: a key for its own name, a secret that `web` may not read, code, or a folder that others fill. */
function listHostFiles(running: Settings): Record<string, unknown> {
  const { receive, logs, validate, statusKeyFile, extensions } = running;
  const ifSet = (path: string | undefined): true | null => (path === undefined ? null : true);
  const hasSharedCertificate = existsSync(sharedCertificatePath(dataLayout(running.data), 'receive'));
  return {
    'receive.tlsCertificate': hasSharedCertificate || ifSet(receive.tlsCertificate),
    statusKeyFile: ifSet(statusKeyFile),
    'validate.listsFolder': ifSet(validate.listsFolder),
    'logs.tlsCaFile': readTrustedCas(logs.tlsCaFile),
    'logs.tlsCertificate': ifSet(logs.tlsCertificate),
    extensions: extensions.length === 0 ? null : extensions.map(({ sha256 }) => sha256.toLowerCase()).sort(),
  };
}

export function listFileEntries(running: Settings): [string, ReportEntry][] {
  const uses = listSecretUses(running);
  const passwords = Map.groupBy(
    uses.filter(({ kind }) => kind === 'password'),
    ({ name }) => name,
  );
  type Named = [string, ReportEntry];
  return [
    ...uses.filter(({ kind }) => kind === 'cas').map((use): Named => [use.name, toCaEntry(use)]),
    ...[...passwords].map(([name, group]): Named => [name, toPasswordEntry(group)]),
    ...Object.entries(listHostFiles(running)).map(([name, value]): Named => [name, toEntry(value)]),
  ];
}
