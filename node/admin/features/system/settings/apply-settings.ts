/**
 * Applies a draft of `sealgate.yaml`: records it, writes it and reloads, and rolls it back if the gateway fails to
 * start with it. Changes to shared settings are only recorded here, and follow-shared.ts applies them.
 */
import { createHash, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { settingsDecider, settingsStream } from '#domain/admin/setup/settings-record.ts';
import {
  SHARED_SETTINGS_STREAM,
  type SharedSettings,
  sharedSettingsDecider,
} from '#domain/admin/setup/shared-settings.ts';
import type { AddressReplacer } from '#domain/users/erasure/mentions.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import type { ProcessName } from '#node/host/supervisor/process-table.ts';
import {
  createSupervisorClient,
  type RestartReport,
  type SupervisorClient,
} from '#node/host/supervisor/supervisor-client.ts';
import {
  canWriteSettings,
  loadSettingsText,
  restorePreviousSettings,
  type SettingsDraft,
  writeSettings,
} from '#node/platform/config/edit-settings.ts';
import { readSharedFile } from '#node/platform/config/shared-file.ts';
import { execute, loadState, metaForStep } from '#node/storage/ledger/execute.ts';
import { UnreadableEventError } from '#node/storage/pending/pending-events.ts';
import { detectEditsBeforeReload, recordFileEdits, withOwnEdit } from './file-edits.ts';
import { withSettingsErrors } from './guarded-draft.ts';
import type { ChangePlan } from './plan-change.ts';
import { diffDraft, listSettingsEntries, withoutPasswords } from './settings-entries.ts';
import type { SettingsOutcome } from './settings-types.ts';

const POLL_MS = 250;
/** These processes record the file's version at every reload, whatever has changed. */
const ALWAYS_RELOADED: readonly ProcessName[] = ['receive', 'protect', 'send', 'web'];
const NOT_RESTORED = 'The previous settings could not be restored. Fix the cause, and restart the gateway.';

export const hashVersion = (text: string): string => createHash('sha256').update(text).digest('hex');

export interface SettingsApplier {
  /** Applies one plan at a time. `beforeWrite` runs after validation, before anything is changed. */
  apply(plan: ChangePlan, actor: Actor, beforeWrite?: () => Promise<void>): Promise<SettingsOutcome>;
  /** Runs `work` while no other change is being applied. Rejects if one is. */
  runExclusive<T>(work: () => Promise<T>): Promise<T>;
  /** Within `runExclusive`: writes a draft that is already recorded, and restarts the processes that it affects. */
  writeFile(draft: SettingsDraft): Promise<SettingsOutcome>;
  isBusy(): boolean;
}

export const formatRestartProblem = ({ failed }: RestartReport): string =>
  withoutPasswords(failed.map(({ name, problem }) => `${name}: ${problem}`).join('\n'));

export function recordSharedSettings(
  deps: ServiceDeps,
  change: Pick<ChangePlan, 'values' | 'revision'> & { readonly setAsDefault: boolean },
  actor: Actor,
): Promise<SharedSettings> {
  const command = { type: 'ChangeSharedSettings', gateway: deps.settings.node, ...change } as const;
  return perform(deps, sharedSettingsDecider, SHARED_SETTINGS_STREAM, command, actor);
}

export const createSettingsApplier = (deps: ServiceDeps, pseudonymize: AddressReplacer): SettingsApplier =>
  new SupervisedApplier(deps, pseudonymize);

class SupervisedApplier implements SettingsApplier {
  readonly #deps: ServiceDeps;
  readonly #pseudonymize: AddressReplacer;
  readonly #supervisor: SupervisorClient;
  readonly #stream: string;
  /** True at first, because the restart that started this process may still be running. */
  #isBusy = true;

  constructor(deps: ServiceDeps, pseudonymize: AddressReplacer) {
    this.#deps = deps;
    this.#pseudonymize = pseudonymize;
    this.#supervisor = createSupervisorClient(deps.layout);
    this.#stream = settingsStream(deps.settings.node);
    void this.#watchRestart();
  }

  isBusy(): boolean {
    return this.#isBusy;
  }

  apply(
    { draft, values, revision }: ChangePlan,
    actor: Actor,
    beforeWrite = async (): Promise<void> => {},
  ): Promise<SettingsOutcome> {
    return this.runExclusive(async () => {
      if (diffDraft(draft).length > 0 && !canWriteSettings(this.#deps.settings))
        throw new AdminRefusal('not-allowed', 'settings.fileNotWritable', { file: draft.file });
      await beforeWrite();
      if (values.length === 0) return this.#changeFile(draft, actor);
      await recordSharedSettings(
        this.#deps,
        { values, revision, setAsDefault: false },
        { ...actor, ...metaForStep(actor, 'shared') },
      );
      const outcome = await this.#changeFile(draft, actor);
      return ['unchanged', 'in-force'].includes(outcome.kind) ? { kind: 'restarting', problem: '' } : outcome;
    });
  }

  async runExclusive<T>(work: () => Promise<T>): Promise<T> {
    if (this.#isBusy) throw new AdminRefusal('not-allowed', 'settings.changeRunning');
    this.#isBusy = true;
    try {
      return await work();
    } finally {
      const watching = this.#watchRestart();
      // The caller's next change must not find this one still running, unless this process is about to restart.
      if (!(await this.#supervisor.lastRestart())?.webFollows) await watching;
    }
  }

  writeFile(draft: SettingsDraft): Promise<SettingsOutcome> {
    return withOwnEdit(this.#deps, draft, () => this.#writeAndReload(draft));
  }

  async #recordRollback(problem: string): Promise<SettingsOutcome> {
    const at = Date.now();
    const meta = { requestId: randomUUID(), actor: 'system', reason: 'the settings change failed', atMs: at };
    const command = { type: 'RollBackSettings', problem, at } as const;
    await execute(this.#deps.ledger, settingsDecider, this.#stream, command, meta).catch((error: Error) =>
      this.#deps.log.error({ error: error.message }, 'cannot record the settings rollback'),
    );
    return { kind: 'put-back', problem };
  }

  /** Waits for a pending restart and records a rollback, if any. The restart may have replaced this process. */
  async #awaitRestart(): Promise<void> {
    let lastRestart = await this.#supervisor.lastRestart();
    while (lastRestart?.webFollows) {
      await sleep(POLL_MS, null, { ref: false });
      lastRestart = await this.#supervisor.lastRestart();
    }
    if (!lastRestart?.undone) return;
    // Other features request restarts too. Ours was rolled back if the file has its previous values again.
    const change = await loadState(this.#deps.ledger, settingsDecider, this.#stream);
    const { settings } = this.#deps;
    const entries = listSettingsEntries(loadSettingsText(settings), readSharedFile(settings.data).values);
    const currentValues = new Map(entries.map(({ name, value }) => [name, value]));
    const isUndone = change?.entries.every(({ name, before }) => currentValues.get(name) === before);
    if (isUndone && change?.problem === null) await this.#recordRollback(formatRestartProblem(lastRestart));
  }

  async #watchRestart(): Promise<void> {
    try {
      await this.#awaitRestart();
    } catch (error) {
      this.#deps.log.error({ error: (error as Error).message }, 'the result of the restart is unknown');
    } finally {
      this.#isBusy = false;
    }
  }

  /** Records earlier manual edits, which this change will also apply, so that they precede it in the audit log. */
  async #recordEarlierEdits(): Promise<void> {
    checkLogFormatFor(this.#deps, 'SettingsChanged');
    if (!(await this.#deps.ledger.status()).writable) return;
    detectEditsBeforeReload(this.#deps);
    await recordFileEdits(this.#deps, this.#pseudonymize).catch((error: unknown) => {
      // The background job reports a damaged file, which must not block changes of the settings.
      if (!(error instanceof UnreadableEventError)) throw error;
    });
  }

  async #writeAndReload(draft: SettingsDraft): Promise<SettingsOutcome> {
    withSettingsErrors(() => writeSettings(draft));
    const result = await this.#supervisor.reload({ path: draft.file, text: draft.before });
    if (result.kind === 'unsupervised') return { kind: 'written', problem: result.problem };
    if (result.kind === 'refused') {
      withSettingsErrors(() => restorePreviousSettings(this.#deps.settings));
      return { kind: 'put-back', problem: result.problem };
    }
    if (result.undone) return { kind: 'put-back', problem: formatRestartProblem(result) };
    if (result.failed.length > 0)
      return { kind: 'written', problem: `${formatRestartProblem(result)}\n${NOT_RESTORED}` };
    return { kind: result.webFollows ? 'restarting' : 'in-force', problem: '' };
  }

  /** The file may have the values without their being in effect, after an edit by hand or an interrupted change. */
  async #reloadIfBehind({ settings: { fileVersion } }: SettingsDraft): Promise<SettingsOutcome> {
    const isBehind = ALWAYS_RELOADED.some(
      (name) =>
        (readLockHolder(this.#deps.layout.root, name)?.settingsVersion ?? fileVersion) !== fileVersion,
    );
    if (!isBehind) return { kind: 'unchanged', problem: '' };
    const result = await this.#supervisor.reload();
    if (result.kind === 'unsupervised') return { kind: 'written', problem: result.problem };
    if (result.kind === 'refused') throw new AdminRefusal('not-allowed', quotedText(result.problem));
    if (result.failed.length > 0)
      throw new AdminRefusal('not-allowed', quotedText(formatRestartProblem(result)));
    return { kind: result.webFollows ? 'restarting' : 'in-force', problem: '' };
  }

  async #changeFile(draft: SettingsDraft, actor: Actor): Promise<SettingsOutcome> {
    const entries = diffDraft(draft);
    if (entries.length === 0) return this.#reloadIfBehind(draft);
    await this.#recordEarlierEdits().catch(throwRefusal);
    await perform(this.#deps, settingsDecider, this.#stream, { type: 'ChangeSettings', entries }, actor);
    const outcome = await this.writeFile(draft).catch(async (error: Error) => {
      await this.#recordRollback(error.message);
      throw error;
    });
    return outcome.kind === 'put-back' ? this.#recordRollback(outcome.problem) : outcome;
  }
}
