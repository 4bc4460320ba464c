/** Connects history replication to this gateway's stores. */

import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { SECOND_MS } from '#domain/kernel/time-units.ts';
import { createRecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import type { PeerHandler } from '#node/cluster/requests/gateway-requests.ts';
import { isExpiredRow } from '#node/history/traces/search-index/trace-copy.ts';
import { fileTag } from '#node/platform/files/file-tag.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { Row, RowStore } from '#node/storage/trace/change-log.ts';
import { JOURNALS } from '#node/storage/trace/journal.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { createDecisionPart, watchDecisionFiles } from './decision-part.ts';
import { HistoryReplicator, type ReplicatorPorts } from './history-replicator.ts';
import { createHistorySurveyor, type SurveyPorts } from './history-survey.ts';
import { LocalHistory } from './local-history.ts';
import { createPendingCaParts, watchListFile } from './pending-ca-parts.ts';
import { createRowPart } from './row-part.ts';

const POLL_MS = 2 * SECOND_MS; // Bounds what a copy lacks if its origin is lost.

export interface ReplicationDeps extends ProcessContext, Pick<SurveyPorts, 'gateways' | 'peerProxy'> {
  readonly models: ReadModels;
  readonly nowMs: () => number;
}

export interface HistoryStores extends Pick<ReplicatorPorts, 'appliedErasures' | 'removalLock' | 'restart'> {
  readonly traces: RowStore & { readonly flowRows: RowStore };
  readonly counts: RowStore;
  /** Copies must not bring back records from before these times. */
  readonly retention: { expiredBeforeMs(): { readonly traces: number; readonly decisions: number } };
}

export interface Replication extends Pick<HistoryReplicator, 'listOverdue' | 'idle'> {
  readonly job: Job;
  readonly peerHandlers: readonly PeerHandler[];
}

export function openReplication(deps: ReplicationDeps) {
  const { layout, settings, models, gateways } = deps;
  const listOwnFiles = watchDecisionFiles(layout.decisions);
  const ownTags = {
    seenCas: watchListFile(layout.seenCas),
    inactiveCertificates: watchListFile(layout.inactiveCertificates),
  };
  const local = new LocalHistory({
    layout,
    self: () => gateways.self().node,
    isKnownNode: (node) => models.gateways.signers.some((signer) => signer.node === node),
    fingerprint() {
      const { digest, growing } = listOwnFiles();
      const journals = JOURNALS.map((name) => fileTag(join(layout.trace, `${name}.jsonl`)));
      return JSON.stringify([journals, digest, growing, Object.values(ownTags).map((readTag) => readTag())]);
    },
  });
  const findSite = (node: string): string => models.gateways.findMember(node)?.site ?? '';
  const { survey, listCopies, peerHandler } = createHistorySurveyor({
    ...deps,
    local,
    findSite,
    hasDiskSpace,
  });

  function hasDiskSpace(): boolean {
    const { bavail, bsize } = statfsSync(layout.web);
    return bavail * bsize >= 2 * settings.receive.freeBytesMin;
  }

  /** A trace may have reached its origin's index after an erasure, so received rows are scrubbed here too. */
  function admitTraces(rows: Row[], expiredBeforeMs: number): Row[] {
    const retained = rows.filter((row) => !isExpiredRow(row, expiredBeforeMs));
    const erasures = retained.length === 0 ? [] : models.erasures.all().flatMap(({ erased }) => erased ?? []);
    if (erasures.length === 0) return retained;
    const scrub = createRecordScrubber(erasures);
    return retained.map(([key, value]) => [key, scrub(value) ?? value]);
  }

  function replicate(stores: HistoryStores): Replication {
    const { traces, counts, retention } = stores;
    const { cas, signers } = createPendingCaParts({ ...deps, ownTags });
    const expiredBeforeMs = (): number => retention.expiredBeforeMs().decisions;
    const parts = new Map([
      ['cas', cas],
      ['signers', signers],
      ['counts', createRowPart(counts)],
      ['flow', createRowPart(traces.flowRows)],
      ['decisions', createDecisionPart({ layout, listOwnFiles, expiredBeforeMs })],
      ['traces', createRowPart(traces, (rows) => admitTraces(rows, retention.expiredBeforeMs().traces))],
    ]);
    const replicator = new HistoryReplicator({ ...deps, ...stores, local, survey, parts, hasDiskSpace });
    async function run(signal: AbortSignal): Promise<void> {
      if (models.gateways.signers.length === 0) return;
      for (const part of [cas, signers]) part.pruneCopies();
      await replicator.poll(signal);
    }
    return {
      job: { name: 'replicate history', intervalMs: POLL_MS, runAtStart: true, detached: true, run },
      peerHandlers: [peerHandler, ...replicator.peerHandlers],
      listOverdue: () => replicator.listOverdue(),
      idle: () => replicator.idle(),
    };
  }

  return {
    survey,
    listCopies,
    findOwner: (origin: string) => local.findOwner(origin),
    hasCurrentCopy: (node: string) => local.hasCurrentCopy(node),
    noteTracesExpired: (origin: string) => local.noteTracesExpired(origin),
    replicate,
  };
}
