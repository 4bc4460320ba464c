/**
 * Tracks the CAs of signed mail that no operator has decided on: who used each, how often and since when. Being listed
 * here confers no trust.
 *
 * Outsiders control this data, so it is a small local file rather than part of the log. It has one entry per CA, at
 * most SEEN_CAS_MAX, and unused entries are dropped.
 */

import { mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { Verdict } from '#domain/mail/structure/verdict.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';

export const SEEN_CAS_MAX = 50; // More than anyone reviews. Each takes a few KB with its certificate.
const CERTIFICATE_BYTES_MAX = 4096; // Public CAs' certificates are under 2 KB.
const ADDRESSES_MAX = 5; // Only examples; the messages are counted separately.
const ADDRESS_CHARS_MAX = 320;
const UNUSED_TTL_MS = 90 * DAY_MS; // Keeps a sender who writes once a quarter.
const SIGNERS_MAX = 2_000; // The signers whose CA is remembered between messages.
const WRITE_DELAY_MS = 500; // Batches the writes for many messages.

export const seenCaSchema = z.object({
  /** The fingerprint of the CA's certificate. */
  sha256: z.string(),
  der: z.string(),
  /** Signers, the latest first. */
  addresses: z.array(z.string()),
  /** The number of messages signed under this CA. */
  mails: z.number().int().positive(),
  firstAtMs: z.number(),
  lastAtMs: z.number(),
});
export type SeenCa = z.infer<typeof seenCaSchema>;

const fileSchema = z.object({ v: z.literal(1), authorities: z.array(seenCaSchema) });

export interface UntrustedCaTracker {
  /** Called by the validator with a signer's certificate and the untrusted top of its chain. */
  recordUntrusted(signer: X509Certificate, ca: X509Certificate): void;
  /** Called when a message has passed through the pipeline. */
  recordMessage(verdict: Verdict): void;
  /** Removes erased addresses from the examples, and the CAs that are no longer used. */
  prune(isErased: (address: string, sinceMs: number) => boolean): void;
  stop(): void;
}

export function trackUntrustedCas(layout: Pick<Layout, 'seenCas'>, nowMs: () => number): UntrustedCaTracker {
  return new FileBackedTracker(layout, nowMs);
}

class FileBackedTracker implements UntrustedCaTracker {
  readonly #path: string;
  readonly #nowMs: () => number;
  readonly #seen: Map<string, SeenCa>;
  readonly #caBySigner = new Map<string, X509Certificate>();
  #writeTimer: NodeJS.Timeout | null = null;

  constructor(layout: Pick<Layout, 'seenCas'>, nowMs: () => number) {
    this.#path = layout.seenCas;
    this.#nowMs = nowMs;
    this.#seen = new Map(readSeenCas(layout).map((entry) => [entry.sha256, entry]));
  }

  /** Bound, because the validator takes it as a callback. */
  readonly recordUntrusted = (signer: X509Certificate, ca: X509Certificate): void => {
    if (ca === signer || !isCa(ca) || ca.der.length > CERTIFICATE_BYTES_MAX) return;
    if (this.#caBySigner.size >= SIGNERS_MAX) this.#caBySigner.clear();
    this.#caBySigner.set(signer.sha256, ca);
  };

  recordMessage({ problem, signer }: Verdict): void {
    const hasNoPath = problem === 'not-trusted' || problem === 'issuer-unavailable';
    const ca = hasNoPath && signer ? this.#caBySigner.get(signer.fingerprint) : undefined;
    if (!ca || !signer) return;
    const seen = this.#seen;
    const atMs = this.#nowMs();
    seen.set(ca.sha256, recordUse(seen.get(ca.sha256), ca, signer.addresses[0], atMs));
    for (const { sha256, lastAtMs } of seen.values())
      if (lastAtMs < atMs - UNUSED_TTL_MS) seen.delete(sha256);
    if (seen.size > SEEN_CAS_MAX) seen.delete(findLeastUsed([...seen.values()], ca.sha256));
    this.#scheduleWrite();
  }

  prune(isErased: (address: string, sinceMs: number) => boolean): void {
    for (const entry of this.#seen.values()) {
      const pruned = pruneSeenCa(entry, isErased, this.#nowMs());
      if (pruned === entry) continue;
      if (pruned === null) this.#seen.delete(entry.sha256);
      else this.#seen.set(entry.sha256, pruned);
      this.#scheduleWrite();
    }
  }

  stop(): void {
    if (this.#writeTimer === null) return;
    clearTimeout(this.#writeTimer);
    this.#write();
  }

  #scheduleWrite(): void {
    this.#writeTimer ??= setTimeout(() => this.#write(), WRITE_DELAY_MS);
  }

  #write(): void {
    this.#writeTimer = null;
    try {
      mkdirSync(dirname(this.#path), { recursive: true, mode: FOLDER_MODE });
      replaceFile(this.#path, formatSeenCas([...this.#seen.values()]), FILE_MODE);
    } catch {
      // For example, a full disk. Mail keeps flowing, and the next such message retries the write.
    }
  }
}

export const formatSeenCas = (authorities: readonly SeenCa[]): string =>
  JSON.stringify({ v: 1, authorities });

/** Returns the same entry, the entry without its erased addresses, or null if it must be removed. */
export function pruneSeenCa(
  entry: SeenCa,
  isErased: (address: string, sinceMs: number) => boolean,
  nowMs: number,
): SeenCa | null {
  if (entry.lastAtMs < nowMs - UNUSED_TTL_MS) return null;
  const addresses = entry.addresses.filter((address) => !isErased(address, entry.firstAtMs));
  if (addresses.length === entry.addresses.length) return entry;
  // A CA that has no other signer may be the user's own.
  return addresses.length === 0 ? null : { ...entry, addresses };
}

function recordUse(
  previous: SeenCa | undefined,
  { sha256, der }: X509Certificate,
  address: string | undefined,
  atMs: number,
): SeenCa {
  const others = (previous?.addresses ?? []).filter((other) => other !== address);
  const latest = address === undefined ? [] : [address.slice(0, ADDRESS_CHARS_MAX)];
  return {
    sha256,
    der: toBase64Url(der),
    addresses: [...latest, ...others].slice(0, ADDRESSES_MAX),
    mails: (previous?.mails ?? 0) + 1,
    firstAtMs: previous?.firstAtMs ?? atMs,
    lastAtMs: atMs,
  };
}

/** A sender who creates a CA per message evicts their own entries, not those that partners use regularly. */
function findLeastUsed(cas: readonly SeenCa[], newest: string): string {
  const others = cas.filter(({ sha256 }) => sha256 !== newest);
  const [leastUsed] = others.sort((a, b) => a.mails - b.mails || a.lastAtMs - b.lastAtMs);
  return leastUsed?.sha256 ?? newest;
}

/** Returns an empty list if the file is missing or unreadable. */
export function readSeenCas({ seenCas }: Pick<Layout, 'seenCas'>): SeenCa[] {
  try {
    return fileSchema.parse(JSON.parse(readFileSync(seenCas, 'utf8'))).authorities;
  } catch {
    return [];
  }
}
