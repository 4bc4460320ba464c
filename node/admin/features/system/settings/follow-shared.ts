/**
 * Applies the event log's shared settings to this gateway: copies them into the data folder and has the supervisor reload
 * them. Live settings apply at once. For others, it waits until no other gateway is restarting.
 *
 * The gateway on which a change was made restarts first. If it does not start, it rolls the change back for the whole
 * cluster. Any other gateway that does not start keeps its previous settings and reports the problem.
 */
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import {
  SHARED_SETTINGS_STREAM,
  type SharedSettings,
  sharedSettingsDecider,
} from '#domain/admin/setup/shared-settings.ts';
import { onlyRecordsFailoverDefaults } from '#domain/cluster/failover-defaults.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { SupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { ENTRY_NAMES, isShareable } from '#node/platform/config/declared-settings.ts';
import { loadSettingsText, settingsFilePath } from '#node/platform/config/edit-settings.ts';
import { isLiveSetting } from '#node/platform/config/live-settings.ts';
import { parseSettingsText } from '#node/platform/config/load-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { formatSharedFile, readSharedFile, type SharedFile } from '#node/platform/config/shared-file.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import { formatRestartProblem, hashVersion, type SettingsApplier } from './apply-settings.ts';
import { effectiveValue, findSharingProblem } from './host-parts.ts';
import { isMember } from './plan-change.ts';
import { withoutPasswords } from './settings-entries.ts';
import type { ApplyState } from './settings-types.ts';

/** How long to wait for each preceding gateway, in case its admin server stays down. Time spent restarting does not count. */
const TURN_TIMEOUT_MS = MINUTE_MS;
const UNKNOWN_PROBLEM = 'A process did not start. The log says why.';

export interface Progress {
  /** The newest revision that the gateway knows. */
  readonly revision: number;
  readonly state: ApplyState;
  readonly problem: string;
}

export interface SharedFollowerDeps extends Pick<ServiceDeps, 'settings' | 'layout' | 'log' | 'ledger'> {
  readonly models: Pick<ServiceDeps['models'], 'position'>;
  readonly cluster: Pick<ClusterClient, 'view'>;
  readonly applier: Pick<SettingsApplier, 'isBusy' | 'runExclusive'>;
  readonly supervisor: Pick<SupervisorClient, 'reload' | 'lastRestart'>;
  /** The other gateways that may be running. `progress` is null if one does not respond. */
  queryPeers(): Promise<readonly { readonly name: string; readonly progress: Progress | null }[]>;
}

export const isApplied = (file: SharedFile, { revision, values }: SharedSettings): boolean =>
  file.revision === revision && isDeepStrictEqual(file.values, values);

export class SharedFollower {
  readonly #deps: SharedFollowerDeps;
  #cached: { position: bigint; shared: SharedSettings } | null = null;
  #failure: { revision: number; problem: string } | null = null;
  #waitingSinceMs: number | null = null;
  #hasAttemptedRestart = false;
  /** Set if the settings are written but not in effect, for example because there is no supervisor. */
  #restartAdvice = '';

  constructor(deps: SharedFollowerDeps) {
    this.#deps = deps;
  }

  async current(): Promise<SharedSettings> {
    const { models, ledger } = this.#deps;
    const { position } = models;
    if (this.#cached?.position !== position)
      this.#cached = {
        position,
        shared: await loadState(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM),
      };
    return this.#cached.shared;
  }

