/** The effective state of the two root stores. The one for TLS is always on, and shares the other's update settings. */

import {
  CCADB_TLS_URL,
  CCADB_URL,
  diffRootList,
  type PublicRoots,
  publicRootsDecider,
  type RootList,
  type RootPurpose,
} from '#domain/pki/certificates/public-roots.ts';
import { distrustedKeys } from '#node/pki/validation/public-trust.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { loadShippedList, loadShippedSummary } from './root-lists.ts';

export function getRecordedStore(models: ReadModels, purpose: RootPurpose): PublicRoots {
  const { store } = models.publicRoots;
  if (purpose === 'smime') return store;
  const { additions, url } = store.settings;
  const settings = { enabled: true, additions, url: url === CCADB_URL ? CCADB_TLS_URL : url };
  return { ...models.tlsRoots.store, settings };
}

/** Uses the shipped list until one is recorded, so that an upgrade alone does not raise the log format. */
export async function loadEffectiveStore(models: ReadModels, purpose: RootPurpose): Promise<PublicRoots> {
  const store = getRecordedStore(models, purpose);
  if (store.origin !== null) return store;
  const list = await loadShippedList(purpose);
  const { origin } = list;
  return publicRootsDecider.evolve(store, {
    type: 'PublicRootsUpdated',
    origin,
    ...diffRootList(store, list),
    at: origin.asOf,
  });
}

/** A CA that is distrusted in the certificate list is distrusted for S/MIME only. */
export const getDistrustedKeys = (models: ReadModels, purpose: RootPurpose): ReadonlySet<string> =>
  purpose === 'smime' ? distrustedKeys(models) : new Set(models.tlsRoots.store.distrustedKeys);

/** Marks the roots that need approval if they are new: all of them if so configured, else those that Mozilla has removed. */
export async function markForApproval(
  models: ReadModels,
  purpose: RootPurpose,
  list: RootList,
): Promise<RootList> {
  const { removed } = await loadShippedSummary(purpose);
  const requiresApprovalForAll = models.publicRoots.store.settings.additions === 'approved';
  return { ...list, needApproval: requiresApprovalForAll ? list.roots.map(({ sha256 }) => sha256) : removed };
}

/**
 * The update that this release brings, if any. A list with a later date may be a recent copy of an old one, so it still
 * loses the roots that Mozilla has removed, unless an operator has approved them.
 */
export async function findShippedUpdate(models: ReadModels, purpose: RootPurpose): Promise<RootList | null> {
  const { asOf, removed } = await loadShippedSummary(purpose);
  const { origin, newestAsOf, roots, approved } = getRecordedStore(models, purpose);
  if (origin === null || asOf > newestAsOf)
    return markForApproval(models, purpose, await loadShippedList(purpose));
  const remaining = roots.filter(
    ({ sha256, needsApproval }) => !removed.includes(sha256) || needsApproval || approved.includes(sha256),
  );
  return remaining.length < roots.length ? { origin, roots: remaining } : null;
}
