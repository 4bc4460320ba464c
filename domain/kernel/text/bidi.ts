/**
 * Handles bidirectional text (UAX #9), so that untrusted text can neither reorder the text around it nor disguise its
 * own ending.
 *
 * Overrides and embeddings extend to the end of the line, so `gnp.exe` after one displays as `exe.png`. Names and
 * subjects never need them, because letters have an inherent direction.
 */
const BIDI_CONTROLS = /[\u202a-\u202e\u2066-\u2069]/g;
const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;
const FIRST_STRONG_ISOLATE = '\u2068';
const POP_ISOLATE = '\u2069';

export const stripBidiControls = (text: string): string => text.replace(BIDI_CONTROLS, '');

/** Isolates the text so that its surroundings treat it as a single character. For lines that we lay out. */
export function isolateBidi(text: string): string {
  const stripped = stripBidiControls(text);
  return RIGHT_TO_LEFT.test(stripped) ? `${FIRST_STRONG_ISOLATE}${stripped}${POP_ISOLATE}` : stripped;
}
