/** The bullet or number in front of a list item. */

const BULLETS = new Map(Object.entries({ disc: '•', circle: '◦', square: '▪' }));
const ROMAN = [
  [1000, 'm'],
  [900, 'cm'],
  [500, 'd'],
  [400, 'cd'],
  [100, 'c'],
  [90, 'xc'],
  [50, 'l'],
  [40, 'xl'],
  [10, 'x'],
  [9, 'ix'],
  [5, 'v'],
  [4, 'iv'],
  [1, 'i'],
] as const;
const ROMAN_MAX = 3_999;

/** CSS Counter Styles 3 §6. Empty for `none`. */
export function listMarker(kind: string, number: number): string {
  if (kind === 'none') return '';
  const bullet = BULLETS.get(kind);
  if (bullet !== undefined) return bullet;
  if (/roman$/.test(kind) && number > 0 && number <= ROMAN_MAX) return `${applyCase(kind, toRoman(number))}.`;
  if (/(?:alpha|latin)$/.test(kind) && number > 0) return `${applyCase(kind, toAlphabetic(number))}.`;
  return `${number}.`;
}

const applyCase = (kind: string, text: string): string =>
  kind.startsWith('upper') ? text.toUpperCase() : text;

function toRoman(number: number): string {
  let rest = number;
  let text = '';
  for (const [value, sign] of ROMAN) {
    text += sign.repeat(Math.floor(rest / value));
    rest %= value;
  }
  return text;
}

/** a … z, aa, ab … */
function toAlphabetic(number: number): string {
  let text = '';
  for (let rest = number; rest > 0; rest = Math.floor((rest - 1) / 26)) {
    text = String.fromCharCode('a'.charCodeAt(0) + ((rest - 1) % 26)) + text;
  }
  return text;
}
