/**
 * The past moment (point in time) being viewed, taken from `?at=` in the URL. Changing it reloads the page, so a response for one
 * moment is never shown for another.
 */

/** A log position, a time, or both as `position@time`. Null for the present. */
export const VIEWED_AT: string | null = new URLSearchParams(location.search).get('at') || null;

let pastMs: number | null = null;

export function freezeClockAt(atMs: number): void {
  pastMs = atMs;
}

/** The time being viewed, so that items that were valid then do not appear expired. */
export const viewedNowMs = (): number => pastMs ?? Date.now();

/** The URL of a page (by default the current one) at a moment, or in the present if `at` is null. */
export function buildPointInTimeUrl(
  at: string | null,
  page: string = location.pathname + location.search,
): string {
  const { pathname, searchParams } = new URL(page, location.origin);
  if (at === null) searchParams.delete('at');
  else searchParams.set('at', at);
  return searchParams.size === 0 ? pathname : `${pathname}?${searchParams}`;
}
