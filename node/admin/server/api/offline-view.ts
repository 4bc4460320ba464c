/** Lets queries about external users take account of the passwords and accounts that were made offline. */
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type ClusterPort, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { asStoredEvent } from '#node/storage/ledger/offline-port.ts';
import { PdfProjection } from '#projections/pdf.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { WebmailProjection } from '#projections/webmail.ts';
import { AdminRefusal } from './admin-request.ts';
import { awaitReadModels, type ServiceDeps } from './service-deps.ts';
import { throwRefusal } from './to-refusal.ts';

const STREAM_PREFIXES = ['pdf-pair/', 'pdf-invitation/', 'pdf-access/', 'webmail-account/'];
const JOURNAL_TIMEOUT_MS = 2000; // A call would wait much longer for `ledger` to restart.

export type AccountModels = Pick<ReadModels, 'pdf' | 'webmail' | 'users' | 'organisations'>;

export interface OfflineViewDeps extends ServiceDeps {
  readonly cluster: Pick<ClusterPort, 'view'>;
}

/** The read models, followed by this gateway's offline journal. While `ledger` is down, they are returned as they are. */
export async function withOfflineChanges(deps: ServiceDeps): Promise<AccountModels> {
  const { models, ledger, pastView } = deps;
  if (pastView) return models;
  const events = await withTimeout(ledger.offline.readUnmerged(STREAM_PREFIXES), JOURNAL_TIMEOUT_MS).catch(
    () => null,
  );
  if (!events?.length) return models;
  await awaitReadModels(deps); // They must have the part of the journal that has been merged.
  const pdf = new PdfProjection();
  const webmail = new WebmailProjection();
  pdf.restore(models.pdf.save());
  webmail.restore(models.webmail.save());
  for (const event of events)
    for (const projection of [pdf, webmail]) projection.apply(asStoredEvent(event, models.position, 0));
  return { pdf, webmail, users: models.users, organisations: models.organisations };
}

export interface AbsenceCheck {
  /** Requires every gateway to be reachable, since any may have created entries offline. Otherwise, a quorum is sufficient. */
  readonly confirmAbsence?: boolean | undefined;
}

/** Call it before denying that a password or an account exists. Rejects if an unreachable gateway may have made one. */
export async function requireCompleteView(
  { cluster, ledger, models, pastView }: OfflineViewDeps,
  { confirmAbsence }: AbsenceCheck,
): Promise<void> {
  if (pastView || models.gateways.members.length === 0) return;
  const [view, offline] = await Promise.all([cluster.view(), ledger.offline.status()]).catch(throwRefusal);
  if (view.quorum && (!confirmAbsence || offline.untilMs === null)) return;
  const gateways = listOtherGateways(view).flatMap(({ name, alive }) => (view.quorum && alive ? [] : [name]));
  if (gateways.length > 0) throw new AdminRefusal('not-writable', 'offline.unknownHere', { gateways });
}
