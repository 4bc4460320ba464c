/** Keeps a public root store current without an operator: the first list, later updates, and alerts if that fails. */
import { randomUUID } from 'node:crypto';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  type ListedRoot,
  type PublicRootsCommand,
  publicRootsDecider,
  ROOT_STREAMS,
  type RootList,
  type RootPurpose,
} from '#domain/pki/certificates/public-roots.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { countLosingTrust, countLostTrust } from './lost-trust.ts';
import type { PublicRootsDeps } from './public-roots-service.ts';
import { downloadList, loadShippedList, loadShippedSummary } from './root-lists.ts';
import { findShippedUpdate, getDistrustedKeys, getRecordedStore, markForApproval } from './root-stores.ts';

const PUBLIC_ROOTS_FORMAT = 4; // The first event log format with public root events.
const FIRST_DOWNLOAD_MS = 15 * MINUTE_MS; // A gateway that keeps restarting must not flood the server.
const RETRY_MS = 4 * HOUR_MS;
const FAILING_MS = 7 * DAY_MS; // Shorter outages do not matter for a list that changes a few times a year.
const REMOVAL_ALERT_MS = 7 * DAY_MS;
const RECOUNT_MS = 10 * MINUTE_MS; // Counting reads every certificate.
const STALE_MS = 180 * DAY_MS;
const GRACE_MS = 2 * DAY_MS; // Time for the first download to replace an old snapshot.

type Ledger = Pick<LedgerPort, 'append' | 'readStream'>;

const executeCommand = (ledger: Ledger, purpose: RootPurpose, command: PublicRootsCommand, reason: string) =>
  execute(ledger, publicRootsDecider, ROOT_STREAMS[purpose], command, {
    requestId: randomUUID(),
    actor: 'system',
    reason,
    atMs: command.at,
  });

/** For a new installation only. */
export async function enablePublicRoots(ledger: Ledger, at: number): Promise<void> {
  if (maxReadableFormat() < PUBLIC_ROOTS_FORMAT) return;
  const list = await loadShippedList('smime');
  await executeCommand(
    ledger,
    'smime',
    { type: 'UpdatePublicRoots', ...list, force: false, at },
    'first start',
  );
  await executeCommand(ledger, 'smime', { type: 'ConfigurePublicRoots', enabled: true, at }, 'first start');
}

interface Deps extends Pick<PublicRootsDeps, 'models' | 'fetch' | 'nowMs'> {
  readonly ledger: Ledger;
  readonly log: Pick<PublicRootsDeps['log'], 'warn'>;
  /** False in demo mode, where nothing leaves the machine. */
  readonly mayDownload: boolean;
  readonly isLeader: () => Promise<boolean>;
  /** Resolves when the read models have all recorded events. */
  readonly waitForCatchUp: () => Promise<void>;
}

export function createRootMaintenance(
  deps: Deps,
  purpose: RootPurpose,
): { readonly job: Job; readonly alerts: AlertSource } {
  const maintainer = new RootMaintainer(deps, purpose);
  const job = {
    name: purpose === 'tls' ? 'update the TLS roots' : 'update the public roots',
    intervalMs: MINUTE_MS,
    runAtStart: true,
    detached: true,
    run: () => maintainer.run(),
  };
  return { job, alerts: (atMs) => maintainer.listAlerts(atMs) };
}

interface DownloadFailure {
  /** The failure applies only to the URL and list for which it occurred. */
  readonly sourceKey: string;
  readonly reason: string;
  readonly alertAtMs: number;
}

class RootMaintainer {
  readonly #deps: Deps;
  readonly #purpose: RootPurpose;
  #downloadAtMs: number | undefined;
  #failure: DownloadFailure | null = null;
  #lostTrustCache = { version: -1, untilMs: 0, count: 0 };

  constructor(deps: Deps, purpose: RootPurpose) {
    this.#deps = deps;
    this.#purpose = purpose;
  }

