/**
 * Keeps this gateway's passwords and CA files in step with the vault (docs/development/adr/0018-settings.md). The
 * most recent change wins, on whichever gateway it was made.
 */
import { join } from 'node:path';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { isUnavailable } from '#node/storage/ledger/execute.ts';
import { type LocalSecret, LocalSecrets } from './local-secrets.ts';
import { recordReceivedSecret } from './record-secret.ts';
import { createSecretVault, type SecretVersion, type VaultSecret } from './secret-vault.ts';

type SharingDeps = Pick<ServiceDeps, 'settings' | 'layout' | 'ledger' | 'keys' | 'log'>;

/** The version to write to the vault, or null if the vault is up to date. */
function findUpdate(local: LocalSecret, shared: SecretVersion | null): SecretVersion | null {
  if (shared === null) return local.content.length > 0 ? local : null;
  if (local.changedAtMs > shared.changedAtMs) return local;
  // Another gateway has withdrawn its CA file, but this one still names one.
  const isStillNamed = local.isOwn && local.content.length > 0 && shared.content.length === 0;
  return isStillNamed ? { content: local.content, changedAtMs: shared.changedAtMs + 1 } : null;
}

/** Returns a function that runs one round. Without a majority, it only installs what has already arrived. */
export function createSecretSharing({
  settings,
  layout,
  ledger,
  keys,
  log,
}: SharingDeps): () => Promise<void> {
  const vault = createSecretVault(ledger.vault, keys, settings.node);
  const problems = new Map<string, string>();
  /** A file that cannot be written is tried in every round, but recorded only once. */
  const recorded = new WeakSet<VaultSecret>();
  let opened: LocalSecrets | null = null;

  async function synchronise(secrets: LocalSecrets, name: string, isInVault: boolean): Promise<void> {
    if (secrets.read(name) === null && !isInVault) return;
    const shared = await vault.get(name);
    const local = secrets.read(name); // An operator may have entered a password meanwhile.
    const update = local && findUpdate(local, shared);
    if (update) await vault.replace(name, shared, update);
    else if (shared) secrets.adopt(name, local, shared, () => recordOnce(name, shared));
    problems.delete(name);
  }

  function recordOnce(name: string, shared: VaultSecret): void {
    if (!recorded.has(shared)) recordReceivedSecret({ settings, layout }, join(layout.root, name), shared);
    recorded.add(shared);
  }

  function reportProblem(name: string, error: unknown): void {
    const { message } = error as Error;
    if (isUnavailable(error) || problems.get(name) === message) return;
    problems.set(name, message);
    log.error({ file: name, error: message }, 'cannot share a password or CA file');
  }

  return async () => {
    opened ??= new LocalSecrets(settings, layout, (await ledger.identity()).clusterId);
    const secrets = opened;
    const inVault = new Set(await vault.names());
    // A later version may share other kinds of file.
    const names = [...new Set([...inVault, ...secrets.names()])].filter((name) => secrets.isKnownName(name));
    for (const name of names)
      await synchronise(secrets, name, inVault.has(name)).catch((error) => reportProblem(name, error));
  };
}
