/** What the services and background jobs of the admin server are built from. */

import type { CodeClaims } from '#node/admin/features/access/operators/code-claims.ts';
import type { SessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import type { OfflineConflicts } from '#node/admin/features/mail/queue/offline-conflicts.ts';
import type { DigestService } from '#node/admin/features/mail/queue/quarantine-digest.ts';
import type { QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import type { AlertMonitor } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import type { LocalReports } from '#node/admin/features/monitoring/reports/local-reports.ts';
import type { BackupRunner } from '#node/admin/features/system/backup/backup-runner.ts';
import type { AddressMonitor } from '#node/admin/features/system/service-address/address-monitor.ts';
import type { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import type { OfflineActionDeps } from '#node/admin/server/api/offline-actions.ts';
import type { createClusterClient } from '#node/cluster/administration/client.ts';
import type { createPeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { ListHistoryCopies } from '#node/cluster/requests/history-copies.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import type { OcrCalls } from '#node/formats/inspection/ocr-state.ts';
import type { RecordReader } from '#node/history/decisions/record-reader.ts';
import type { HistorySurvey } from '#node/history/replication/history-survey.ts';
import type { Replication } from '#node/history/replication/open-replication.ts';
import type { QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import type { AddInCalls } from '#node/mail/protect/port/add-in-calls.ts';
import type { ArchiveClient } from '#node/mail/protect/port/archive-calls.ts';
import type { NotificationCalls } from '#node/mail/protect/port/notification-calls.ts';
import type { createValidateClient } from '#node/pki/revocation/client.ts';
import type { createFetchClient } from '#node/platform/fetch/client.ts';
import type { EraseLocally } from '#node/privacy/erasure/local-erasure.ts';
import type { Retention } from '#node/privacy/retention/retention.ts';
import type { FindCorrespondents } from '#node/storage/trace/deliveries.ts';
import type { openJournal } from '#node/storage/trace/journal.ts';

/** One set of read models, one clock, and the clients that the process keeps open. */
export interface ServerDeps extends OfflineActionDeps {
  readonly addressMonitor: AddressMonitor;
  readonly alertMonitor: AlertMonitor;
  readonly archive: ArchiveClient;
  readonly protect: OfflineActionDeps['protect'] & OcrCalls & NotificationCalls & AddInCalls;
  readonly cluster: ReturnType<typeof createClusterClient>;
  readonly peerProxy: ReturnType<typeof createPeerProxyClient>;
  readonly gateways: OtherGateways;
  readonly fetch: ReturnType<typeof createFetchClient>;
  readonly outbox: SessionOutbox;
  readonly codes: CodeClaims;
  readonly validate: ReturnType<typeof createValidateClient>;
  readonly journal: ReturnType<typeof openJournal>;
  readonly backups: BackupRunner;
  readonly reader: RecordReader;
  readonly queryGateways: QueryGateways;
  readonly findCorrespondents: FindCorrespondents;
  readonly localReports: LocalReports;
  readonly listHistoryCopies: ListHistoryCopies;
  readonly surveyHistory: () => Promise<HistorySurvey>;
  readonly replication: Pick<Replication, 'listOverdue'>;
  readonly queue: Omit<QueueService, keyof DigestService>;
  readonly readScheduler: ReturnType<typeof createReadScheduler>;
  readonly eraseLocally: EraseLocally;
  readonly retention: Pick<Retention, 'status'>;
  readonly offlineConflicts: OfflineConflicts;
}
