/**
 * Word writes list bullets, arrows and Greek letters as Latin characters in the Symbol and Wingdings fonts. Without
 * those fonts they appear as `§ Ø ü q`, so they are mapped to the intended Unicode characters.
 */
export type SymbolFont = 'symbol' | 'wingdings' | 'other';

/** From Unicode's mapping table for the font's encoding (ADOBE/symbol.txt). */
const SYMBOL = parsePairs(
  'Α-A Β-B Χ-C Δ-D Ε-E Φ-F Γ-G Η-H Ι-I ϑ-J Κ-K Λ-L Μ-M Ν-N Ο-O Π-P Θ-Q Ρ-R Σ-S Τ-T Υ-U ς-V Ω-W Ξ-X Ψ-Y Ζ-Z ' +
    'α-a β-b χ-c δ-d ε-e φ-f γ-g η-h ι-i ϕ-j κ-k λ-l μ-m ν-n ο-o π-p θ-q ρ-r σ-s τ-t υ-u ϖ-v ω-w ξ-x ψ-y ζ-z ' +
    '∀-" ∃-$ ∋-\' ∗-* −-- ≅-@ ∴-\\ ⊥-^ ∼-~ ϒ-¡ ′-¢ ≤-£ ⁄-¤ ∞-¥ ƒ-¦ ♣-§ ♦-¨ ♥-© ♠-ª ↔-« ←-¬ ↑-\u00ad →-® ↓-¯ ″-² ≥-³ ' +
    '×-´ ∝-µ ∂-¶ •-· ÷-¸ ≠-¹ ≡-º ≈-» …-¼ ℵ-À ℑ-Á ℜ-Â ℘-Ã ⊗-Ä ⊕-Å ∅-Æ ∩-Ç ∪-È ⊃-É ⊇-Ê ⊄-Ë ⊂-Ì ⊆-Í ∈-Î ∉-Ï ∠-Ð ∇-Ñ ∏-Õ √-Ö ' +
    '⋅-× ¬-Ø ∧-Ù ∨-Ú ⇔-Û ⇐-Ü ⇑-Ý ⇒-Þ ⇓-ß ◊-à ∑-å ∫-ò',
);
/** The bullets that Word offers, and its replacements for `-->`, `:-)` and similar. */
const WINGDINGS = parsePairs(
  '☎-( ✉-* ☺-J 😐-K ☹-L ●-l ■-n □-o ❑-q ❒-r ◆-u ❖-v ⬥-w ▪-§ ○-¡ ◻-¨ ★-« ➢-Ø ➔-è ←-ß →-à ↑-á ↓-â ⇦-ï ⇨-ð ⇧-ñ ⇩-ò ✗-û ✓-ü ☒-ý ☑-þ',
);

/** Each pair is the intended character, a hyphen and the written one. */
function parsePairs(text: string): Map<string, string> {
  return new Map(
    text.split(' ').map((pair) => {
      const [intended, ...written] = pair;
      return [written.slice(written.indexOf('-') + 1).join(''), intended!] as const;
    }),
  );
}

/** The first font in a family list if it is a symbol font, otherwise null. */
export function detectSymbolFont(families: string): SymbolFont | null {
  const first = families.split(',')[0]!.toLowerCase();
  if (/^[\s"']*symbol\b/.test(first)) return 'symbol';
  if (/^[\s"']*wingdings["'\s]*$/.test(first)) return 'wingdings';
  return /^[\s"']*(?:wingdings [23]|webdings|marlett)/.test(first) ? 'other' : null;
}

/** Symbols also appear at U+F020 to U+F0FF, regardless of the surrounding font. */
const PRIVATE_USE_SYMBOL = /[\uf020-\uf0ff]/g;
const PRIVATE_USE_OFFSET = 0xf000;
const BULLET = '•';

export function mapSymbolFont(text: string, font: SymbolFont | null): string {
  if (font === null && text.search(PRIVATE_USE_SYMBOL) === -1) return text;
  const bare = text.replace(PRIVATE_USE_SYMBOL, (char) => {
    const written = String.fromCharCode(char.charCodeAt(0) - PRIVATE_USE_OFFSET);
    return font === null ? (WINGDINGS.get(written) ?? SYMBOL.get(written) ?? BULLET) : written;
  });
  return font === null ? bare : [...bare].map((char) => mapCharacter(char, font)).join('');
}

function mapCharacter(char: string, font: SymbolFont): string {
  if (/\s/.test(char)) return char;
  if (font === 'symbol') return SYMBOL.get(char) ?? char;
  // The raw letter would be meaningless.
  return font === 'wingdings' ? (WINGDINGS.get(char) ?? BULLET) : BULLET;
}
