/** Lets queries about external users take account of the passwords and accounts that were made offline. */
import type { ClusterPort } from '#node/storage/ledger/cluster-port.ts';
import { listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { asStoredEvent } from '#node/storage/ledger/offline-port.ts';
import { PdfProjection } from '#projections/pdf.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { WebmailProjection } from '#projections/webmail.ts';
import { AdminRefusal } from './admin-request.ts';
import { awaitReadModels, type ServiceDeps, throwRefusal } from './service-deps.ts';

const STREAM_PREFIXES = ['pdf-pair/', 'pdf-invitation/', 'pdf-access/', 'webmail-account/'];

export type AccountModels = Pick<ReadModels, 'pdf' | 'webmail' | 'users' | 'organisations'>;

export interface OfflineViewDeps extends ServiceDeps {
  readonly cluster: Pick<ClusterPort, 'view'>;
}

/** The read models, followed by this gateway's offline journal. While `ledger` is down, they are returned as they are. */
export async function withOfflineChanges(deps: ServiceDeps): Promise<AccountModels> {
  const { models, ledger, pastView } = deps;
  if (pastView) return models;
  const events = await ledger.offline.readUnmerged(STREAM_PREFIXES).catch(() => []);
  if (events.length === 0) return models;
  await awaitReadModels(deps); // They must have the part of the journal that has been merged.
  const pdf = new PdfProjection();
  const webmail = new WebmailProjection();
  pdf.restore(models.pdf.save());
  webmail.restore(models.webmail.save());
  for (const event of events)
    for (const projection of [pdf, webmail]) projection.apply(asStoredEvent(event, models.position, 0));
  return { pdf, webmail, users: models.users, organisations: models.organisations };
}

/** Call it before denying that a password or an account exists. Rejects if an unreachable gateway may have made one. */
export async function requireCompleteView({
  cluster,
  ledger,
  models,
  pastView,
}: OfflineViewDeps): Promise<void> {
  if (pastView || models.gateways.members.length === 0) return;
  const [view, offline] = await Promise.all([cluster.view(), ledger.offline.status()]).catch(throwRefusal);
  if (view.quorum && offline.untilMs === null) return;
  const gateways = listOtherGateways(view).flatMap(({ name, alive }) => (view.quorum && alive ? [] : [name]));
  if (gateways.length > 0) throw new AdminRefusal('not-writable', 'offline.unknownHere', { gateways });
}
