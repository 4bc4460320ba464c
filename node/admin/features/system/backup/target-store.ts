/** The store that a plan names; its secret is opened by `keys` for this one use. */
import type { BackupTarget } from '#domain/admin/backup/backup-plan.ts';
import type { BackupStore } from '#node/admin/backup/stores/backup-store.ts';
import { folderStore } from '#node/admin/backup/stores/folder-store.ts';
import { s3Store } from '#node/admin/backup/stores/s3-store.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';

export async function openTargetStore(
  { keys, settings }: Pick<ServiceDeps, 'keys' | 'settings'>,
  target: BackupTarget,
  stop: AbortSignal,
): Promise<BackupStore> {
  if (target.kind === 'folder') return folderStore(target.path);
  const secret = await keys.openToken({ purpose: 'server-password', token: target.secret });
  return s3Store({ ...target, ...settings.fetch, secretKey: Buffer.from(secret).toString('utf8') }, stop);
}
