/** How the `hsm` commands reach this machine's token: through the HSM process, or by loading the vendor's library themselves. */
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { HsmUnitError, handOverSoftHsmFolder, hasHsmUnit } from '#node/host/systemd/hsm-unit.ts';
import { AddonError, ensureAddon } from '#node/pki/hsm/addon.ts';
import { createHsmConsoleClient } from '#node/pki/hsm/client.ts';
import { type HsmConsolePort, HsmError } from '#node/pki/hsm/port.ts';
import type { FoundToken } from '#node/pki/hsm/thread/inspect-token.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { IpcError } from '#node/platform/ipc/client.ts';
import type { CommandContext } from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import { assertRootOwnedProgram, runAsFolderOwner } from '../core/guard-root.ts';

export type HsmSettings = NonNullable<Settings['hsm']>;

export function requireHsmSettings({ hsm }: Settings): HsmSettings {
  if (!hsm) throw new CommandFailed('there is no `hsm` in sealgate.yaml: run `sealgate hsm setup`');
  return hsm;
}

export function withHsm<Result>(
  { layout, settings }: Pick<CommandContext, 'layout' | 'settings'>,
  action: (hsm: HsmConsolePort) => Promise<Result>,
): Promise<Result> {
  requireHsmSettings(settings);
  const hsm = createHsmConsoleClient(layout);
  return failOn([HsmError, IpcError], () => action(hsm)).finally(() => hsm.close());
}

/** Loads the library into this process. Only afterwards may modules that need the add-on be imported. */
export function findToken(settings: Settings, module: string, name: string | undefined): Promise<FoundToken> {
  assertRootOwnedProgram(settings, module);
  return failOn([HsmError, AddonError], async () => {
    ensureAddon();
    const { locateToken } = await import('#node/pki/hsm/thread/inspect-token.ts');
    return locateToken(module, name);
  });
}

/** For an action that may add objects to the token, which the gateway must be able to read. */
export function asTokenOwner<Result>(
  settings: Settings,
  { folder }: FoundToken,
  action: () => Result,
): Promise<Result> {
  return failOn([HsmError, HsmUnitError], () => {
    if (folder === undefined) return action();
    if (hasHsmUnit(settings.file) && process.getuid?.() === 0) handOverSoftHsmFolder(folder);
    return runAsFolderOwner(folder, action);
  });
}
