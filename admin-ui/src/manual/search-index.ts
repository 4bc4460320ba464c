/** Full-text search of the manual, for its search page and for the admin UI's global search. It runs in the browser. */
import MiniSearch, { type SearchOptions } from 'minisearch';

/** The text below one heading. */
export interface Section {
  readonly url: string;
  readonly page: string;
  /** Empty for a page's introduction. */
  readonly heading: string;
  readonly text: string;
}

export interface Match extends Section {
  /** The indexed words that matched, in lower case. */
  readonly terms: readonly string[];
}

/** Returns the matching sections, best first. By default a section must contain all words. */
export type ManualSearch = (query: string, words?: 'all' | 'any') => Match[];

const SECTIONS_URL = '/manual/sections.json';
const SECTIONS_PER_TASK = 50;
const PHRASE_WEIGHT = 3;
const PREFIX_CHARS_MIN = 3;
const FUZZY_CHARS_MIN = 7;

/** Ignored, so that a question finds the same as its keywords. */
const STOP_WORDS = new Set(
  'a an and are can do does for how i in is it my need of on or our s the to we what when where which why with'.split(
    ' ',
  ),
);

/** The manual's terms for words that readers may know instead. */
const SYNONYMS = new Map([
  ['otp', 'one-time code'],
  ['mfa', '2fa'],
  ['sso', 'single sign-on'],
  ['login', 'sign-in'],
  ['smarthost', 'smart host'],
  ['letsencrypt', "let's encrypt"],
  ['blacklist', 'connection rules'],
  ['blocklist', 'connection rules'],
  ['whitelist', 'connection rules'],
  ['ndr', 'bounce'],
  ['rollback', 'downgrade'],
  ['ha', 'highly available'],
  ['smime', 's/mime'],
  ['pgp', 'openpgp'],
  ['gpg', 'openpgp'],
]);

const SEARCH_OPTIONS: SearchOptions = {
  boost: { page: 2, heading: 3 },
  prefix: (term) => term.length >= PREFIX_CHARS_MIN,
  // One edit covers a typing error and "organization".
  fuzzy: (term) => term.length >= FUZZY_CHARS_MIN && 1,
};

/** Instructions rank above the reference, and long generated tables and release notes below it. */
const PAGE_WEIGHTS: readonly (readonly [RegExp, number])[] = [
  [/\/(?:guides|install|operations)\//, 1.5],
  [/\/(?:releases\/|reference\/cli\/|CHANGELOG|contents\.)|-matrix\./, 0.4],
];

/** The index knows nothing of word order, so a section that has the query as a phrase is moved up here. */
function getWeight({ url, heading, text }: Section, query: string): number {
  const pageWeight = PAGE_WEIGHTS.find(([pages]) => pages.test(url))?.[1] ?? 1;
  return `${heading} ${text}`.toLowerCase().includes(query) ? pageWeight * PHRASE_WEIGHT : pageWeight;
}

/** Lower case and without a plural s. */
function normalizeTerm(word: string): string | null {
  const term = word.toLowerCase();
  return STOP_WORDS.has(term) ? null : term.replace(/(?<=\p{L}{2}[^\P{L}s])s$/u, '');
}

/** @public Tests load it by URL. */
export async function createManualSearch(sections: readonly Section[]): Promise<ManualSearch> {
  const index = new MiniSearch<Section>({
    idField: 'url',
    fields: ['page', 'heading', 'text'],
    // A page's title is also the heading of its introduction, which then ranks above its other sections.
    extractField: (section, field) => section[field as keyof Section] || section.page,
    tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u),
    processTerm: normalizeTerm,
  });
  // In batches, so that the search field keeps responding.
  await index.addAllAsync(sections, { chunkSize: SECTIONS_PER_TASK });
  const byUrl = new Map(sections.map((section) => [section.url, section]));
  return (typed, words = 'all') => {
    const query = typed.toLowerCase().replace(/[\p{L}\p{N}]+/gu, (word) => SYNONYMS.get(word) ?? word);
    const results = index.search(query, { ...SEARCH_OPTIONS, combineWith: words === 'all' ? 'AND' : 'OR' });
    return results
      .flatMap(({ id, terms, score }) => {
        const section = byUrl.get(id);
        return section ? [{ match: { ...section, terms }, score: score * getWeight(section, query) }] : [];
      })
      .sort((a, b) => b.score - a.score)
      .map(({ match }) => match);
  };
}

export async function loadManualSearch(): Promise<ManualSearch> {
  const response = await fetch(SECTIONS_URL);
  if (!response.ok) throw new Error(`${SECTIONS_URL}: HTTP ${response.status}`);
  return createManualSearch(await response.json());
}
