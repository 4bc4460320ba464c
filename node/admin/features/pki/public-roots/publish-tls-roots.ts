/** Writes the TLS roots to the file that all processes of this gateway read. */
import { readFile, stat } from 'node:fs/promises';
import type { PublicRoots } from '#domain/pki/certificates/public-roots.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { TlsRoot } from '#node/platform/levels/tls-roots.ts';
import { loadEffectiveStore } from './root-stores.ts';

/** A distrusted root stays in the file after its removal, because a cross-certificate could still vouch for it. */
function toTlsRoots({ roots, removed, distrustedKeys }: PublicRoots): TlsRoot[] {
  return [...roots, ...removed].flatMap((root) => {
    const { der, publicKeySha256, distrustAfter } = root;
    const isDistrusted = distrustedKeys.includes(publicKeySha256);
    const isActive = roots.includes(root) && !root.needsApproval;
    return isDistrusted || isActive ? [{ der, publicKeySha256, distrustAfter, isDistrusted }] : [];
  });
}

/** Returns a function that brings the file up to date, also if it was damaged or deleted. It is cheap if nothing has changed. */
export function createTlsRootsPublisher(deps: Pick<ServiceDeps, 'models' | 'layout'>): () => Promise<void> {
  let published: PublicRoots | undefined;
  let publishedCtimeMs: number | undefined;
  return async () => {
    const { models, layout } = deps;
    const { store } = models.tlsRoots;
    const stats = await stat(layout.tlsRoots).catch(() => null);
    if (stats && store === published && stats.ctimeMs === publishedCtimeMs) return;
    const existing = await readFile(layout.tlsRoots, 'utf8').catch(() => null);
    const text = JSON.stringify(toTlsRoots(await loadEffectiveStore(models, 'tls')));
    if (existing !== text) writeDurable(layout.tlsRoots, text);
    published = store;
    publishedCtimeMs = (await stat(layout.tlsRoots)).ctimeMs;
  };
}
