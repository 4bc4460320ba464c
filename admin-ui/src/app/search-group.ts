/** One group of results of the global search. */
import type { LinkProps } from '@tanstack/react-router';

export const GROUP_ROWS = 5;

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
