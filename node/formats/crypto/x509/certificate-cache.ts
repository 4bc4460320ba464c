/** A per-thread cache of parsed certificates. Parsing one and importing its key costs as much as an RSA-2048 signature. */
import { LRUCache } from 'lru-cache';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';

const REMEMBERED_MAX = 1200; // More than one message's recipients, to avoid thrashing.
const REMEMBERED_BYTES_MAX = 8192; // Most are 1–2 KB. The limit keeps outsiders from filling memory with large ones.

/** Keyed by the full encoding, so that no lookup can return another certificate. */
const remembered = new LRUCache<string, X509Certificate>({ max: REMEMBERED_MAX });

/** As `readCertificate`. */
export function cachedCertificate(der: Uint8Array): X509Certificate {
  if (der.length > REMEMBERED_BYTES_MAX) return readCertificate(der);
  const key = Buffer.from(der.buffer, der.byteOffset, der.length).toString('latin1');
  const certificate = remembered.get(key) ?? readCertificate(Uint8Array.from(der));
  remembered.set(key, certificate);
  return certificate;
}
