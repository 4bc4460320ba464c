/** The HTTP transport for OCSP (RFC 6960 appendix A, RFC 5019 §5 and §6). */
import type { OcspReply } from './ocsp-responder.ts';

export const REQUEST_BYTES_MAX = 16 * 1024; // A request for twenty certificates with SHA-512 is 4 KB.

/**
 * Extracts a GET request: the base64 after the first slash, which may be percent-encoded and may contain slashes.
 * Returns null if there is none.
 */
export function parseGetRequest(path: string): Uint8Array | null {
  try {
    const text = decodeURIComponent(path.slice(1));
    return text.length > 0 && text.length <= REQUEST_BYTES_MAX ? Buffer.from(text, 'base64') : null;
  } catch {
    return null; // Invalid percent-encoding.
  }
}

/** Intermediaries may cache the response to a GET. */
export function ocspHeaders({ untilMs }: OcspReply, method: string, nowMs: number): Record<string, string> {
  const maxAgeSeconds = untilMs === null || method !== 'GET' ? 0 : Math.floor((untilMs - nowMs) / 1000);
  return {
    'content-type': 'application/ocsp-response',
    'cache-control':
      maxAgeSeconds > 0 ? `max-age=${maxAgeSeconds}, public, no-transform, must-revalidate` : 'no-store',
  };
}
