/**
 * Outside a browser, PDF.js converts every glyph that a page uses into a path, so that it can draw it. Nothing is drawn
 * here, so it is offered a browser's font API that accepts every font and does nothing.
 */

class UnusedFontFace {
  readonly loaded = Promise.resolve();
}

/** Returns options for `getDocument`. */
export function withoutGlyphOutlines(): { disableFontFace: boolean; ownerDocument: never } {
  Object.assign(globalThis, { FontFace: UnusedFontFace });
  return { disableFontFace: false, ownerDocument: { fonts: { add() {}, delete() {} } } as never };
}
