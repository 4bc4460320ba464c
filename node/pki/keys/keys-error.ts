/** The error codes of the `keys` process, documented in port.ts. */
type KeysErrorCode =
  | 'no-such-key'
  | 'wrong-key-type'
  | 'wrong-password'
  | 'malformed'
  | 'unavailable'
  /** The key is in an HSM and cannot be exported. */
  | 'key-stays';

/** The start of an `unavailable` message when this gateway's token fails. */
export const HSM_UNAVAILABLE_MESSAGE = 'the HSM cannot be used';

export class KeysError extends Error {
  readonly code: KeysErrorCode;
  /** `message` is for operators and must not contain a secret or password. */
  constructor(code: KeysErrorCode, message: string) {
    super(message);
    this.name = 'KeysError';
    this.code = code;
  }
}
