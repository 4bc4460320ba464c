/** Keeps a public root store current without an operator: the first list, later updates, and alerts if that fails. */
import { randomUUID } from 'node:crypto';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  type PublicRootsCommand,
  publicRootsDecider,
  ROOT_STREAMS,
  type RootList,
  type RootPurpose,
} from '#domain/pki/certificates/public-roots.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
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
  const { models, ledger, nowMs } = deps;
  const currentStore = () => getRecordedStore(models, purpose);
  /** Turning off the S/MIME roots stops the scheduled downloads of both lists. */
  const scheduledUrl = (): string | null =>
    models.publicRoots.store.settings.enabled ? currentStore().settings.url : null;
  let downloadAtMs: number | undefined;
  /** Applies only to the URL and list for which it occurred. */
  let failure: { readonly sourceKey: string; readonly reason: string; readonly alertAtMs: number } | null =
    null;
  const currentSourceKey = (): string => `${scheduledUrl()} ${currentStore().origin?.asOf}`;
  const currentFailure = () => (failure?.sourceKey === currentSourceKey() ? failure : null);

  let lostTrustCache = { version: -1, untilMs: 0, count: 0 };

  /** The number of external users' certificates that recent updates have left untrusted. */
  function countRecentlyUntrusted(atMs: number): number {
    const { version } = currentStore();
    if (lostTrustCache.version !== version || atMs >= lostTrustCache.untilMs)
      lostTrustCache = {
        version,
        untilMs: atMs + RECOUNT_MS,
        count: countLostTrust(models, atMs - REMOVAL_ALERT_MS, atMs),
      };
    return lostTrustCache.count;
  }

  async function applyList(list: RootList, force: boolean, reason: string) {
    const at = nowMs();
    const lostCount = purpose === 'smime' ? countLosingTrust(models, list, at) : 0;
    const result = await executeCommand(
      ledger,
      purpose,
      { type: 'UpdatePublicRoots', ...list, force, at },
      reason,
    );
    if (lostCount > 0 && result.kind !== 'refused') {
      deps.log.warn(
        { certificates: lostCount },
        'removed public roots leave external certificates untrusted',
      );
    }
    return result;
  }

  function recordFailure(reason: string, alertAtMs: number): void {
    deps.log.warn({ purpose, error: reason }, 'cannot update the public roots');
    failure = {
      sourceKey: currentSourceKey(),
      reason,
      alertAtMs: Math.min(alertAtMs, currentFailure()?.alertAtMs ?? Infinity),
    };
  }

  async function download(url: string): Promise<void> {
    downloadAtMs = nowMs() + RETRY_MS;
    try {
      const list = await downloadList(deps.fetch, url, purpose, nowMs());
      if (scheduledUrl() !== url) return; // Changed during the download.
      // The first download, too, is compared with a known list.
      if (currentStore().origin === null) {
        await applyList(await loadShippedList(purpose), false, 'first list');
        await deps.waitForCatchUp();
      }
      const result = await applyList(await markForApproval(models, purpose, list), false, 'scheduled update');
      downloadAtMs = nowMs() + DAY_MS;
      if (result.kind === 'refused')
        recordFailure('The downloaded list looks truncated or outdated.', nowMs());
      else failure = null;
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      recordFailure(error.message, nowMs() + FAILING_MS);
    }
  }

  async function run(): Promise<void> {
    downloadAtMs ??= nowMs() + FIRST_DOWNLOAD_MS;
    const { settings, origin } = currentStore();
    if (!settings.enabled || !(await deps.isLeader())) {
      failure = null;
      return;
    }
    const shipped = origin && (await findShippedUpdate(models, purpose));
    if (shipped) await applyList(shipped, true, 'software upgrade');
    const url = scheduledUrl();
    if (deps.mayDownload && url !== null && nowMs() >= downloadAtMs) await download(url);
  }

  const alerts: AlertSource = async (atMs) => {
    const { settings, origin, roots } = currentStore();
    if (!settings.enabled) return [];
    const { asOf } = origin ?? (await loadShippedSummary(purpose));
    const enabledAt = models.publicRoots.store.enabledAt ?? 0;
    const prefix = purpose === 'tls' ? 'tls-roots' : 'public-roots';
    const unapproved = roots.filter(({ needsApproval, notAfter }) => needsApproval && notAfter >= atMs);
    const distrusted = unapproved.length > 0 ? getDistrustedKeys(models, purpose) : new Set();
    const count = unapproved.filter(({ publicKeySha256 }) => !distrusted.has(publicKeySha256)).length;
    const isStale = atMs > Math.max(asOf + STALE_MS, enabledAt + GRACE_MS);
    const days = Math.floor((atMs - asOf) / DAY_MS);
    const { reason = '', alertAtMs = Infinity } = currentFailure() ?? {};
    const lostCount = purpose === 'smime' ? countRecentlyUntrusted(atMs) : 0;
    return [
      ...(lostCount > 0 ? [createAlert('amber', 'public-roots-removed', { number: lostCount })] : []),
      ...(isStale ? [createAlert('amber', `${prefix}-stale`, { days })] : []),
      ...(atMs >= alertAtMs ? [createAlert('amber', `${prefix}-not-updated`, { why: reason })] : []),
      ...(count > 0 ? [createAlert('amber', `${prefix}-pending`, { count })] : []),
    ];
  };

  const job = {
    name: purpose === 'tls' ? 'update the TLS roots' : 'update the public roots',
    intervalMs: MINUTE_MS,
    runAtStart: true,
    detached: true,
    run,
  };
  return { job, alerts };
}
