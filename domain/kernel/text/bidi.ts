/**
 * Text of other people beside words of ours (UAX #9): it must neither turn them around nor hide its own ending.
 *
 * Overrides and embeddings reach to the end of the line, so `gnp.exe` behind one reads `exe.png`. No name and no subject
 * needs them: letters know their direction.
 */
const BIDI_CONTROLS = /[\u202a-\u202e\u2066-\u2069]/g;
const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;
const FIRST_STRONG_ISOLATE = '\u2068';
const POP_ISOLATE = '\u2069';

export const stripBidiControls = (text: string): string => text.replace(BIDI_CONTROLS, '');

/** Ordered by itself, as if it were one character to what stands around it; for lines that we lay out. */
export function isolated(text: string): string {
  const bare = stripBidiControls(text);
  return RIGHT_TO_LEFT.test(bare) ? `${FIRST_STRONG_ISOLATE}${bare}${POP_ISOLATE}` : bare;
}
