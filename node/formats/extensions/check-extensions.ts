/** Checks at startup that each extension matches its configured hash and works without any permissions. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { sandboxNodeFlags } from '#node/platform/config/permission-arguments.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { formatSettingLocation } from '#node/platform/config/start-problem.ts';

const CHECK_PROGRAM = fileURLToPath(new URL('./trial.ts', import.meta.url));
/** The check normally takes a tenth of a second. */
const CHECK_TIMEOUT_MS = 20_000;

/** Throws SettingsError, which names the line. */
export function checkExtensions(settings: Settings): void {
  for (const [i, extension] of settings.extensions.entries()) {
    const permissions = [...sandboxNodeFlags(), `--allow-fs-read=${extension.file}`];
    const args = [...permissions, CHECK_PROGRAM, JSON.stringify([extension])];
    const { status, stderr, error } = spawnSync(process.execPath, args, {
      encoding: 'utf8',
      timeout: CHECK_TIMEOUT_MS,
      env: { NODE_NO_WARNINGS: '1' },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    if (status === 0) continue;
    const reason = stderr.trim() || error?.message || 'the check process exited';
    throw new SettingsError(`${formatSettingLocation(settings, ['extensions', i])}: ${reason}`);
  }
}
