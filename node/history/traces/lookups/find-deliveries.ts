/**
 * Looks up the recipients of an inbound ciphertext, so that `protect` can decide whether a user may use a domain
 * key, and those of an unencrypted body, so that it recognises a redirected message. Also serves sent-messages.ts.
 */

import { spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import type { MessageRecords } from '#node/history/traces/model/trace-records.ts';
import {
  createClusterTraces,
  type GatewayResponse,
  type QueryGateways,
} from '#node/history/traces/queries/cluster-traces.ts';
import { ROWS_MAX } from '#node/history/traces/queries/trace-query.ts';
import type { CorrespondenceCheck } from '#node/mail/pipeline/dry-run/restricted-facts.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type IpcServer, startIpcServer } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { Deliveries, DeliveriesPort, FindCorrespondents } from '#node/storage/trace/deliveries.ts';
import type { SentMessagesPort } from '#node/storage/trace/sent-messages.ts';
import { createBrowserMessageFinder } from './browser-messages.ts';
import { createSentMessageFinder } from './sent-messages.ts';

/** A message to a large list may arrive in a transaction for each recipient. */
const PAGES_MAX = 20;

type DigestField = 'ciphertexts' | 'bodyDigest';

/** Includes replicas, so that the traces of a failed or removed gateway count too. */
export async function findDeliveries(
  queryGateways: QueryGateways,
  digest: string,
  field: DigestField = 'ciphertexts',
): Promise<Deliveries> {
  if (!/^[0-9a-f]{64}$/.test(digest)) throw Object.assign(new Error('not a digest'), { code: 'malformed' });
  const deliveries: Deliveries['deliveries'][number][] = [];
  let isComplete = true;
  const collectSources = (responses: readonly GatewayResponse[]) => {
    isComplete &&= responses.every(({ sources }) => sources !== null);
    return responses.flatMap(({ sources }) => sources ?? []);
  };
  let before: string | null = null;
  for (let page = 0; page < PAGES_MAX; page++) {
    const matches = collectSources(
      await queryGateways({ ask: 'find', search: digest, state: null, before, limit: ROWS_MAX }),
    );
    const spoolIds = [...new Set(matches.flatMap(({ moments }) => moments.map(spoolIdFromTimeKey)))];
    for (let offset = 0; offset < spoolIds.length; offset += ROWS_MAX) {
      const sources = collectSources(
        await queryGateways({ ask: 'parts', spoolIds: spoolIds.slice(offset, offset + ROWS_MAX) }),
      );
      for (const { parts } of sources.flatMap(({ mails: messages }) => messages))
        deliveries.push(...listDeliveries(parts, digest, field));
    }
    before =
      matches
        .flatMap(({ next }) => next ?? [])
        .sort()
        .at(-1) ?? null;
    if (before === null) return { deliveries, isComplete };
  }
  return { deliveries, isComplete: false };
}

function listDeliveries(
  { decided }: MessageRecords,
  digest: string,
  field: DigestField,
): Deliveries['deliveries'] {
  // The search also matches a Message-ID, which the sender chooses.
  if (!decided || ![decided[field]].flat().includes(digest)) return [];
  return decided.recipients
    .filter(({ recipient, copies }) => copies.some(({ deliverTo }) => deliverTo === recipient))
    .map(({ recipient, atMs = decided.atMs }) => ({ recipient, atMs }));
}

export function serveDeliveries(
  layout: Layout,
  queryGateways: QueryGateways,
  hasCorrespondedWith: CorrespondenceCheck,
  findCorrespondents: FindCorrespondents,
  log: Log,
): Promise<IpcServer> {
  const sentMessages = createSentMessageFinder(createClusterTraces(queryGateways));
  return startIpcServer<DeliveriesPort & SentMessagesPort>(layout.deliveriesSocket, {
    calls: {
      ...createBrowserMessageFinder(queryGateways),
      sentById: ({ spoolId }) => sentMessages.byId(spoolId),
      noticeProgress: ({ traceId }) => sentMessages.noticeProgress(traceId),
      sentByTopic: sentMessages.byTopic,
      latestSent: sentMessages.latest,
      correspondents: findCorrespondents,
      hasCorresponded: ({ organisation, address }) => hasCorrespondedWith(organisation, address),
      find: ({ ciphertext }) => findDeliveries(queryGateways, ciphertext),
      findByBody: ({ bodyDigest }) => findDeliveries(queryGateways, bodyDigest, 'bodyDigest'),
    },
    onError: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
}