  async run(): Promise<void> {
    this.#downloadAtMs ??= this.#deps.nowMs() + FIRST_DOWNLOAD_MS;
    const { settings, origin } = this.#currentStore();
    if (!settings.enabled || !(await this.#deps.isLeader())) {
      this.#failure = null;
      return;
    }
    const shipped = origin && (await findShippedUpdate(this.#deps.models, this.#purpose));
    if (shipped) await this.#applyList(shipped, 'software upgrade', { force: true });
    const url = this.#scheduledUrl();
    if (this.#deps.mayDownload && url !== null && this.#deps.nowMs() >= this.#downloadAtMs)
      await this.#download(url);
  }

  async listAlerts(atMs: number): Promise<Alert[]> {
    const { settings, origin, roots } = this.#currentStore();
    if (!settings.enabled) return [];
    const { asOf } = origin ?? (await loadShippedSummary(this.#purpose));
    const enabledAt = this.#deps.models.publicRoots.store.enabledAt ?? 0;
    const prefix = this.#purpose === 'tls' ? 'tls-roots' : 'public-roots';
    const pendingCount = this.#countPending(roots, atMs);
    const isStale = atMs > Math.max(asOf + STALE_MS, enabledAt + GRACE_MS);
    const days = Math.floor((atMs - asOf) / DAY_MS);
    const { reason = '', alertAtMs = Infinity } = this.#currentFailure() ?? {};
    const lostCount = this.#purpose === 'smime' ? this.#countRecentlyUntrusted(atMs) : 0;
    return [
      ...(lostCount > 0 ? [createAlert('amber', 'public-roots-removed', { number: lostCount })] : []),
      ...(isStale ? [createAlert('amber', `${prefix}-stale`, { days })] : []),
      ...(atMs >= alertAtMs ? [createAlert('amber', `${prefix}-not-updated`, { why: reason })] : []),
      ...(pendingCount > 0 ? [createAlert('amber', `${prefix}-pending`, { count: pendingCount })] : []),
    ];
  }

  #currentStore() {
    return getRecordedStore(this.#deps.models, this.#purpose);
  }

  /** Turning off the S/MIME roots stops the scheduled downloads of both lists. */
  #scheduledUrl(): string | null {
    return this.#deps.models.publicRoots.store.settings.enabled ? this.#currentStore().settings.url : null;
  }

  #currentSourceKey(): string {
    return `${this.#scheduledUrl()} ${this.#currentStore().origin?.asOf}`;
  }

  #currentFailure(): DownloadFailure | null {
    return this.#failure?.sourceKey === this.#currentSourceKey() ? this.#failure : null;
  }

  /** The number of roots that await an operator's approval. */
  #countPending(roots: readonly ListedRoot[], atMs: number): number {
    const unapproved = roots.filter(({ needsApproval, notAfter }) => needsApproval && notAfter >= atMs);
    if (unapproved.length === 0) return 0;
    const distrusted = getDistrustedKeys(this.#deps.models, this.#purpose);
    return unapproved.filter(({ publicKeySha256 }) => !distrusted.has(publicKeySha256)).length;
  }

  /** The number of external users' certificates that recent updates have left untrusted. */
  #countRecentlyUntrusted(atMs: number): number {
    const { version } = this.#currentStore();
    if (this.#lostTrustCache.version !== version || atMs >= this.#lostTrustCache.untilMs)
      this.#lostTrustCache = {
        version,
        untilMs: atMs + RECOUNT_MS,
        count: countLostTrust(this.#deps.models, atMs - REMOVAL_ALERT_MS, atMs),
      };
    return this.#lostTrustCache.count;
  }

  async #applyList(list: RootList, reason: string, { force = false } = {}) {
    const at = this.#deps.nowMs();
    const lostCount = this.#purpose === 'smime' ? countLosingTrust(this.#deps.models, list, at) : 0;
    const result = await executeCommand(
      this.#deps.ledger,
      this.#purpose,
      { type: 'UpdatePublicRoots', ...list, force, at },
      reason,
    );
    if (lostCount > 0 && result.kind !== 'refused') {
      this.#deps.log.warn(
        { certificates: lostCount },
        'removed public roots leave external certificates untrusted',
      );
    }
    return result;
  }

  #recordFailure(reason: string, alertAtMs: number): void {
    this.#deps.log.warn({ purpose: this.#purpose, error: reason }, 'cannot update the public roots');
    this.#failure = {
      sourceKey: this.#currentSourceKey(),
      reason,
      alertAtMs: Math.min(alertAtMs, this.#currentFailure()?.alertAtMs ?? Infinity),
    };
  }

  async #download(url: string): Promise<void> {
    this.#downloadAtMs = this.#deps.nowMs() + RETRY_MS;
    try {
      const list = await downloadList(this.#deps.fetch, url, this.#purpose, this.#deps.nowMs());
      if (this.#scheduledUrl() !== url) return; // Changed during the download.
      // The first download, too, is compared with a known list.
      if (this.#currentStore().origin === null) {
        await this.#applyList(await loadShippedList(this.#purpose), 'first list');
        await this.#deps.waitForCatchUp();
      }
      const marked = await markForApproval(this.#deps.models, this.#purpose, list);
      const result = await this.#applyList(marked, 'scheduled update');
      this.#downloadAtMs = this.#deps.nowMs() + DAY_MS;
      if (result.kind === 'refused')
        this.#recordFailure('The downloaded list looks truncated or outdated.', this.#deps.nowMs());
      else this.#failure = null;
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      this.#recordFailure(error.message, this.#deps.nowMs() + FAILING_MS);
    }
  }
}
