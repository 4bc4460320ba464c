/**
 * Opens a cluster member's log according to its cluster file:
 *
 *   removed ─────────────────────────────▶ read-only
 *   a new generation is requested ───────▶ read-only until it has started here
 *   peers know a newer generation ───────▶ adopt it first; if rejected: removed
 *   otherwise ───────────────────────────▶ run-member.ts
 *
 * A generation is the life of one etcd cluster; recovering from a lost majority starts the next.
 */

import type { OpenedLedger } from '#node/cluster/administration/port.ts';
import { loadGatewayTls } from '#node/cluster/membership/authorities/node-certificates.ts';
import {
  type ClusterFile,
  readClusterFile,
  writeClusterFile,
} from '#node/cluster/membership/cluster-file.ts';
import { adoptGeneration, archiveDivergedLog } from '#node/cluster/membership/generation/adopt-generation.ts';
import { findNewerGeneration } from '#node/cluster/membership/generation/newer-generation.ts';
import { createPeerClient, type PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import { loadKeyRing } from './member-log.ts';
import { openReadOnly } from './open-read-only.ts';
import { openRecovering } from './open-recovering.ts';
import { runMember } from './run-member.ts';

const RETRY_MS = 5000; // Retry interval for adopting a generation.

export async function openMember(
  context: ProcessContext,
  identity: LedgerIdentity,
  file: ClusterFile,
  reopen: () => void,
): Promise<OpenedLedger> {
  const { layout, log: logger } = context;
  archiveDivergedLog(layout, file);
  const client = createMembersClient(context);
  const { ring, head } = await loadKeyRing(layout.ledger, identity, file);
  const openFenced = async (reason: string): Promise<OpenedLedger> =>
    withClient(client, await openReadOnly(context, identity, file, ring, { writeBlocker: 'fenced', reason }));
  const openRemoved = async (removalReason: string): Promise<OpenedLedger> => {
    writeClusterFile(layout, { ...file, removed: removalReason });
    return openFenced(removalReason);
  };
  if (file.removed !== '') return openFenced(file.removed);
  if (file.recovering && file.generation < file.recovering.generation) {
    return withClient(client, await openRecovering({ context, identity, file, ring, client, reopen }));
  }
  const newer = file.pending ? null : await findNewerGeneration(client, file);
  if (!newer) return runMember({ context, identity, file, ring, client, reopen });
  if (newer === 'removed') return openRemoved('this gateway was removed from the cluster');
  logger.warn({ newer: newer.generation, own: file.generation }, 'the cluster has begun a newer generation');
  const adopted = await adoptGeneration({ layout, client, head, file }, newer);
  if (adopted === 'removed') {
    return openRemoved(
      `this gateway was removed with generation ${newer.generation} of the cluster; what it recorded since is kept here only`,
    );
  }
  if (adopted) {
    client.close();
    return openMember(context, identity, adopted, reopen);
  }
  const waitReason = `generation ${newer.generation} of the cluster has begun; its gateways cannot take this one in yet`;
  const readOnly = await openReadOnly(context, identity, file, ring, {
    writeBlocker: 'fenced',
    reason: waitReason,
  });
  const retry = setTimeout(reopen, RETRY_MS);
  return withClient(client, {
    ...readOnly,
    async close() {
      clearTimeout(retry);
      await readOnly.close();
    },
  });
}

/** Rereads the file for each lookup, because members join while the log is open. */
function createMembersClient({ layout }: ProcessContext): PeerClient {
  const members = () => readClusterFile(layout)?.members ?? [];
  return createPeerClient({
    tls: () => loadGatewayTls(layout),
    resolveAddress: (node) => members().find((member) => member.node === node)?.peerAddress || null,
  });
}

function withClient(client: PeerClient, opened: OpenedLedger): OpenedLedger {
  return {
    ...opened,
    async close() {
      client.close();
      await opened.close();
    },
  };
}
