/** Opens this gateway's traces and decision records, and connects them to those of the other gateways. */

import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { ListHistoryCopies } from '#node/cluster/requests/history-copies.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import type { CorrespondenceCheck } from '#node/mail/pipeline/dry-run/restricted-facts.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import type { FindCorrespondents } from '#node/storage/trace/deliveries.ts';
import { createLocalRecords } from './decisions/local-records.ts';
import {
  createRecordReader,
  type RecordReader,
  type UnreadableRecordsError,
} from './decisions/record-reader.ts';
import type { HistorySurveyor } from './replication/history-survey.ts';
import {
  type HistoryStores,
  openReplication,
  type Replication,
  type ReplicationDeps,
} from './replication/open-replication.ts';
import { createCorrespondentFinder, createWarmUpJob } from './traces/lookups/find-correspondents.ts';
import { serveDeliveries } from './traces/lookups/find-deliveries.ts';
import type { QueryGateways } from './traces/queries/cluster-traces.ts';
import { type LocalTraces, openLocalTraces } from './traces/queries/local-traces.ts';
import { createGatewayQuerier, withHistoryCopies } from './traces/queries/query-gateways.ts';

interface HistoryPorts extends ReplicationDeps {
  readonly gateways: OtherGateways;
  readonly peerProxy: Pick<PeerProxyClient, 'trace' | 'adminRequest' | 'probes'>;
  readonly isInternal: (address: string) => boolean;
  /** For the lookups of `protect`. */
  readonly createCorrespondenceCheck: (queryGateways: QueryGateways) => CorrespondenceCheck;
  readonly unreadableRecordsError: UnreadableRecordsError;
}

export interface History {
  readonly traces: LocalTraces;
  readonly reader: RecordReader;
  /** Reads the history of a gateway that does not respond from a copy. */
  readonly queryGateways: QueryGateways;
  readonly findCorrespondents: FindCorrespondents;
  readonly listCopies: ListHistoryCopies;
  readonly survey: HistorySurveyor['survey'];
  /** A second step, because replication must follow retention and erasure, which in turn need the traces. */
  replicate(stores: Omit<HistoryStores, 'traces'>): Replication;
  stop(): Promise<void>;
}

export async function startHistory(ports: HistoryPorts): Promise<History> {
  const { layout, log, models, gateways, peerProxy, isInternal } = ports;
  const shutdown = new ShutdownStack();
  const reader = shutdown.add(createRecordReader(layout, ports.unreadableRecordsError));
  const { survey, listCopies, findOwner, hasCurrentCopy, noteTracesExpired, replicate } =
    openReplication(ports);
  const records = createLocalRecords(reader, models);
  const traces = shutdown.add(
    await openLocalTraces(layout, log, records, isInternal, { findOwner, noteTracesExpired }),
  );
  const queryMembers = createGatewayQuerier(traces, peerProxy, gateways);
  const queryGateways = withHistoryCopies(queryMembers, traces, peerProxy, listCopies);
  const findCorrespondents = createCorrespondentFinder({
    traces,
    gateways,
    peerProxy,
    hasCurrentCopy,
    listOwnDomains: (organisation) =>
      [...models.users.domains()].flatMap((own) => (own.organisation === organisation ? own.domain : [])),
    isDemo: ports.settings.tryOut,
    log,
  });
  const listRules = () => [...models.policy.allPublished()].flatMap(({ book }) => book.rules);
  shutdown.add(startJobs(log, [createWarmUpJob(findCorrespondents, listRules)]));
  const hasCorrespondedWith = ports.createCorrespondenceCheck(queryGateways);
  shutdown.add(await serveDeliveries(layout, queryGateways, hasCorrespondedWith, findCorrespondents, log));
  return {
    traces,
    reader,
    queryGateways,
    findCorrespondents,
    listCopies,
    survey,
    replicate: (stores) => replicate({ ...stores, traces }),
    stop: shutdown.stop,
  };
}
