/**
 * Turns a message's links into numbered notes, with the targets listed as plain text at the end.
 *
 * A clickable link would look endorsed by the sender's company, whereas plain text reveals a target that differs from
 * its link text.
 */
/** Newsletters have about fifty. */
const LINKS_MAX = 300;
/** Longer targets are truncated. Nobody would type them, and the original message has them in full. */
const TARGET_CHARS_MAX = 600;

export class LinkNotes {
  readonly targets: string[] = [];
  readonly #numbers = new Map<string, number>();

  /** The note's number, or null if the link text already shows the target or the link is unusable. */
  noteFor(href: string, linkText: string): number | null {
    const target = targetOf(href);
    if (target === null || normalised(linkText) === normalised(target)) return null;
    const known = this.#numbers.get(target);
    if (known !== undefined) return known;
    if (this.targets.length >= LINKS_MAX) return null;
    this.targets.push(target);
    this.#numbers.set(target, this.targets.length);
    return this.targets.length;
  }
}

function targetOf(href: string): string | null {
  const text = href
    .replace(/[\u0000-\u0020\u007f-\u009f]+/g, (space) => (space === ' ' ? '%20' : ''))
    .replace(/%20$/, '')
    .replace(/[\u061c\u200b-\u200f\u202a-\u202e\u2060-\u206f\ufeff]/g, encodeURIComponent); // Percent-encode invisible characters, as a browser would.
  if (!/^(?:https?|ftp|mailto|tel):\S/i.test(text)) return null;
  return text.length <= TARGET_CHARS_MAX ? text : `${text.slice(0, TARGET_CHARS_MAX)}…`;
}

const normalised = (text: string): string =>
  text
    .trim()
    .toLowerCase()
    .replace(/^(?:https?:\/\/(?:www\.)?|www\.|mailto:|tel:)/, '')
    .replace(/[\s-]+/g, '')
    .replace(/\/$/, '');
