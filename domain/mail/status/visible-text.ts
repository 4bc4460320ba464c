/** Reads the characters that a reader sees near both ends of a plain or HTML text. */

/** How much is searched at each end of a text. Nobody mistakes text far from both ends for a notice. */
const CHARACTERS_MAX = 50_000;

/** The characters that a reader sees, each with its range in the source. */
class VisibleText {
  readonly characters: string[] = [];
  readonly starts: number[] = [];
  readonly ends: number[] = [];

  add(character: string, position: number, length: number): void {
    this.characters.push(character);
    this.starts.push(position);
    this.ends.push(position + length);
  }
}

export function readVisibleText(text: string): VisibleText {
  const visible = new VisibleText();
  let position = 0;
  for (const character of text) {
    if (position < CHARACTERS_MAX || position > text.length - CHARACTERS_MAX)
      visible.add(character, position, character.length);
    position += character.length;
  }
  return visible;
}

/**
 * Matches a comment (ended as browsers end it), an element with non-text content, a tag, a character reference or any
 * character.
 */
const TOKEN =
  /<!--(?:-?>|[\s\S]*?(?:--!?>|$))|<(script|style|title|template)\b[\s\S]*?(?:<\/\1\s*>|$)|<[a-z/!?][^>]*(?:>|$)|&(#x?[0-9a-f]{1,8}|[a-z]{2,10});?|[\s\S]/giu;

/** The visible characters of HTML, with character references decoded. */
export function readVisibleHtml(html: string): VisibleText {
  const visible = new VisibleText();
  for (const match of html.matchAll(TOKEN)) {
    const [token, , reference] = match;
    const isFar = match.index >= CHARACTERS_MAX && match.index <= html.length - CHARACTERS_MAX;
    if (isFar || (token.length > 2 && token.startsWith('<'))) continue;
    visible.add(reference === undefined ? token : decodeReference(reference), match.index, token.length);
  }
  return visible;
}

const CODE_POINT_MAX = 0x10ffff;
const GREEK_ALPHA = 0x3b1;
/** The names of the Greek letters, in the order of their code points. */
const GREEK =
  'alpha beta gamma delta epsilon zeta eta theta iota kappa lambda mu nu xi omicron pi rho sigmaf sigma tau upsilon phi chi psi omega'.split(
    ' ',
  );

function decodeReference(name: string): string {
  if (name.startsWith('#')) {
    const code = /^#x/i.test(name) ? Number.parseInt(name.slice(2), 16) : Number.parseInt(name.slice(1), 10);
    return code <= CODE_POINT_MAX ? String.fromCodePoint(code) : '';
  }
  const greek = GREEK.indexOf(name.toLowerCase());
  if (greek !== -1) return String.fromCharCode(GREEK_ALPHA + greek);
  if (name === 'szlig') return 'ß';
  // `eacute` counts as an e, whatever the accent. `nbsp` and symbols are not letters.
  return /^([a-z])(?:uml|acute|grave|circ|tilde|ring|cedil|slash|caron)$/i.exec(name)?.[1] ?? '';
}
