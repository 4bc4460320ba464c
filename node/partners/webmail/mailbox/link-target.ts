/** Validates the links in a message and describes where they lead. Pure. */

/** The link's URL, or null if it is invalid or has a forbidden scheme. */
export function safeLinkTarget(href: string): string | null {
  // Browsers strip these anywhere in a URL (URL Standard, basic URL parser).
  const text = href.replace(/[\u0000-\u001f\u007f-\u009f]+/g, '').trim();
  if (/^#[\w.:-]{1,200}$/.test(text)) return text;
  if (/^www\.\S+$/i.test(text)) return safeLinkTarget(`https://${text}`);
  if (!/^(?:https?:\/\/|mailto:|tel:)/i.test(text)) return null;
  return URL.canParse(text) ? new URL(text).href : null;
}

/** The target's host or email address, or null if the link text already shows it. */
export function describeHiddenTarget(target: string, linkText: string): string | null {
  const visibleText = linkText.toLowerCase().replace(/\s+/g, '');
  if (visibleText === '') return null; // An image link, whose title shows the target.
  const { protocol, hostname, pathname } = new URL(target);
  if (protocol === 'tel:') return null;
  const destination = protocol === 'mailto:' ? tryDecodeUri(pathname) : hostname.replace(/^www\./, '');
  const destinationPattern = new RegExp(
    `(?:^|[^\\w.@-])(?:www\\.)?${escapeRegExp(destination.toLowerCase())}(?![\\w-]|\\.\\w)`,
  );
  return destination === '' || destinationPattern.test(visibleText) ? null : destination;
}

const escapeRegExp = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/-]/g, '\\$&');

function tryDecodeUri(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
