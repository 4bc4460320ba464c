/**
 * The only error that ASN.1 parsing throws.
 *
 * Codes: `truncated` (a length exceeds the input), `malformed` (invalid BER or an unexpected type), `too-deep` and
 * `too-large` (implementation limits), `unsupported` (valid, but not implemented).
 */
export type Asn1ErrorCode = 'truncated' | 'malformed' | 'too-deep' | 'too-large' | 'unsupported';

export class Asn1Error extends Error {
  readonly code: Asn1ErrorCode;

  constructor(code: Asn1ErrorCode, message: string) {
    super(message);
    this.name = 'Asn1Error';
    this.code = code;
  }
}

/** Runs a parser on untrusted input and returns null instead of throwing an Asn1Error. */
export function readOrNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof Asn1Error) return null;
    throw error;
  }
}
