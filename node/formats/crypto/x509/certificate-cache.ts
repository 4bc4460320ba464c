/** A per-thread cache of parsed certificates. Parsing one and importing its key costs as much as an RSA-2048 signature. */
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';

const CACHE_ENTRIES_MAX = 1200; // More than one message's recipients, to avoid thrashing.
/** An entry takes about 12 KB with its key. Beyond this many, only those that were used just now are kept. */
const LASTING_ENTRIES_MAX = 128;
const RECENT_MS = 5000;
const CACHED_BYTES_MAX = 8192; // Most are 1–2 KB. The limit keeps outsiders from filling memory with large ones.

/** Keyed by the full encoding, so that no lookup can return another certificate. The least recently used comes first. */
const cache = new Map<string, { readonly certificate: X509Certificate; readonly usedAtMs: number }>();

/** As `readCertificate`. */
export function readCertificateCached(der: Uint8Array): X509Certificate {
  if (der.length > CACHED_BYTES_MAX) return readCertificate(der);
  const key = Buffer.from(der.buffer, der.byteOffset, der.length).toString('latin1');
  const certificate = cache.get(key)?.certificate ?? readCertificate(Uint8Array.from(der));
  const nowMs = performance.now();
  const wasCached = cache.delete(key);
  cache.set(key, { certificate, usedAtMs: nowMs });
  if (!wasCached) dropUnused(nowMs);
  return certificate;
}

function dropUnused(nowMs: number): void {
  for (const [key, { usedAtMs }] of cache) {
    if (cache.size <= (nowMs - usedAtMs < RECENT_MS ? CACHE_ENTRIES_MAX : LASTING_ENTRIES_MAX)) return;
    cache.delete(key);
  }
}
