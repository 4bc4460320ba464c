/** Errors from parsing or issuing certificates, CRLs and PKCS#12 files. */
export type X509ErrorCode = 'malformed' | 'too-large' | 'profile-violation'; // rejected by our own check before issuing

export class X509Error extends Error {
  readonly code: X509ErrorCode;
  constructor(code: X509ErrorCode, message: string) {
    super(message);
    this.name = 'X509Error';
    this.code = code;
  }
}

export const malformed = (message: string): X509Error => new X509Error('malformed', message);

/** Runs a parser on untrusted input and returns an X509Error instead of throwing it. */
export function tryParse<T>(parse: () => T): T | X509Error {
  try {
    return parse();
  } catch (error) {
    if (error instanceof X509Error) return error;
    throw error;
  }
}
