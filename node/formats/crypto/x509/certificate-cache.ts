/** A per-thread cache of parsed certificates. Parsing one and importing its key costs as much as an RSA-2048 signature. */
import { LRUCache } from 'lru-cache';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';

const CACHE_ENTRIES_MAX = 1200; // More than one message's recipients, to avoid thrashing.
const CACHED_BYTES_MAX = 8192; // Most are 1–2 KB. The limit keeps outsiders from filling memory with large ones.

/** Keyed by the full encoding, so that no lookup can return another certificate. */
const cache = new LRUCache<string, X509Certificate>({ max: CACHE_ENTRIES_MAX });

/** As `readCertificate`. */
export function readCertificateCached(der: Uint8Array): X509Certificate {
  if (der.length > CACHED_BYTES_MAX) return readCertificate(der);
  const key = Buffer.from(der.buffer, der.byteOffset, der.length).toString('latin1');
  const certificate = cache.get(key) ?? readCertificate(Uint8Array.from(der));
  cache.set(key, certificate);
  return certificate;
}
