/** The state of message tracking. It is kept only in the URL, so that a view can be bookmarked and shared. */
import { getRouteApi } from '@tanstack/react-router';
import { fromWallTime } from '#ui/components/time-zone.ts';

const route = getRouteApi('/mails');

const useUrlState = () => route.useSearch();

type UrlState = ReturnType<typeof useUrlState>;

export type FilterName = Exclude<keyof UrlState, 'view' | 'group' | 'order' | 'open'>;

export function useTrackingUrl() {
  const { view, group, order, open, ...filters } = useUrlState();
  const navigate = route.useNavigate();
  const change = (changes: UrlState, { replace = true } = {}): void =>
    void navigate({ search: (previous) => ({ ...previous, ...changes }), replace, resetScroll: false });
  // `at` is the past moment being viewed, not a filter.
  const isFiltered = Object.entries(filters).some(([name, value]) => value && name !== 'at');
  const clear = (): void => void navigate({ search: { view, group, order }, replace: true });
  return { view, group, order, open, filters, isFiltered, change, clear };
}

/** The value if it is one of the choices. A URL may contain anything. */
export const findChoice = <Choice extends string>(choices: readonly Choice[], value: string | undefined) =>
  choices.find((choice) => choice === value);

/** Accepts Unix milliseconds, an ISO time with an offset, or a time on the gateway's clock. */
export function parseTime(text: string | undefined): number | undefined {
  if (!text) return undefined;
  const hasOffset = /T.*(?:Z|[+-]\d\d:\d\d)$/.test(text);
  const parseDate = hasOffset ? Date.parse : fromWallTime;
  const atMs = /^\d{1,14}$/.test(text) ? Number(text) : parseDate(text);
  return atMs >= 0 ? atMs : undefined;
}