  save(file: SharedFile): void {
    writeDurable(this.#deps.layout.sharedSettings, formatSharedFile(file));
  }

  /** Why this gateway does not run with the current shared settings. Empty if it does, or is about to. */
  problem(): string {
    return this.#failure?.problem ?? this.#restartAdvice;
  }

  async poll(): Promise<void> {
    const { settings, applier } = this.#deps;
    if (!isMember(settings)) return;
    const shared = await this.current();
    const file = readSharedFile(settings.data);
    if (file.needsReload)
      return applier.isBusy() ? undefined : applier.runExclusive(() => this.#resumeReload());
    if (isApplied(file, shared)) {
      this.#failure = null;
      this.#waitingSinceMs = null;
      return;
    }
    // Right after `cluster init`, the ledger must first reopen as a member.
    if ((await this.#deps.cluster.view()).mode === 'single') return;
    if (shared.revision < file.revision && (await this.#isCatchingUp())) return;
    if (!applier.isBusy() && shared.revision === (await this.current()).revision)
      await this.#apply(shared, file);
  }

  async progress(): Promise<Progress> {
    const { settings, applier } = this.#deps;
    const shared = await this.current();
    const withState = (state: ApplyState, problem = ''): Progress => ({
      revision: shared.revision,
      state,
      problem,
    });
    const file = readSharedFile(settings.data);
    if (applier.isBusy() || file.needsReload) return withState('restarting');
    if (isApplied(file, shared))
      return this.#restartAdvice === ''
        ? withState('applied')
        : withState('restart-needed', this.#restartAdvice);
    return this.#failure?.revision === shared.revision
      ? withState('failed', this.#failure.problem)
      : withState('waiting');
  }

  async #handleFailure(shared: SharedSettings, file: SharedFile, problem: string): Promise<void> {
    const { settings, ledger, log } = this.#deps;
    const { revision, last } = shared;
    const isOwnChange = last?.gateway === settings.node && last.problem === null;
    // If this gateway was already behind, the cause may be an earlier change.
    if (isOwnChange && file.revision === revision - 1 && !onlyRecordsFailoverDefaults(last.entries)) {
      await rollBack(ledger, revision, problem);
      return;
    }
    if (this.#failure?.problem !== problem) log.error({ problem }, 'cannot apply the shared settings');
    this.#failure = { revision, problem };
  }

  async #isOwnTurn({ revision, last }: SharedSettings): Promise<boolean> {
    const { settings } = this.#deps;
    const sortKey = (name: string): string => (name === last?.gateway ? '' : name);
    const peers = await this.#deps.queryPeers();
    const precedingPeers = peers.filter(({ name }) => sortKey(name) < sortKey(settings.node));
    if (peers.some(({ progress }) => progress?.state === 'restarting')) {
      this.#waitingSinceMs = null;
      return false;
    }
    const mustWait =
      peers.some(({ progress }) => progress === null) ||
      precedingPeers.some(({ progress }) => progress?.revision !== revision || progress.state === 'waiting');
    this.#waitingSinceMs ??= performance.now();
    return (
      !mustWait || performance.now() - this.#waitingSinceMs > TURN_TIMEOUT_MS * (precedingPeers.length + 1)
    );
  }

  async #restartWith(next: SharedFile, previous: SharedFile, version: string): Promise<void> {
    const { layout, supervisor } = this.#deps;
    this.#hasAttemptedRestart = true;
    this.#failure = null;
    // The marker tells this process's successor not to try the same settings again.
    const markFailed = (problem: string): SharedFile => ({ ...previous, failed: { version, problem } });
    this.save({ ...next, needsReload: true });
    const result = await supervisor.reload({
      path: layout.sharedSettings,
      text: formatSharedFile(markFailed('')),
    });
    this.#restartAdvice = result.kind === 'unsupervised' ? result.problem : '';
    if (result.kind === 'refused') this.save(markFailed(result.problem));
    this.#markReloaded();
  }

  /** Rereads the file, because the supervisor may have rolled it back. */
  #markReloaded(): void {
    const { needsReload, ...file } = readSharedFile(this.#deps.settings.data);
    if (needsReload) this.save(file);
  }

  /** This process's predecessor was killed, possibly between saving the file and asking for the restart. */
  async #resumeReload(): Promise<void> {
    const result = await this.#deps.supervisor.reload();
    this.#restartAdvice = result.kind === 'done' ? formatRestartProblem(result) : result.problem;
    this.#markReloaded();
  }

  /** The problem of an earlier attempt with this version. A restart of the whole gateway allows another attempt. */
  async #findEarlierProblem(file: SharedFile, version: string): Promise<string | null> {
    if (file.failed?.version !== version) return null;
    const report = await this.#deps.supervisor.lastRestart();
    if (report === null && !this.#hasAttemptedRestart) return null;
    if (file.failed.problem !== '') return file.failed.problem;
    const problem = (report && formatRestartProblem(report)) || UNKNOWN_PROBLEM;
    this.save({ ...file, failed: { version, problem } });
    return problem;
  }

  /** After a join or a restore, the file can be ahead of the local log for a moment. */
  async #isCatchingUp(): Promise<boolean> {
    const { ledger, models } = this.#deps;
    const { quorumHead } = await ledger.status();
    return quorumHead === null || models.position < quorumHead;
  }

  async #apply(shared: SharedSettings, file: SharedFile): Promise<void> {
    const { settings, applier } = this.#deps;
    let resolved: ResolvedSettings;
    try {
      resolved = resolveSettings(settings, shared);
    } catch (error) {
      return this.#handleFailure(shared, file, withoutPasswords((error as Error).message));
    }
    const { next, version } = resolved;
    const nextFile = { revision: shared.revision, values: shared.values };
    const changed = ENTRY_NAMES.filter(
      (name) => !isDeepStrictEqual(effectiveValue(settings, name), effectiveValue(next, name)),
    );
    if (!changed.some(isShareable)) return this.save(nextFile);
    const problem = await this.#findEarlierProblem(file, version);
    if (problem !== null) return this.#handleFailure(shared, file, problem);
    const mayBegin = changed.every(isLiveSetting) || (await this.#isOwnTurn(shared));
    if (!mayBegin || applier.isBusy()) return;
    this.#waitingSinceMs = null;
    await applier.runExclusive(() => this.#restartWith(nextFile, file, version));
  }
}

interface ResolvedSettings {
  readonly next: Settings;
  readonly version: string;
}

/** Throws if this gateway cannot run with these shared settings. */
function resolveSettings(settings: Settings, { values }: SharedSettings): ResolvedSettings {
  const [sharingProblem] = values.flatMap((value) => findSharingProblem(value) ?? []);
  if (sharingProblem) throw new Error(sharingProblem);
  const file = settingsFilePath(settings);
  const text = loadSettingsText(settings);
  const next = parseSettingsText({ text, findEncodingLoss: () => null }, file, file, settings.data, values);
  return { next, version: hashVersion(text + JSON.stringify(values)) };
}

async function rollBack(ledger: ServiceDeps['ledger'], revision: number, problem: string): Promise<void> {
  const at = Date.now();
  const meta = { requestId: randomUUID(), actor: 'system', reason: 'the settings change failed', atMs: at };
  const command = { type: 'RollBackSharedSettings', revision, problem, at } as const;
  await execute(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM, command, meta);
}
