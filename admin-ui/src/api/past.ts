/**
 * The past moment that this page shows: `?at=` in its address. Going there and back loads the page anew, so that no answer of one
 * moment is ever shown for another.
 */

/** A position of the log, a time, or both as `position@time`; null: the present. */
export const AT: string | null = new URLSearchParams(location.search).get('at') || null;

let pastMs: number | null = null;

export function stopClockAt(atMs: number): void {
  pastMs = atMs;
}

/** The time of what is shown: what was valid then has not expired. */
export const shownNowMs = (): number => pastMs ?? Date.now();

/** The address of a page at a moment; null: in the present. By default the page that is shown. */
export function urlAt(at: string | null, page: string = location.pathname + location.search): string {
  const { pathname, searchParams } = new URL(page, location.origin);
  if (at === null) searchParams.delete('at');
  else searchParams.set('at', at);
  return searchParams.size === 0 ? pathname : `${pathname}?${searchParams}`;
}
