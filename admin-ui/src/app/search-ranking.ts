/** Matches and ranks the candidates of the global search. */

/** Ignores case, accents, spaces, hyphens and apostrophes, so that "smarthost" finds "Smart host". */
const normalize = (text: string): string =>
  text
    .toLowerCase()
    .normalize('NFD')
    .replace(/[\p{M}\s'’-]/gu, '');

/**
 * Returns the entries whose label or keywords contain every search word. Those whose label contains the whole phrase
 * come first, then those whose keywords do, then the rest.
 */
export function bestMatches<Entry extends { readonly label: string; readonly keywords: string }>(
  entries: readonly Entry[],
  search: string,
): Entry[] {
  const phrase = normalize(search);
  const words = search.split(/\s+/).map(normalize);
  const getRank = (entry: Entry): number => {
    const label = normalize(entry.label);
    const keywords = normalize(entry.keywords);
    return [
      label === phrase,
      label.startsWith(phrase),
      label.includes(phrase),
      keywords.includes(phrase),
      words.every((word) => label.includes(word) || keywords.includes(word)),
    ].indexOf(true);
  };
  return entries
    .map((entry) => ({ entry, rank: getRank(entry) }))
    .filter(({ rank }) => rank !== -1)
    .sort((a, b) => a.rank - b.rank)
    .map(({ entry }) => entry);
}
