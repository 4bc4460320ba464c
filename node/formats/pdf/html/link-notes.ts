/**
 * Decides where a message's links lead, and numbers them. A PDF reader on a phone does not preview a link, so the
 * targets are listed at the end. A link whose text looks like another address works only from that list.
 */
import { toSafeLinkUrl } from '#node/formats/pdf/text/links.ts';

/** Newsletters have about fifty. */
const LINKS_MAX = 300;
const LOOKS_LIKE_ADDRESS = /[\p{L}\d][.@\u3002\uff0e]\p{L}{2}|:\/\/|\d\.\d+\.\d+\.\d/u;

export class LinkNotes {
  readonly targets: string[] = [];
  readonly #numbers = new Map<string, number>();

  /**
   * Returns the note's number, or null if the link text already shows the target or the link is unusable.
   * Phones and mail clients show a `tel:` or `mailto:` target, so these need a note only if not clickable.
   */
  addNote(href: string, linkText: string): number | null {
    const target = parseLinkTarget(href);
    if (target === null || normaliseUrl(linkText) === normaliseUrl(target)) return null;
    if (/^(?:tel|mailto):/i.test(target) && resolveDirectUrl(href, linkText) !== null) return null;
    const existing = this.#numbers.get(target);
    if (existing !== undefined) return existing;
    if (this.targets.length >= LINKS_MAX) return null;
    this.targets.push(target);
    this.#numbers.set(target, this.targets.length);
    return this.targets.length;
  }
}

/** The URL that the link's own text opens, if any. */
export function resolveDirectUrl(href: string, linkText: string): string | null {
  const target = parseLinkTarget(href);
  if (target === null) return null;
  const text = normaliseUrl(linkText);
  const url = normaliseUrl(target);
  const isPrefix = url.startsWith(text) && /^(?:[/?#]|$)/.test(url.slice(text.length));
  return isPrefix || !LOOKS_LIKE_ADDRESS.test(linkText.replace(/\p{Cf}/gu, ''))
    ? toSafeLinkUrl(target)
    : null;
}

function parseLinkTarget(href: string): string | null {
  const text = href
    .trim()
    .replace(/[\u0000-\u0020\u007f-\u009f]+/g, (space) => (space === ' ' ? '%20' : ''))
    .replace(/[\u061c\u200b-\u200f\u202a-\u202e\u2060-\u206f\ufeff]/g, encodeURIComponent); // Percent-encode invisible characters, as a browser would.
  return /^(?:https?|ftp|mailto|tel):\S/i.test(text) ? text : null;
}

const normaliseUrl = (text: string): string =>
  text
    .trim()
    .toLowerCase()
    .replace(/^(?:https?:\/\/(?:www\.)?|www\.|mailto:|tel:)/, '')
    .replace(/\s+/g, '')
    .replace(/\/$/, '');
