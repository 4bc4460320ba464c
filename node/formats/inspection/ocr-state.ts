/**
 * Whether OCR works, or the reason why not: it is `disabled` in the settings, Tesseract is `missing`, it starts only
 * outside a sandbox (`noSandbox`), or it does not start at all or has no supported language (`broken`).
 */
export const OCR_STATES = ['on', 'disabled', 'missing', 'noSandbox', 'broken'] as const;

export type OcrState = (typeof OCR_STATES)[number];

export interface OcrCalls {
  /** Starts Tesseract to find out, unless that is already known. */
  getOcrState(request: Record<string, never>): Promise<OcrState>;
}
