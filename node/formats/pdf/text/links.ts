/** The URLs that a PDF may link to, and the links in plain text. */
import type { Inline, TextStyle } from './model.ts';

export const LINK_COLOUR = [0.04, 0.33, 0.68] as const;
/** Signing services use about 1,000. */
const URL_CHARS_MAX = 4000;
const URL_IN_TEXT = /(https?:\/\/[^\s<>"]*[^\s<>".,;:!?'’”»)\]])/i;

/** Returns the URL in ASCII, or null if it must not be opened. User information could disguise the host. */
export function toSafeLinkUrl(href: string): string | null {
  const url = href.length > URL_CHARS_MAX ? null : URL.parse(href);
  if (url === null || !/^(?:https?|mailto|tel):$/.test(url.protocol)) return null;
  if (url.username !== '' || url.password !== '') return null;
  return url.href.replaceAll(' ', '%20');
}

/** `href` is ignored if it must not be opened. */
export function linkStyle(style: TextStyle, href: string): TextStyle {
  const link = toSafeLinkUrl(href);
  return link === null ? style : { ...style, link, colour: LINK_COLOUR, underline: true };
}

/** Splits a text so that each URL in it is a link. */
export function linkify(text: string, style: TextStyle): Inline[] {
  // The pattern captures the URLs, so they are the parts at odd indexes.
  const parts = text.split(URL_IN_TEXT);
  if (parts.length === 1) return [{ kind: 'text', text, style }];
  return parts.flatMap((part, index): Inline[] => {
    if (part === '') return [];
    const isUrl = index % 2 === 1;
    return [{ kind: 'text', text: part, style: isUrl ? linkStyle(style, part) : style }];
  });
}
