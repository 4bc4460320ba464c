/**
 * Tells the recipient checks what the history says about external addresses. The histories on this gateway must respond. Other gateways
 * are asked only about what is not known here, and one that does not respond is left out, so that mail flows without a majority.
 */

import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { assessRecipient } from '#domain/policy/correspondents/assess-recipient.ts';
import { DomainSet } from '#domain/policy/correspondents/domain-set.ts';
import type { AddressMatch } from '#domain/policy/correspondents/known-addresses.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import {
  type CorrespondentMatches,
  type CorrespondentsQuery,
  traceResponseSchema,
} from '#node/history/traces/queries/trace-query.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type {
  Correspondents,
  CorrespondentsRequest,
  FindCorrespondents,
} from '#node/storage/trace/deliveries.ts';

/** An index that takes longer is being converted or loaded, or has a backlog. */
const LOCAL_TIMEOUT_MS = 3_000;
const PEER_TIMEOUT_MS = 500;
const RECIPIENTS_PER_QUERY = 25; // The query must fit in a URL.

export interface CorrespondentPorts {
  readonly traces: Pick<LocalTraces, 'handleQuery'>;
  readonly gateways: Pick<OtherGateways, 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'trace'>;
  /** Whether this gateway has an up-to-date copy of that one's history. */
  readonly hasCurrentCopy: (node: string) => boolean;
  readonly listOwnDomains: (organisation: string) => readonly string[];
  readonly isDemo: boolean;
  readonly log: Log;
}

export function createCorrespondentFinder(ports: CorrespondentPorts): FindCorrespondents {
  return (request) =>
    findCorrespondents(ports, request).catch((error: Error) => {
      ports.log.error({ error: error.message }, 'the index of correspondents cannot be read');
      return null;
    });
}

async function findCorrespondents(
  ports: CorrespondentPorts,
  { organisation, author, recipients, listDigest }: CorrespondentsRequest,
): Promise<Correspondents | null> {
  const addresses = recipients.map((address) => address.toLowerCase());
  const query: CorrespondentsQuery = {
    ask: 'correspondents',
    organisation,
    isDemo: ports.isDemo,
    author: author?.toLowerCase() ?? null,
    recipients: [...new Set(addresses)],
    listDigest,
  };
  const local = (await withTimeout(ports.traces.handleQuery(query), LOCAL_TIMEOUT_MS))?.sources[0]
    ?.correspondents;
  if (!local) return null;

  const matches = new Map(
    query.recipients.map((address, i): [string, AddressMatch[]] => [address, local.matches[i]!]),
  );
  const unknown = query.recipients.filter((address) => !matches.get(address)!.some(({ isKnown }) => isKnown));
  let { isListConfirmed } = local;
  if (unknown.length > 0 || (listDigest && !isListConfirmed)) {
    for (const response of await askOtherGateways(ports, { ...query, recipients: unknown })) {
      for (const [i, address] of response.recipients.entries())
        matches.get(address)!.push(...(response.matches[i] ?? []));
      isListConfirmed ||= response.isListConfirmed;
    }
  }
  const ownDomains = new DomainSet(unknown.length > 0 ? ports.listOwnDomains(organisation) : []);
  return {
    recipients: addresses.map((address) => assessRecipient(address, matches.get(address)!, ownDomains)),
    isListConfirmed,
  };
}

/** If any history is missing here, all are asked, because one may hold the copy of another that is down. */
async function askOtherGateways(
  { gateways, peerProxy, hasCurrentCopy }: CorrespondentPorts,
  query: CorrespondentsQuery,
): Promise<(CorrespondentMatches & Pick<CorrespondentsQuery, 'recipients'>)[]> {
  const others = await gateways.queryAll(async (_node, isOutdated) => !isOutdated);
  if (others.every(({ node }) => hasCurrentCopy(node))) return [];
  const batches = Array.from(
    { length: Math.ceil(query.recipients.length / RECIPIENTS_PER_QUERY) || 1 },
    (_, i) => query.recipients.slice(i * RECIPIENTS_PER_QUERY, (i + 1) * RECIPIENTS_PER_QUERY),
  );
  async function ask(node: string, recipients: string[]) {
    const request = peerProxy.trace(node, JSON.stringify({ ...query, recipients }), PEER_TIMEOUT_MS);
    const text = await withTimeout(request, PEER_TIMEOUT_MS);
    const found = traceResponseSchema.safeParse(parseJsonOrNull(text ?? '')).data?.sources[0]?.correspondents;
    return found ? [{ ...found, recipients }] : [];
  }
  const responses = others.flatMap(({ node, response: canRespond }) =>
    canRespond ? batches.map((recipients) => ask(node, recipients)) : [],
  );
  return (await Promise.all(responses)).flat();
}
