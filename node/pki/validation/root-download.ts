/** Whether the gateway downloads the lists of public roots. It never does in demo mode (`tryOut`). */

import { CCADB_URL } from '#domain/pki/certificates/public-roots.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ReadModels } from '#projections/read-models.ts';

export const canDownloadRoots = ({ tryOut }: Pick<Settings, 'tryOut'>): boolean =>
  !tryOut && process.env.SEALGATE_TEST_NO_ROOT_DOWNLOAD === undefined;

/** Null if downloads are off, or come from a mirror, which may be inside the firewall. */
export function publicRootsHost(
  settings: Pick<Settings, 'tryOut'>,
  models: Pick<ReadModels, 'publicRoots'>,
): string | null {
  const { enabled, url } = models.publicRoots.store.settings;
  return canDownloadRoots(settings) && enabled && url === CCADB_URL ? new URL(url).host : null;
}
