/** The results of the global search. Each source is searched only if the operator may see it. */

import { useDebouncedValue } from '@mantine/hooks';
import { useQueries, useQuery } from '@tanstack/react-query';
import type { LinkProps } from '@tanstack/react-router';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { type QueryScope, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { addressLink, domainLink } from '#ui/components/address-link.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { loadManualSearch } from '#ui/manual/search-index.ts';
import { SWITCHES } from '#ui/pages/system/settings/declared-settings.ts';
import { searchableSettings } from '#ui/pages/system/settings/setting-texts.ts';
import { MENU, PAGES, type Page } from './navigation.ts';
import { fieldLabels, SEARCHABLE_FORMS } from './search-fields.ts';
import { linkTo, useIsPageAvailable } from './use-navigation.ts';

const DEBOUNCE_MS = 200;
const GROUP_ROWS = 5;
const LOOKUP_CHARS_MIN = 2;
const ADDRESS = /^[^\s@<>]+@[^\s@<>]+\.[^\s@<>]+$/;
const DOMAIN = /^@?((?:[\p{L}\d-]+\.)+\p{L}{2,})$/u;
const MESSAGE_ID = /^(?=.*[\d<])\S{8,}$/; // At least 8 characters without spaces, including a digit or `<`.

export interface SearchResult {
  readonly label: string;
  readonly detail?: string | undefined;
  /** A route of the admin UI, or a URL in the manual. */
  readonly link: LinkProps | string;
}

/** The heading is `globalSearch.group.<name>`. */
export interface ResultGroup {
  readonly name: string;
  readonly results: readonly SearchResult[];
}

interface Lookup {
  readonly name: string;
  readonly requires: string;
  readonly source: QueryScope;
  applies?(search: string): boolean;
  find(search: string): Promise<SearchResult[]>;
}

function collectStrings(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(collectStrings) : [];
}

const LOOKUPS: readonly Lookup[] = [
  {
    name: 'rules',
    requires: 'policy.state',
    source: trpc.policy.state,
    async find(search) {
      const { rules = [], commands = {} } = (await api.policy.state.query()).published?.book ?? {};
      const candidates = rules.map(({ name, when }) => {
        const values = collectStrings(when);
        // A rule that tests a subject command is also found by that command's keywords.
        const keywords = Object.entries(commands).flatMap(([command, words]) =>
          values.includes(command) ? words : [],
        );
        return { label: name, keywords: [...values, ...keywords].join(' '), link: linkTo({ to: '/rules' }) };
      });
      return bestMatches(candidates, search).slice(0, GROUP_ROWS);
    },
  },
  {
    name: 'users',
    requires: 'people.search',
    source: trpc.people.search,
    async find(search) {
      const { rows } = await api.people.search.query({ search, pageRows: GROUP_ROWS });
      return rows.map(({ address, name }) => ({
        label: address,
        detail: name ?? undefined,
        link: addressLink(address),
      }));
    },
  },
  {
    name: 'externalUsers',
    requires: 'externalUsers.list',
    source: trpc.externalUsers.list,
    async find(search) {
      const { rows } = await api.externalUsers.list.query({ search, pageRows: GROUP_ROWS });
      return rows.map(({ address }) => ({ label: address, link: addressLink(address) }));
    },
  },
  {
    name: 'domains',
    requires: 'people.domains',
    source: trpc.people.domains,
    async find(search) {
      const domains = await api.people.domains.query();
      const candidates = domains.map(({ domain }) => ({
        label: domain,
        keywords: `@${domain}`,
        link: domainLink(domain),
      }));
      return bestMatches(candidates, search).slice(0, GROUP_ROWS);
    },
  },
  {
    name: 'messages',
    requires: 'mails.list',
    source: trpc.mails.list,
    // Any other text would start a search of all gateways on each keystroke. The link to message tracking covers it.
    applies: (search) => MESSAGE_ID.test(search),
    async find(search) {
      const { rows } = await api.mails.list.query({ search, limit: GROUP_ROWS, rejected: 'include' });
      return rows.map(({ spoolId, sender, recipients, atMs }) => ({
        label: `${sender || '<>'} → ${recipients.join(', ')}`,
        detail: formatDateTime(atMs),
        link: { to: '/mails/$spoolId', params: { spoolId } },
      }));
    },
  },
];

const SEARCHABLE_LISTS = [
  { name: 'messages', requires: 'mails.list', to: '/mails' },
  { name: 'certificates', requires: 'certificates.list', to: '/certificates' },
  { name: 'auditLog', requires: 'audit.events', to: '/log' },
] as const;

function pageCandidates(availablePages: readonly Page[], t: TFunction) {
  return availablePages.map((page) => {
    const item = MENU.find((candidate) => candidate.pages.includes(page));
    const section = item && t(item.pages.length > 1 ? item.label : `nav.group.${item.group}`);
    const keywords = `${section ?? ''} ${t(`keywords.${page.name}`, '')}`;
    return { label: t(`nav.page.${page.name}`), detail: section, keywords, link: linkTo(page) };
  });
}

function settingCandidates(t: TFunction) {
  return searchableSettings(t).map(({ name, formPage, ...texts }) => ({
    ...texts,
    detail: name,
    link: linkTo(formPage ? { to: formPage } : { to: '/system/settings', search: { open: name } }),
  }));
}

function fieldCandidates(availablePages: readonly Page[], t: TFunction) {
  const switches: typeof SEARCHABLE_FORMS = SWITCHES.map(({ name, page }) => ({
    page,
    labels: [`switches.${name}.label`],
  }));
  return [...SEARCHABLE_FORMS, ...switches].flatMap((form) => {
    const page = availablePages.find(({ name }) => name === form.page);
    if (!page) return [];
    const detail = t(`nav.page.${page.name}`);
    const link = linkTo(form.tab ? { to: page.to, search: { tab: form.tab } } : page);
    return fieldLabels(t, form).map((label) => ({ label, detail, keywords: '', link }));
  });
}

/** Every address and domain has a page, even one that the gateway has only sent mail to. */
function directLinks(search: string): SearchResult[] {
  if (ADDRESS.test(search)) return [{ label: search, link: addressLink(search.toLowerCase()) }];
  const domain = DOMAIN.exec(search)?.[1];
  return domain ? [{ label: domain, link: domainLink(domain.toLowerCase()) }] : [];
}

/** The results that need no call to the server. `listLinks` repeat the search on the page of a list. */
function useLocalResults(search: string): { matches: ResultGroup[]; listLinks: ResultGroup } {
  const { t } = useTranslation();
  const can = useCan();
  const availablePages = PAGES.filter(useIsPageAvailable());
  const pages = pageCandidates(availablePages, t);
  const settings = can('settings.state') ? settingCandidates(t) : [];
  const fields = fieldCandidates(availablePages, t);
  const isSettingName = settings.some(({ detail }) => detail === search); // Its dots make it look like a domain.
  return {
    matches: [
      { name: 'pages', results: bestMatches(pages, search).slice(0, GROUP_ROWS) },
      { name: 'settings', results: bestMatches([...settings, ...fields], search).slice(0, GROUP_ROWS) },
      { name: 'direct', results: isSettingName ? [] : directLinks(search) },
    ],
    listLinks: {
      name: 'lists',
      results: SEARCHABLE_LISTS.filter(({ requires }) => can(requires)).map(({ name, to }) => ({
        label: t(`globalSearch.in.${name}`, { search }),
        link: { to, search: { search } },
      })),
    },
  };
}

function useManualResults(search: string): { group: ResultGroup; isLoading: boolean; hasFailed: boolean } {
  const applies = search.length >= LOOKUP_CHARS_MIN && !ADDRESS.test(search);
  const index = useQuery({
    queryKey: [['manual-search']],
    queryFn: loadManualSearch,
    enabled: applies,
    staleTime: Infinity,
    gcTime: Infinity,
  });
  const matches = applies && index.data ? index.data(search) : [];
  const results = matches.slice(0, GROUP_ROWS).map(({ url, page, heading }) => ({
    label: heading || page,
    detail: heading ? page : undefined,
    link: url,
  }));
  return {
    group: { name: 'manual', results },
    isLoading: index.isLoading,
    hasFailed: applies && index.isError,
  };
}

/** `failed` names the groups that could not be searched. */
export function useSearchResults(search: string): {
  groups: ResultGroup[];
  failed: string[];
  isLoading: boolean;
} {
  const can = useCan();
  const { matches, listLinks } = useLocalResults(search);
  const manual = useManualResults(search);
  const [debounced] = useDebouncedValue(search, DEBOUNCE_MS);
  const lookups = LOOKUPS.filter(
    ({ requires, applies }) =>
      search.length >= LOOKUP_CHARS_MIN && can(requires) && (applies?.(search) ?? true),
  );
  const queries = useQueries({
    queries: lookups.map(({ source, find }) => ({
      queryKey: [...source.pathKey(), 'search', search] as const,
      queryFn: () => find(search),
      enabled: debounced === search,
    })),
  });
  const found = lookups.map(({ name }, index) => ({ name, results: queries[index]?.data ?? [] }));
  // A user or domain that was found appears under its own heading.
  const isFound = ({ label }: SearchResult): boolean =>
    found.some(({ results }) => results.some((other) => other.label === label.toLowerCase()));
  const local = matches.filter(({ name, results }) => name !== 'direct' || !results.some(isFound));
  // The manual comes last, so that Enter never opens it in place of a search of the gateway's own data.
  const groups = [...local, ...found, listLinks, manual.group];
  const failed = lookups.filter((_, index) => queries[index]?.isError).map(({ name }) => name);
  return {
    groups: search === '' ? [] : groups.filter(({ results }) => results.length > 0),
    failed: manual.hasFailed ? [...failed, manual.group.name] : failed,
    isLoading: manual.isLoading || queries.some(({ isPending }) => isPending),
  };
}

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
function bestMatches<Entry extends { readonly label: string; readonly keywords: string }>(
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
