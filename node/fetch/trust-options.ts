/** How TLS checks a server whose authority an operator has named. */
import type { SecureContextOptions } from 'node:tls';

/** `trust`: PEM; absent: the built-in authorities. It counts also without the root above it: companies hand out the issuing one. */
export const trustOptions = (trust: string | undefined): SecureContextOptions =>
  trust === undefined ? {} : { ca: trust, allowPartialTrustChain: true };
