/** Validates the links in a message and describes where they lead. Pure. */

/** The address to go to; null: it is none, or nowhere that a mail may lead. */
export function linkTarget(href: string): string | null {
  // A browser leaves these out wherever they stand (URL Standard, basic URL parser).
  const text = href.replace(/[\u0000-\u001f\u007f-\u009f]+/g, '').trim();
  if (/^#[\w.:-]{1,200}$/.test(text)) return text;
  if (/^www\.\S+$/i.test(text)) return linkTarget(`https://${text}`);
  if (!/^(?:https?:\/\/|mailto:|tel:)/i.test(text)) return null;
  return URL.canParse(text) ? new URL(text).href : null;
}

/** Host or mail address, unless the words of the link name it. */
export function targetNote(target: string, words: string): string | null {
  const declared = words.toLowerCase().replace(/\s+/g, '');
  if (declared === '') return null; // A picture: its title says it.
  const { protocol, hostname, pathname } = new URL(target);
  if (protocol === 'tel:') return null;
  const place = protocol === 'mailto:' ? decoded(pathname) : hostname.replace(/^www\./, '');
  const isNamed = new RegExp(
    `(?:^|[^\\w.@-])(?:www\\.)?${escapedPattern(place.toLowerCase())}(?![\\w-]|\\.\\w)`,
  );
  return place === '' || isNamed.test(declared) ? null : place;
}

const escapedPattern = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/-]/g, '\\$&');

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
