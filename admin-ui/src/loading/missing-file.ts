/**
 * Recovery from a part of the UI that cannot be fetched. File names change with every release, so a tab that stays open
 * across an upgrade requests files that no longer exist, and must load the new release.
 */

const STORAGE_KEY = 'sealgate-reloaded';
const RELOAD_COOLDOWN_MS = 30_000; // A file that is still missing after a reload must not cause a loop.
const RETRY_MS = 2_000;

export class MissingFileError extends Error {}

export const wrapLoadError = <T>(loading: Promise<T>): Promise<T> =>
  loading.catch((cause: unknown) => {
    throw new MissingFileError('A part of the admin UI could not be loaded', { cause });
  });

/** Waits for the gateway, which may be restarting, and reloads. Resolves to false if that has just been tried. */
export async function reloadWhenReachable(): Promise<boolean> {
  while (!(await fetch('/').catch(() => null))?.ok)
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  try {
    if (Date.now() - Number(sessionStorage.getItem(STORAGE_KEY)) < RELOAD_COOLDOWN_MS) return false;
    sessionStorage.setItem(STORAGE_KEY, String(Date.now()));
  } catch {
    return false; // Without storage, a loop cannot be detected.
  }
  location.reload();
  return true;
}
