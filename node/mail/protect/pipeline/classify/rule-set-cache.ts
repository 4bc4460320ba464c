/**
 * A worker's cache of rule sets, keyed by the log position of their publication. Only missing ones are sent to it,
 * because a set with thousands of rules is larger than most messages. The owners of mail domains are cached likewise.
 */

import { compileRuleSet } from '#domain/policy/compile.ts';
import { referencedFields } from '#domain/policy/decision-record.ts';
import { effectiveCommands } from '#domain/policy/key-commands.ts';
import type {
  FactsRequest,
  FactsResponse,
  PolicySnapshot,
  RequestFacts,
  SentRuleSet,
} from '../contracts/requests.ts';

type RuleSetsByPosition = ReadonlyMap<string, PolicySnapshot & Pick<SentRuleSet, 'owner'>>;

export function ruleSetCache(
  callMain: (name: 'facts', request: FactsRequest) => Promise<FactsResponse>,
): RequestFacts<PolicySnapshot> {
  let latest: RuleSetsByPosition = new Map();
  let latestOwners: Pick<FactsResponse, 'domainOwners' | 'ownersEdition'> = { domainOwners: {} };
  return async (request) => {
    // Take a snapshot: another message may update the cache while this request is in flight.
    const cached = latest;
    const { domainOwners, ownersEdition } = latestOwners;
    const response = await callMain('facts', { ...request, ruleBooks: [...cached.keys()], ownersEdition });
    const facts = response.ownersEdition === ownersEdition ? { ...response, domainOwners } : response;
    latestOwners = { domainOwners: facts.domainOwners, ownersEdition: facts.ownersEdition };
    const sent = new Map(facts.newRuleBooks.map((book) => [book.position, snapshotOf(book)]));
    if (sent.size > 0) latest = withNewer(latest, sent);
    const policyAt = (position: string): PolicySnapshot => {
      const found = sent.get(position) ?? cached.get(position);
      if (!found) throw new Error('facts and rule set are from different log positions');
      return found;
    };
    const positions = new Map(facts.recipients.map((r) => [r.address, r.ruleBook.position]));
    return {
      facts,
      policy: policyAt(facts.ruleBook.position),
      policyOf: (recipient) => policyAt(positions.get(recipient) ?? facts.ruleBook.position),
    };
  };
}

/** Keeps only the newest rule set of each owner. */
function withNewer(cached: RuleSetsByPosition, sent: RuleSetsByPosition): RuleSetsByPosition {
  const replaced = new Set([...sent.values()].map(({ owner }) => owner));
  return new Map([...[...cached].filter(([, { owner }]) => !replaced.has(owner)), ...sent]);
}

function snapshotOf({ owner, position, book }: SentRuleSet): PolicySnapshot & Pick<SentRuleSet, 'owner'> {
  const commands = new Set(Object.values(effectiveCommands(book.commands)).flat());
  return { owner, book: compileRuleSet(book), position, commands, fields: referencedFields(book) };
}
