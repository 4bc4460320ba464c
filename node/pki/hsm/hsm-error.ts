/** How the `hsm` process refuses: an Error whose `code` is one of the words documented in port.ts. */
import type { HsmErrorCode } from './port.ts';

export class HsmError extends Error {
  readonly code: HsmErrorCode;
  /** `message` is for operators; it names no secret and no PIN. */
  constructor(code: HsmErrorCode, message: string) {
    super(message);
    this.name = 'HsmError';
    this.code = code;
  }
}
