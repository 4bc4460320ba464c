/**
 * Why a PKCS#12 file cannot be read.
 *
 * `wrong-password`: the file is PKCS#12, but the password is wrong. `malformed`: it is damaged or not PKCS#12.
 * `unsupported`: it uses an unsupported protection, which the message names.
 */
export type Pkcs12ErrorCode = 'wrong-password' | 'malformed' | 'unsupported';

export class Pkcs12Error extends Error {
  readonly code: Pkcs12ErrorCode;
  constructor(code: Pkcs12ErrorCode, message: string) {
    super(message);
    this.name = 'Pkcs12Error';
    this.code = code;
  }
}
