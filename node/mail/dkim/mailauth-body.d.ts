/** Types for mailauth's streaming body hash, which the package does not declare. */
declare module 'mailauth/lib/dkim/body/index.js' {
  interface BodyHash {
    update(chunk: Uint8Array): void;
    digest(encoding: 'base64'): string;
  }

  export function dkimBody(canonicalization: 'relaxed', algorithm: 'sha256'): BodyHash;
}
