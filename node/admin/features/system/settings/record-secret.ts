/**
 * Records that this gateway takes over a password or CAs from another. The record waits for the event log like an edit of
 * `sealgate.yaml` (file-edits.ts).
 */
import { randomUUID, X509Certificate } from 'node:crypto';
import type { ChangedEntry } from '#domain/admin/setup/settings-record.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { detectFileEdits } from './file-edits.ts';
import { openPendingEdits } from './file-edits-state.ts';
import { listCertificates, listSecretUses, readSecret } from './list-secrets.ts';
import type { VaultSecret } from './secret-vault.ts';

const VALUE_CHARS_MAX = 75_000; // An event has at most 1 MiB.

function describeCa(pem: string): string {
  try {
    const { subject = '', fingerprint256 } = new X509Certificate(pem);
    return `${subject.replaceAll('\n', ', ')} (SHA-256 ${fingerprint256})`;
  } catch {
    return 'an unreadable certificate';
  }
}

const describeCas = (content: Buffer | null): string =>
  listCertificates(content?.toString() ?? '')
    .map((pem) => `- ${JSON.stringify(describeCa(pem))}`)
    .join('\n')
    .slice(0, VALUE_CHARS_MAX)
    .toWellFormed();

/** Call it before `storedFile` is replaced, so that a crash cannot leave the change unrecorded. */
export function recordReceivedSecret(
  deps: Pick<ServiceDeps, 'settings' | 'layout'>,
  storedFile: string,
  { content, gateway }: VaultSecret,
): void {
  const use = listSecretUses(deps.settings).find((item) => item.storedFile === storedFile);
  const { name, kind } = use ?? ({ name: 'a password that is not in use', kind: 'password' } as const);
  const previous = readSecret('password', storedFile); // Reads the file unchanged, whatever its kind.
  const entry: ChangedEntry =
    kind === 'cas'
      ? { name, before: describeCas(previous), after: describeCas(content) }
      : { name, before: previous ? '# The previous password' : '', after: '# A new password' };
  if (entry.before === entry.after) return;
  detectFileEdits(deps);
  const reason = `received from ${gateway}`;
  openPendingEdits(deps.layout).add({ requestId: randomUUID(), atMs: Date.now(), reason, entries: [entry] });
}
