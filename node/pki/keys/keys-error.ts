/** The error codes of the `keys` process, documented in port.ts. */

import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';

type KeysErrorCode =
  | 'no-such-key'
  | 'wrong-key-type'
  | 'wrong-password'
  | 'malformed'
  | 'unavailable'
  /** The key is in an HSM and cannot be exported. */
  | 'key-stays';

export class KeysError extends Error {
  readonly code: KeysErrorCode;
  readonly subcode: ErrorSubcode | undefined;
  /** `message` is for operators and must not contain a secret or password. */
  constructor(code: KeysErrorCode, message: string, subcode?: ErrorSubcode) {
    super(message);
    this.name = 'KeysError';
    this.code = code;
    this.subcode = subcode;
  }
}
