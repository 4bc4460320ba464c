/** Decides whether a recipient is known or a look-alike, from what each history says about it. Pure. */

import { getDomain } from '#domain/formats/address/address.ts';
import type { CorrespondentFacts, LookAlike } from '../questions.ts';
import type { DomainSet } from './domain-set.ts';
import { type AddressMatch, withDomain } from './known-addresses.ts';
import { findMeantProvider, isProvider, isProviderTypo } from './mail-providers.ts';

/** `address` is in lower case. `ownDomains` are those of the sender's organisation. */
export function assessRecipient(
  address: string,
  matches: readonly AddressMatch[],
  ownDomains: DomainSet,
): CorrespondentFacts {
  if (matches.some(({ isKnown }) => isKnown)) return { isKnown: true };
  if (matches.some(({ isMailboxKnown }) => isMailboxKnown)) return { isKnown: false };
  const candidates = [
    ...matches.flatMap(({ similarAddress }) => similarAddress ?? []),
    ...listDomainLookAlikes(address, matches, ownDomains),
  ];
  const lookAlike = candidates.find(({ suggestion }) => suggestion) ?? candidates[0];
  return lookAlike ? { isKnown: false, lookAlike } : { isKnown: false };
}

function listDomainLookAlikes(
  address: string,
  matches: readonly AddressMatch[],
  ownDomains: DomainSet,
): LookAlike[] {
  const domain = getDomain(address);
  if (isProvider(domain)) return [];
  if (matches.some(({ isDomainKnown }) => isDomainKnown) && !isProviderTypo(domain)) return [];
  const publicDomains = [ownDomains.findSimilar(domain)[0], findMeantProvider(domain)];
  return [
    ...publicDomains.flatMap((meant) => (meant ? { suggestion: withDomain(address, meant) } : [])),
    ...matches.flatMap(({ similarDomain }) => similarDomain ?? []),
  ];
}
