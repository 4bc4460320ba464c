/**
 * Applies a draft of `sealgate.yaml`: records it, writes it and reloads, and rolls it back if the gateway fails to
 * start with it.
 */
import { createHash, randomUUID } from 'node:crypto';
import { setTimeout as wait } from 'node:timers/promises';
import { settingsDecider, settingsStream } from '#domain/admin/setup/settings-record.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { type RestartReport, supervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import {
  canWriteSettings,
  restorePreviousSettings,
  type SettingsDraft,
  settingsText,
  writeSettings,
} from '#node/platform/config/edit-settings.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import { withSettingsErrors } from './guarded-draft.ts';
import { differenceOf, entriesOf, withoutPasswords } from './settings-entries.ts';
import type { SettingsOutcome } from './settings-types.ts';

const POLL_MS = 250;

export const versionOf = (text: string): string => createHash('sha256').update(text).digest('hex');

export interface SettingsApplier {
  /** Applies one draft at a time. `beforeWrite` runs after validation, before the file is written. */
  apply(draft: SettingsDraft, by: Actor, beforeWrite?: () => Promise<void>): Promise<SettingsOutcome>;
  isBusy(): boolean;
}

const problemIn = ({ failed }: RestartReport): string =>
  withoutPasswords(failed.map(({ name, problem }) => `${name}: ${problem}`).join('\n'));

export function settingsApplier(deps: ServiceDeps): SettingsApplier {
  const { settings, layout, ledger, log } = deps;
  const supervisor = supervisorClient(layout);
  const stream = settingsStream(settings.node);
  let isBusy = true;

  async function recordRollback(problem: string): Promise<SettingsOutcome> {
    const at = Date.now();
    const meta = { requestId: randomUUID(), actor: 'system', reason: 'the settings change failed', atMs: at };
    await execute(ledger, settingsDecider, stream, { type: 'PutBackSettings', problem, at }, meta).catch(
      (error: Error) => log.error({ error: error.message }, 'cannot record the settings rollback'),
    );
    return { kind: 'put-back', problem };
  }

  /** If this process was restarted, only its successor can learn the result. */
  async function followRestart(): Promise<void> {
    let last = await supervisor.lastRestart();
    for (; last?.webFollows; last = await supervisor.lastRestart()) await wait(POLL_MS, null, { ref: false });
    if (!last?.undone) return;
    // Other features request restarts too. Ours was rolled back if the file has its previous values again.
    const change = await loadState(ledger, settingsDecider, stream);
    const now = new Map(entriesOf(settingsText(settings)).map(({ name, value }) => [name, value]));
    const isUndone = change?.entries.every(({ name, before }) => now.get(name) === before);
    if (isUndone && change?.problem === null) await recordRollback(problemIn(last));
  }
  const follow = (): void =>
    void followRestart()
      .catch((error: Error) => log.error({ error: error.message }, 'the result of the restart is unknown'))
      .finally(() => {
        isBusy = false;
      });
  follow();

  async function run(draft: SettingsDraft, by: Actor): Promise<SettingsOutcome> {
    const entries = differenceOf(draft);
    if (entries.length === 0) return { kind: 'unchanged', problem: '' };
    await perform(deps, settingsDecider, stream, { type: 'ChangeSettings', entries }, by);
    try {
      withSettingsErrors(() => writeSettings(draft));
    } catch (error) {
      await recordRollback((error as Error).message);
      throw error;
    }
    const result = await supervisor.reload({ path: draft.file, text: draft.before });
    if (result.kind === 'units') return { kind: 'written', problem: result.problem };
    if (result.kind === 'refused') {
      withSettingsErrors(() => restorePreviousSettings(settings));
      return recordRollback(result.problem);
    }
    if (result.undone) return recordRollback(problemIn(result));
    return { kind: result.webFollows ? 'restarting' : 'in-force', problem: '' };
  }

  return {
    isBusy: () => isBusy,
    async apply(draft, by, beforeWrite = async () => {}) {
      if (isBusy)
        throw new AdminRefusal('not-allowed', 'Another change is being applied. Wait for it to finish.');
      if (differenceOf(draft).length > 0 && !canWriteSettings(settings))
        throw new AdminRefusal(
          'not-allowed',
          `The gateway is not allowed to write ${draft.file}. Edit the file manually.`,
        );
      isBusy = true;
      try {
        await beforeWrite();
        return await run(draft, by);
      } finally {
        follow();
      }
    },
  };
}
