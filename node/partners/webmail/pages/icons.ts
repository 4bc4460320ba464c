/** The icons of the mailbox pages. They are decorative, so each needs a text next to it. */
import { Html } from '#node/partners/page-kit/html.ts';

export const PAPERCLIP_ICON = new Html(
  '<svg viewBox="0 0 24 24" width="18" height="18" aria-hidden="true" focusable="false"><path d="M20 11l-8.5 8.5a5 5 0 0 1-7-7L13 4a3.3 3.3 0 0 1 4.700 4.700l-8.400 8.400a1.700 1.700 0 0 1-2.400-2.400L14.500 7" fill="none" stroke="currentColor" stroke-width="2" stroke-linecap="round"/></svg>',
);

export const REPLY_ICON = new Html(
  '<svg viewBox="0 0 24 24" width="18" height="18" aria-hidden="true" focusable="false"><path d="M9 5l-6 6 6 6M3 11h11a7 7 0 0 1 7 7v1" fill="none" stroke="currentColor" stroke-width="2" stroke-linecap="round" stroke-linejoin="round"/></svg>',
);
