/** Serves the query `correspondents` from the histories on this gateway. */

import { buildTrace } from '#node/history/traces/model/build-trace.ts';
import {
  type CorrespondentTerm,
  listCorrespondentTerms,
  toScope,
} from '#node/history/traces/model/correspondent-terms.ts';
import { mergeParts } from '#node/history/traces/model/trace-parts.ts';
import { NO_PARTS } from '#node/history/traces/model/trace-records.ts';
import type { TraceIndex } from '#node/history/traces/search-index/trace-index.ts';
import type { CorrespondentMatches, CorrespondentsQuery } from './trace-query.ts';

export async function matchCorrespondents(
  own: TraceIndex,
  replicas: readonly TraceIndex[],
  { organisation, isDemo, author, recipients, listDigest }: CorrespondentsQuery,
): Promise<Omit<CorrespondentMatches, 'copied'>> {
  const indexes = [own, ...replicas];
  const scope = toScope(organisation, isDemo);
  const histories = await Promise.all(indexes.map((index) => index.correspondents()));
  const addressSets = histories.map((history) => history.getAddresses(scope));
  const isListed = (address: string): boolean => addressSets.some((addresses) => addresses.has(address));
  const isListConfirmed = (): boolean =>
    !!listDigest && !!author && histories.some((history) => history.hasList(scope, listDigest, author));
  // Indexing on every lookup would store each message in transit several times.
  if (!recipients.every(isListed) || (listDigest && !isListConfirmed())) await own.awaitDeliveries();

  const matches: CorrespondentMatches['matches'] = [];
  for (const address of recipients) {
    const isInDoubt = histories.some((history) => history.hasFailure(address));
    const holds = (kind: CorrespondentTerm['kind']): Promise<boolean> =>
      holdsTogether(indexes, { kind, scope, subject: address, author: '' });
    if (!isListed(address) || (isInDoubt && !(await holds('address')))) {
      matches.push(addressSets.map((addresses) => addresses.compare(address, author)));
      continue;
    }
    const isConfirmed =
      addressSets.some((addresses) => addresses.isConfirmed(address)) &&
      (!isInDoubt || (await holds('confirmed')));
    matches.push([{ isKnown: true, isConfirmed }]);
  }
  return { matches, isListConfirmed: isListConfirmed() };
}

/** One gateway may have delivered a message, and another recorded its bounce or recall. */
async function holdsTogether(indexes: readonly TraceIndex[], term: CorrespondentTerm): Promise<boolean> {
  const spoolIds = await Promise.all(indexes.map((index) => index.findCorrespondence(term)));
  const stored = await Promise.all(indexes.map((index) => index.parts(spoolIds.flat())));
  return [...Map.groupBy(stored.flat(), ({ spoolId }) => spoolId)].some(([spoolId, records]) => {
    const merged = records.map(({ parts }) => parts).reduce(mergeParts, NO_PARTS);
    return [...listCorrespondentTerms(merged, buildTrace(spoolId, merged))].some(
      ({ kind, subject }) => kind === term.kind && subject.toLowerCase() === term.subject,
    );
  });
}
