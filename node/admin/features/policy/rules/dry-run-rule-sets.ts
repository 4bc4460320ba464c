/** The rule sets of a dry run: the published ones, with the candidate substituted for its owner's. */
import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/compile.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import type { CallMain, RequestFacts, RuleSetRef } from '#node/mail/protect/pipeline/contracts/requests.ts';

export interface CandidateRuleSet {
  /** The organisation that owns it; null for the shared rule set. */
  readonly owner: string | null;
  readonly book: RuleSet;
}

export function dryRunRuleSets(
  { owner, book }: CandidateRuleSet,
  callMain: CallMain,
): RequestFacts<{ readonly book: CompiledRuleSet }> {
  const tried = { book: compileRuleSet(book) };
  return async (query) => {
    const facts = await callMain('facts', { ...query, ruleBooks: [] });
    const policyFor = ({ organisation, position }: RuleSetRef): { readonly book: CompiledRuleSet } => {
      const published = facts.newRuleBooks.find((sent) => sent.position === position);
      if (!published) throw new Error('facts without their rule set');
      const isCandidate = owner === null ? published.owner === null : organisation === owner;
      return isCandidate ? tried : { book: compileRuleSet(published.book) };
    };
    const all = new Map(facts.recipients.map((r) => [r.address, policyFor(r.ruleBook)]));
    const policy = policyFor(facts.ruleBook);
    return { facts, policy, policyOf: (recipient) => all.get(recipient) ?? policy };
  };
}
