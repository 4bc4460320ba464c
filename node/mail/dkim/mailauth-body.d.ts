/** The part of mailauth that hashes a body in pieces; the package has no types for it. */
declare module 'mailauth/lib/dkim/body/index.js' {
  interface BodyHash {
    update(piece: Uint8Array): void;
    digest(encoding: 'base64'): string;
  }

  export function dkimBody(canonicalization: 'relaxed', algorithm: 'sha256'): BodyHash;
}
