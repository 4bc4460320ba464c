/**
 * The only error that ASN.1 parsing throws.
 *
 * Codes: `truncated` (a length exceeds the input), `malformed` (invalid BER or an unexpected type), `too-deep` and
 * `too-large` (implementation limits), `unsupported` (valid, but not implemented).
 */
export type Asn1Fault = 'truncated' | 'malformed' | 'too-deep' | 'too-large' | 'unsupported';

export class Asn1Error extends Error {
  readonly code: Asn1Fault;

  constructor(code: Asn1Fault, message: string) {
    super(message);
    this.name = 'Asn1Error';
    this.code = code;
  }
}
