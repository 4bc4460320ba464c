/** Types for the class behind mailauth's `dkimVerify`, which the package does not declare. */
declare module 'mailauth/lib/dkim/dkim-verifier.js' {
  import { Writable } from 'node:stream';
  import type { DKIMVerifyOptions, DKIMVerifyResult } from 'mailauth';

  interface BodyHash {
    update(chunk: Uint8Array): void;
    digest(encoding: 'base64'): string;
    setContentType(): void;
    getMimeStructureStart(): number | undefined;
  }

  export class DkimVerifier extends Writable {
    constructor(options: DKIMVerifyOptions);
    /** These three are complete once the stream has finished. */
    readonly results: DKIMVerifyResult['results'];
    readonly headers: NonNullable<DKIMVerifyResult['headers']>;
    readonly arc: NonNullable<DKIMVerifyResult['arc']>;
    protected readonly bodyHashes: Map<string, BodyHash>;
    /** The end of the previous chunk. */
    protected lastByte: number | undefined;
    /** Called for each signature, before the body. Returns the key in `bodyHashes`. */
    addBodyHash(canonicalisation: string, algorithm: string, lengthLimit: number | ''): string;
    /** Turns each bare LF into CRLF. The chunk is never empty. */
    ensureLinebreaks(chunk: Buffer): Iterable<Buffer>;
  }
}
