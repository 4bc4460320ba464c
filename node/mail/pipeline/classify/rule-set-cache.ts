/**
 * A worker's cache of rule sets, keyed by the log position of their publication. Only missing ones are sent to it,
 * because a set with thousands of rules is larger than most messages. The owners of mail domains are cached likewise.
 */

import { effectiveCommands } from '#domain/policy/commands/key-commands.ts';
import { referencedFields } from '#domain/policy/planning/decision-record.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import type {
  FactsRequest,
  FactsResponse,
  PolicySnapshot,
  RequestFacts,
  SentRuleSet,
} from '#node/mail/pipeline/contracts/facts.ts';

type RuleSetsByPosition = ReadonlyMap<string, PolicySnapshot & Pick<SentRuleSet, 'owner'>>;

export function createRuleSetCache(
  callMain: (name: 'facts', request: FactsRequest) => Promise<FactsResponse>,
): RequestFacts<PolicySnapshot> {
  let latest: RuleSetsByPosition = new Map();
  let latestOwners: Pick<FactsResponse, 'domainOwners' | 'ownersVersion'> = { domainOwners: {} };
  return async (request) => {
    // Take a snapshot: another message may update the cache while this request is in flight.
    const cached = latest;
    const { domainOwners, ownersVersion } = latestOwners;
    const response = await callMain('facts', {
      ...request,
      cachedRuleSets: [...cached.keys()],
      ownersVersion,
    });
    const facts = response.ownersVersion === ownersVersion ? { ...response, domainOwners } : response;
    latestOwners = { domainOwners: facts.domainOwners, ownersVersion: facts.ownersVersion };
    const sent = new Map(
      facts.newRuleSets.map((sentRuleSet) => [sentRuleSet.position, toPolicySnapshot(sentRuleSet)]),
    );
    if (sent.size > 0) latest = mergeNewer(latest, sent);
    const getPolicyAt = (position: string): PolicySnapshot => {
      const snapshot = sent.get(position) ?? cached.get(position);
      if (!snapshot) throw new Error('facts and rule set are from different log positions');
      return snapshot;
    };
    const positions = new Map(
      facts.recipients.map((recipient) => [recipient.address, recipient.ruleSet.position]),
    );
    return {
      facts,
      policy: getPolicyAt(facts.ruleSetRef.position),
      getPolicy: (recipient) => getPolicyAt(positions.get(recipient) ?? facts.ruleSetRef.position),
    };
  };
}

/** Keeps only the newest rule set of each owner. */
function mergeNewer(cached: RuleSetsByPosition, sent: RuleSetsByPosition): RuleSetsByPosition {
  const replaced = new Set([...sent.values()].map(({ owner }) => owner));
  return new Map([...[...cached].filter(([, { owner }]) => !replaced.has(owner)), ...sent]);
}

function toPolicySnapshot({
  owner,
  position,
  ruleSet,
}: SentRuleSet): PolicySnapshot & Pick<SentRuleSet, 'owner'> {
  const commands = new Set(Object.values(effectiveCommands(ruleSet.commands)).flat());
  return { owner, ruleSet: compileRuleSet(ruleSet), position, commands, fields: referencedFields(ruleSet) };
}
