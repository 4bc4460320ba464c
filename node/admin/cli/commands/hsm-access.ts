/** How the `hsm` commands reach this machine's token: through the HSM process, or by loading the vendor's library themselves. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import { type GatewayToken, KEY_STORE_STREAM, keyStoreDecider } from '#domain/cluster/master-key-store.ts';
import { REPLACEMENT_STREAM, replacementDecider } from '#domain/cluster/replacement.ts';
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

export function getHsmSettings({ hsm }: Settings): HsmSettings {
  if (!hsm) throw new CommandFailed('there is no `hsm` in sealgate.yaml: run `sealgate hsm setup`');
  return hsm;
}

export function withHsm<Result>(
  { layout, settings }: Pick<CommandContext, 'layout' | 'settings'>,
  action: (hsm: HsmConsolePort) => Promise<Result>,
): Promise<Result> {
  getHsmSettings(settings);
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

export interface MemberToken {
  readonly node: string;
  readonly name: string;
  readonly isSelf: boolean;
  readonly isBeingReplaced: boolean;
  /** Undefined until the gateway has published it. */
  readonly token: GatewayToken | undefined;
}

/** Reads the event log directly, because a gateway that waits for the cluster key has no admin API yet. */
export async function readMemberTokens(context: CommandContext): Promise<MemberToken[]> {
  const { withLedger } = await import('../core/ledger.ts');
  const { loadState } = await import('#node/storage/ledger/execute.ts');
  return withLedger(context, async (ledger) => {
    const self = await ledger.identity();
    const cluster = await loadState(ledger, clusterDecider, CLUSTER_STREAM);
    const { tokens } = await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM);
    const replacement = await loadState(ledger, replacementDecider, REPLACEMENT_STREAM);
    const members =
      cluster.status === 'single'
        ? [{ node: self.node, name: context.settings.node }]
        : cluster.members.filter(({ role }) => role !== 'witness');
    return members.map(({ node, name }) => ({
      node,
      name,
      isSelf: node === self.node,
      isBeingReplaced: node === replacement?.node,
      token: tokens.find((token) => token.node === node),
    }));
  });
}

const POLL_MS = 250;
/** A gateway publishes its token, and the keys that it trusts, every two seconds. */
const PUBLISH_MS_MAX = 20_000;

/** Returns the last state that was read, whether or not it meets the condition. */
export async function awaitMemberTokens(
  context: CommandContext,
  condition: (members: readonly MemberToken[]) => boolean,
): Promise<MemberToken[]> {
  const deadline = Date.now() + PUBLISH_MS_MAX;
  for (; ; await sleep(POLL_MS)) {
    const members = await readMemberTokens(context);
    if (condition(members) || Date.now() > deadline) return members;
  }
}
