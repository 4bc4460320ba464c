/** Decides which gateways keep a copy of a history. Pure, so gateways that see the same members agree. */
import { hash } from 'node:crypto';
import type { SurveyedGateway, SurveyedHistory } from './history-survey.ts';

/**
 * A member's history is on two of the `available` gateways, if possible with free disk space and at different sites. That of a
 * former member no longer grows, and is on all of them, so that every backup has it. The owner is not returned.
 */
export function chooseHolders(
  { origin, owner }: SurveyedHistory,
  available: readonly SurveyedGateway[],
): readonly SurveyedGateway[] {
  if (owner === null) return available;
  if (owner.isOutdated) return []; // An outdated release pushes its traces to the others itself.
  const rank = ({ node }: SurveyedGateway): string => hash('sha256', `${origin} ${node}`);
  const candidates = available
    .filter((gateway) => gateway !== owner)
    .sort((a, b) => (rank(a) < rank(b) ? -1 : 1));
  const chooseSecond = (first: SurveyedGateway): SurveyedGateway[] => {
    const others = candidates.filter((gateway) => gateway !== first);
    const withSpace = others.filter(({ inventory }) => !inventory?.isFull);
    const second = withSpace.find(({ site }) => site !== first.site) ?? withSpace[0] ?? others[0];
    return second ? [second] : [];
  };
  const holders = chooseSecond(owner);
  return available.includes(owner) ? holders : [...holders, ...holders.flatMap(chooseSecond)];
}
