/** Applies a ready-made content rule to a plain text. */
import { compileNamedLists } from '#domain/policy/conditions/named-lists.ts';
import { resolveContentQuery } from '#domain/policy/conditions/raw-content-query.ts';
import { combineQueries } from '#domain/policy/content/combined-query.ts';
import { CONTENT_INDICATORS } from '#domain/policy/templates/content-indicators.ts';
import type { Search } from '#domain/policy/templates/indicators.ts';
import type { ContentTemplate } from '#domain/policy/templates/template-names.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';

export async function loadTemplateMatcher(template: ContentTemplate): Promise<(text: string) => boolean> {
  const { lists, alternatives } = CONTENT_INDICATORS[template];
  const namedLists = compileNamedLists(lists);
  const searches = alternatives.flat();
  const combined = combineQueries(searches.map((search) => resolveContentQuery(search, namedLists)));
  const matcher = await loadContentMatcher(combined.query);
  return (text) => {
    const scan = matcher.scan();
    scan.write(text);
    const counts = scan.counts();
    const isMatched = (search: Search): boolean => {
      const own = Object.values(combined.splitCounts(searches.indexOf(search), counts));
      return own.reduce<number>((sum, count = 0) => sum + count, 0) >= (search.atLeast ?? 1);
    };
    return alternatives.some((alternative) => alternative.every(isMatched));
  };
}
