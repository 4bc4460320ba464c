/**
 * Tells the recipient checks what the history says about external addresses. The histories on this gateway must respond. Other gateways
 * are asked only about what is in doubt here. This needs no majority: if a history is out of reach, an unknown address is uncertain.
 */

import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { MINUTE_MS, SECOND_MS } from '#domain/kernel/time-units.ts';
import { assessRecipient } from '#domain/policy/correspondents/assess-recipient.ts';
import { DomainSet } from '#domain/policy/correspondents/domain-set.ts';
import type { AddressMatch } from '#domain/policy/correspondents/known-addresses.ts';
import type { CorrespondentFacts } from '#domain/policy/questions.ts';
import { needsCorrespondents } from '#domain/policy/rules/compile.ts';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import {
  type CorrespondentMatches,
  type CorrespondentsQuery,
  traceResponseSchema,
} from '#node/history/traces/queries/trace-query.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type {
  Correspondents,
  CorrespondentsRequest,
  FindCorrespondents,
} from '#node/storage/trace/deliveries.ts';

/** An index that takes longer is being converted or loaded, or has a backlog. */
const LOCAL_TIMEOUT_MS = 3_000;
const PEER_TIMEOUT_MS = 500;
/** A gateway that is up, but has not responded for this long, counts as down. */
const PEER_SILENCE_MS_MAX = 2 * MINUTE_MS;
const WARM_UP_INTERVAL_MS = 5 * SECOND_MS;
const RECIPIENTS_PER_QUERY = 25; // The query must fit in a URL.

export interface CorrespondentPorts {
  readonly traces: Pick<LocalTraces, 'handleQuery'>;
  readonly gateways: Pick<OtherGateways, 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'trace' | 'probes'>;
  /** Whether this gateway has an up-to-date copy of that one's history. */
  readonly hasCurrentCopy: (node: string) => boolean;
  readonly listOwnDomains: (organisation: string) => readonly string[];
  readonly isDemo: boolean;
  readonly log: Log;
}

/** For each gateway that is up and whose history is missing, the monotonic time since which it has not responded. */
type SilentSince = Map<string, number>;

export function createCorrespondentFinder(ports: CorrespondentPorts): FindCorrespondents {
  const silentSince: SilentSince = new Map();
  return (request) =>
    findCorrespondents(ports, silentSince, request).catch((error: Error) => {
      ports.log.error({ error: error.message }, 'the index of correspondents cannot be read');
      return null;
    });
}

/**
 * Loads the indexes before a message needs them, and keeps track of which gateways respond. It looks up a list that nobody has
 * confirmed, which takes the whole path of a lookup.
 */
export const createWarmUpJob = (find: FindCorrespondents, listRules: () => readonly Rule[]): Job => ({
  name: 'load the correspondents',
  intervalMs: WARM_UP_INTERVAL_MS,
  runAtStart: true,
  detached: true,
  run: () =>
    listRules().some(needsCorrespondents) &&
    find({ organisation: FIRST_ORGANISATION, author: null, recipients: [], listDigest: 'none' }),
});

async function findCorrespondents(
  ports: CorrespondentPorts,
  silentSince: SilentSince,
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
  const ownDomains = new DomainSet(ports.listOwnDomains(organisation));
  const assess = (address: string) => assessRecipient(address, matches.get(address)!, ownDomains);
  const doubtful = query.recipients.filter(
    (address) => !matches.get(address)!.some(({ isKnown }) => isKnown) || assess(address).lookAlike,
  );
  let { isListConfirmed } = local;
  let isComplete = true;
  if (doubtful.length > 0 || (listDigest && !isListConfirmed)) {
    const { responses, silent, unanswered } = await askOtherGateways(ports, {
      ...query,
      recipients: doubtful,
    });
    // A missed confirmation of a list only repeats a question.
    if (isWorthWaiting(silentSince, silent) && doubtful.length > 0) return null;
    const copied = new Set([local, ...responses].flatMap((response) => response.copied));
    isComplete = unanswered.every((node) => copied.has(node));
    for (const response of responses) {
      for (const [i, address] of response.recipients.entries())
        matches.get(address)!.push(...(response.matches[i] ?? []));
      isListConfirmed ||= response.isListConfirmed;
    }
  }
  const toFacts = (address: string): CorrespondentFacts => {
    const facts = assess(address);
    return isComplete || facts.isKnown || facts.lookAlike ? facts : { ...facts, isUncertain: true };
  };
  return { recipients: addresses.map(toFacts), isListConfirmed };
}

/** Records that exactly these gateways are silent now. Returns whether one of them may just be starting or loading its index. */
function isWorthWaiting(silentSince: SilentSince, silent: readonly string[]): boolean {
  const nowMs = performance.now();
  for (const node of silentSince.keys()) if (!silent.includes(node)) silentSince.delete(node);
  for (const node of silent) if (!silentSince.has(node)) silentSince.set(node, nowMs);
  return [...silentSince.values()].some((sinceMs) => nowMs - sinceMs < PEER_SILENCE_MS_MAX);
}

interface PeerResponses {
  readonly responses: readonly (CorrespondentMatches & Pick<CorrespondentsQuery, 'recipients'>)[];
  /** The gateways that are up and reachable, but whose history was neither here nor served in time. */
  readonly silent: readonly string[];
  /** Those, and the gateways that are down, unreachable or outdated. */
  readonly unanswered: readonly string[];
}

/** If any history is missing here, all are asked, because one may hold the copy of another that is down. */
async function askOtherGateways(
  { gateways, peerProxy, hasCurrentCopy }: CorrespondentPorts,
  query: CorrespondentsQuery,
): Promise<PeerResponses> {
  const others = await gateways.queryAll(async (_node, isOutdated) => !isOutdated);
  if (others.every(({ node }) => hasCurrentCopy(node))) return { responses: [], silent: [], unanswered: [] };
  const batches = Array.from(
    { length: Math.ceil(query.recipients.length / RECIPIENTS_PER_QUERY) || 1 },
    (_, i) => query.recipients.slice(i * RECIPIENTS_PER_QUERY, (i + 1) * RECIPIENTS_PER_QUERY),
  );
  const missing = new Set<string>();
  async function ask(node: string, recipients: string[]) {
    const request = peerProxy.trace(node, JSON.stringify({ ...query, recipients }), PEER_TIMEOUT_MS);
    const text = await withTimeout(request, PEER_TIMEOUT_MS);
    const found = traceResponseSchema.safeParse(parseJsonOrNull(text ?? '')).data?.sources[0]?.correspondents;
    if (!found && !hasCurrentCopy(node)) missing.add(node);
    return found ? [{ ...found, recipients }] : [];
  }
  const requests = others.flatMap(({ node, response: canRespond }) =>
    canRespond ? batches.map((recipients) => ask(node, recipients)) : [],
  );
  const responses = (await Promise.all(requests)).flat();
  const unanswered = others.flatMap(({ node, response: canRespond }) =>
    missing.has(node) || (!canRespond && !hasCurrentCopy(node)) ? node : [],
  );
  // A gateway can hold its lease although this one cannot reach it.
  const probes = missing.size > 0 ? await peerProxy.probes() : null;
  for (const { node, isResponsive } of probes ?? []) if (!isResponsive) missing.delete(node);
  return { responses, silent: [...missing], unanswered };
}
