/** Decides whether a recipient is known or a look-alike, from what each history says about it. Pure. */

import { getDomain } from '#domain/formats/address/address.ts';
import type { CorrespondentFacts } from '../questions.ts';
import type { DomainSet } from './domain-set.ts';
import { type AddressMatch, type Candidate, withDomain } from './known-addresses.ts';
import { findMeantProvider, findMisspelledProvider, isProvider } from './mail-providers.ts';

/** `address` is in lower case. `ownDomains` are those of the sender's organisation. */
export function assessRecipient(
  address: string,
  matches: readonly AddressMatch[],
  ownDomains: DomainSet,
): CorrespondentFacts {
  const isKnown = matches.some((match) => match.isKnown);
  const misspelled = findMisspelledDomain(getDomain(address), ownDomains);
  const isTrusted = misspelled
    ? matches.some(({ isConfirmed }) => isConfirmed)
    : isKnown || matches.some(({ isMailboxKnown }) => isMailboxKnown);
  if (isTrusted) return { isKnown };
  const candidates: Candidate[] = [
    ...matches.flatMap(({ similarAddresses = [] }) => similarAddresses),
    ...(misspelled
      ? [{ suggestion: withDomain(address, misspelled) }]
      : listDomainLookAlikes(address, matches, ownDomains)),
  ];
  if (candidates.length === 0) return { isKnown };
  const best = candidates.find(
    ({ suggestion, isConfirmed }) =>
      suggestion && (isConfirmed || !findMisspelledDomain(getDomain(suggestion), ownDomains)),
  );
  if (!best) return { isKnown, lookAlike: {} };
  return { isKnown, lookAlike: { suggestion: best.suggestion } };
}

/** The own domain or large provider that `domain` misspells. Such domains are registered to catch mail, so a delivery proves nothing. */
function findMisspelledDomain(domain: string, ownDomains: DomainSet): string | undefined {
  if (isProvider(domain) || ownDomains.has(domain)) return undefined;
  return ownDomains.findMisspelled(domain)[0] ?? findMisspelledProvider(domain);
}

function listDomainLookAlikes(
  address: string,
  matches: readonly AddressMatch[],
  ownDomains: DomainSet,
): Candidate[] {
  const domain = getDomain(address);
  if (isProvider(domain) || matches.some(({ isDomainKnown }) => isDomainKnown)) return [];
  const suggest = (meant: string | undefined): Candidate[] =>
    meant ? [{ suggestion: withDomain(address, meant) }] : [];
  return [
    ...suggest(ownDomains.findSimilar(domain)[0]),
    ...matches.flatMap(({ similarDomains = [] }) => similarDomains),
    ...suggest(findMeantProvider(domain)),
  ];
}
