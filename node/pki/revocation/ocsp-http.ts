/** How OCSP travels by HTTP (RFC 6960 appendix A, RFC 5019 §5 and §6). */
import type { OcspReply } from './ocsp-responder.ts';

export const REQUEST_BYTES_MAX = 16 * 1024; // Twenty certificates by SHA-512 have 4 KB.

/** Of a GET: base64 behind the first slash, escaped or not; it may have slashes itself. Null: there is none. */
export function requestInPath(path: string): Uint8Array | null {
  try {
    const text = decodeURIComponent(path.slice(1));
    return text.length > 0 && text.length <= REQUEST_BYTES_MAX ? Buffer.from(text, 'base64') : null;
  } catch {
    return null; // A percent sign that stands for nothing.
  }
}

/** An answer to a GET may be kept by whoever passes it on. */
export function ocspHeaders({ untilMs }: OcspReply, method: string, nowMs: number): Record<string, string> {
  const forS = untilMs === null || method !== 'GET' ? 0 : Math.floor((untilMs - nowMs) / 1000);
  return {
    'content-type': 'application/ocsp-response',
    'cache-control': forS > 0 ? `max-age=${forS}, public, no-transform, must-revalidate` : 'no-store',
  };
}
