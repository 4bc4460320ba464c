/** Keeps the public root store current without an operator: the first list, later updates, and alerts if that fails. */
import { randomUUID } from 'node:crypto';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  PUBLIC_ROOTS_STREAM,
  type PublicRootsCommand,
  publicRootsDecider,
  type RootList,
} from '#domain/pki/certificates/public-roots.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { distrustedKeys } from '#node/pki/validation/public-trust.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { countLosingTrust } from './lost-trust.ts';
import type { PublicRootsDeps } from './public-roots-service.ts';
import { downloadList, shippedList } from './root-lists.ts';

const PUBLIC_ROOTS_FORMAT = 4; // The first event log format that has them.
const FIRST_DOWNLOAD_MS = 15 * MINUTE_MS; // A gateway that keeps restarting must not flood the server.
const RETRY_MS = 4 * HOUR_MS;
const FAILING_MS = 7 * DAY_MS; // Shorter outages do not matter for a list that changes a few times a year.
const REMOVAL_ALERT_MS = 7 * DAY_MS;
const STALE_MS = 180 * DAY_MS;
const GRACE_MS = 2 * DAY_MS; // Time for the first download to replace an old snapshot.

type Ledger = Pick<LedgerPort, 'append' | 'readStream'>;

const record = (ledger: Ledger, command: PublicRootsCommand, reason: string) =>
  execute(ledger, publicRootsDecider, PUBLIC_ROOTS_STREAM, command, {
    requestId: randomUUID(),
    actor: 'system',
    reason,
    atMs: command.at,
  });

/** For a new installation only. */
export async function enablePublicRoots(ledger: Ledger, at: number): Promise<void> {
  if (maxReadableFormat() < PUBLIC_ROOTS_FORMAT) return;
  const list = (await shippedList())!;
  await record(ledger, { type: 'UpdatePublicRoots', ...list, force: false, at }, 'first start');
  await record(ledger, { type: 'ConfigurePublicRoots', enabled: true, at }, 'first start');
}

interface Deps extends Pick<PublicRootsDeps, 'models' | 'fetch' | 'nowMs'> {
  readonly ledger: Ledger;
  readonly log: Pick<PublicRootsDeps['log'], 'warn'>;
  /** False in demo mode, where nothing leaves the machine. */
  readonly mayDownload: boolean;
  readonly leads: () => Promise<boolean>;
}

export function rootMaintenance(deps: Deps): { readonly job: Job; readonly alerts: AlertSource } {
  const { models, ledger, nowMs } = deps;
  let downloadAtMs: number | undefined;
  /** Applies only to the URL and list for which it occurred. */
  let failure: { readonly of: string; readonly why: string; readonly alertAtMs: number } | null = null;
  const situation = (): string => {
    const { settings, origin } = models.publicRoots.store;
    return `${settings.url} ${origin?.asOf}`;
  };
  const currentFailure = () => (failure?.of === situation() ? failure : null);

  /** Recent automatic updates that cost external users their trusted certificates. */
  let losses: readonly { readonly number: number; readonly untilMs: number }[] = [];
  const lossesAt = (atMs: number) => losses.filter(({ untilMs }) => atMs < untilMs);

  async function apply(list: RootList, force: boolean, reason: string) {
    const at = nowMs();
    const number = countLosingTrust(models, list, at);
    const result = await record(ledger, { type: 'UpdatePublicRoots', ...list, force, at }, reason);
    if (number > 0 && result.kind !== 'refused') {
      deps.log.warn({ certificates: number }, 'removed public roots leave external certificates untrusted');
      losses = [...lossesAt(at), { number, untilMs: at + REMOVAL_ALERT_MS }];
    }
    return result;
  }

  function fail(why: string, alertAtMs: number): void {
    deps.log.warn({ error: why }, 'cannot update the public roots');
    failure = {
      of: situation(),
      why,
      alertAtMs: Math.min(alertAtMs, currentFailure()?.alertAtMs ?? Infinity),
    };
  }

  async function download(url: string): Promise<void> {
    downloadAtMs = nowMs() + RETRY_MS;
    try {
      const list = await downloadList(deps.fetch, url, nowMs());
      const { settings } = models.publicRoots.store;
      if (!settings.enabled || settings.url !== url) return; // Changed during the download.
      const result = await apply(list, false, 'scheduled update');
      downloadAtMs = nowMs() + DAY_MS;
      if (result.kind === 'refused') fail('The downloaded list looks truncated or outdated.', nowMs());
      else failure = null;
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      fail(error.message, nowMs() + FAILING_MS);
    }
  }

  async function run(): Promise<void> {
    downloadAtMs ??= nowMs() + FIRST_DOWNLOAD_MS;
    const { settings, newestAsOf } = models.publicRoots.store;
    if (!settings.enabled || !(await deps.leads())) {
      failure = null;
      return;
    }
    const shipped = await shippedList(newestAsOf);
    if (shipped) await apply(shipped, true, 'software upgrade');
    if (deps.mayDownload && settings.url !== null && nowMs() >= downloadAtMs) await download(settings.url);
  }

  const alerts: AlertSource = (atMs) => {
    const { enabledAt, origin, roots } = models.publicRoots.store;
    if (enabledAt === null || origin === null) return [];
    const unapproved = roots.filter(({ needsApproval, notAfter }) => needsApproval && notAfter >= atMs);
    const distrusted = unapproved.length > 0 ? distrustedKeys(models) : new Set();
    const count = unapproved.filter(({ publicKeySha256 }) => !distrusted.has(publicKeySha256)).length;
    const isStale = atMs > Math.max(origin.asOf + STALE_MS, enabledAt + GRACE_MS);
    const days = Math.floor((atMs - origin.asOf) / DAY_MS);
    const { why = '', alertAtMs = Infinity } = currentFailure() ?? {};
    const number = lossesAt(atMs).reduce((sum, loss) => sum + loss.number, 0);
    return [
      ...(number > 0 ? [createAlert('amber', 'public-roots-removed', { number })] : []),
      ...(isStale ? [createAlert('amber', 'public-roots-stale', { days })] : []),
      ...(atMs >= alertAtMs ? [createAlert('amber', 'public-roots-not-updated', { why })] : []),
      ...(count > 0 ? [createAlert('amber', 'public-roots-pending', { count })] : []),
    ];
  };

  const job = {
    name: 'update the public roots',
    intervalMs: MINUTE_MS,
    runAtStart: true,
    detached: true,
    run,
  };
  return { job, alerts };
}
