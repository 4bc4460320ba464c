/**
 * Verifies the timestamps in an exported log as its events are read. Each must cover a head that this log actually had.
 *
 * Anyone can run a timestamp authority, so a timestamp proves something only if `roots` is given or the auditor
 * recognises the certificate in the report. Verification is offline, so revocation is not checked.
 */
import { z } from 'zod';
import { HASH_BYTES } from '#consensus/event-codec.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import { STAMPS_STREAM, stampedText } from '#domain/admin/audit/checkpoint-stamp.ts';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';

const HASHES_PER_BLOCK = 4096;

const payloadSchema = z.object({
  position: z.string().regex(/^[1-9]\d{0,14}$/),
  hash: z.string(),
  token: z.base64url(),
});

export interface TimeStampOptions {
  /** The root certificates of trusted timestamp authorities. If absent, any authority is accepted. */
  readonly roots?: readonly X509Certificate[];
  /** Called for each valid timestamp with the text that it covers and its token. */
  onStamp?(position: string, text: string, token: Uint8Array): void;
}

export interface TimeStampReport {
  readonly count: number;
  /** Events up to this position existed at that time. */
  readonly last: { readonly position: string; readonly atMs: number } | null;
  /** The timestamp authorities, each with the SHA-256 of its certificate. */
  readonly authorities: readonly { readonly name: string; readonly fingerprint: string }[];
  /** Whether `authorities` were verified against trusted roots. The name is part of the JSON output. */
  readonly areTrusted: boolean;
}

export class TimeStampVerifier {
  readonly #options: TimeStampOptions;
  /** The hashes of the events after the last timestamped head, keyed by position / HASHES_PER_BLOCK. */
  readonly #blocks = new Map<number, Buffer>();
  readonly #authorities = new Map<string, string>();
  #count = 0;
  #last: TimeStampReport['last'] = null;

  constructor(options: TimeStampOptions) {
    this.#options = options;
  }

  /** Call for every event in order, once its hash is verified. Returns the problem, or null if there is none. */
  verifyEvent(event: StoredEvent, clusterId: string): string | null {
    this.#hashSlot(Number(event.position)).set(event.hash);
    return event.stream === STAMPS_STREAM && event.kind === 'CheckpointStamped'
      ? this.#verifyStamp(event, clusterId)
      : null;
  }

  report(): TimeStampReport {
    const authorities = [...this.#authorities].map(([fingerprint, name]) => ({ name, fingerprint }));
    return {
      count: this.#count,
      last: this.#last,
      authorities,
      areTrusted: this.#options.roots !== undefined,
    };
  }

  #verifyStamp(event: StoredEvent, clusterId: string): string | null {
    const payload = payloadSchema.safeParse(
      parseJsonOrNull(Buffer.from(event.payload).toString('utf8')),
    ).data;
    if (!payload) return 'is not a time stamp';
    const position = Number(payload.position);
    const isInRange = position > Number(this.#last?.position ?? 0) && position < event.position;
    if (!isInRange || this.#hashSlot(position).toString('hex') !== payload.hash)
      return 'stamps a head that this log never had';
    const text = stampedText(clusterId, payload);
    const token = Buffer.from(payload.token, 'base64url');
    const stamp = readTimeStamp(token, Buffer.from(text));
    if (!stamp) return 'has a time stamp that does not cover this log';
    const { certificate, certificates, atMs } = stamp;
    const name = formatDn(certificate.subject);
    const { roots } = this.#options;
    if (roots) {
      const pools = {
        anchors: new CertificatePool(roots),
        intermediates: new CertificatePool(parseCertificates(certificates)),
      };
      const path = findPath(certificate, { ...pools, usage: 'time-stamp', atMs });
      if (!path.ok)
        return `has a time stamp from ${name}, which does not chain to the given CAs (${path.problem})`;
    }
    this.#authorities.set(certificate.sha256, name);
    this.#count += 1;
    this.#last = { position: payload.position, atMs };
    for (const block of this.#blocks.keys())
      if ((block + 1) * HASHES_PER_BLOCK <= position) this.#blocks.delete(block);
    this.#options.onStamp?.(payload.position, text, token);
    return null;
  }

  #hashSlot(position: number): Buffer {
    const blockIndex = Math.floor(position / HASHES_PER_BLOCK);
    const block = this.#blocks.get(blockIndex) ?? Buffer.alloc(HASHES_PER_BLOCK * HASH_BYTES);
    this.#blocks.set(blockIndex, block);
    const offset = (position % HASHES_PER_BLOCK) * HASH_BYTES;
    return block.subarray(offset, offset + HASH_BYTES);
  }
}

function parseCertificates(certificates: readonly Uint8Array[]): X509Certificate[] {
  return certificates.flatMap((der) => {
    try {
      return [readCertificate(der)];
    } catch {
      return []; // No path can use an unparsable certificate.
    }
  });
}
