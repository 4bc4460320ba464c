/**
 * Checks the time stamps in an exported log, as its events come by: each has to be over a head that this very log has had.
 *
 * Anybody can make an authority of his own. So a stamp proves something only with `roots`, or when the auditor knows the
 * certificate that the report names. Revocation is not looked at: there is no network here.
 */
import { z } from 'zod';
import { HASH_BYTES } from '#consensus/event-codec.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import { STAMPS_STREAM, stampedText } from '#domain/admin/audit/checkpoint-stamp.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { nameText } from '#node/formats/crypto/x509/distinguished-name.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';

const BLOCK_HASHES = 4096;

const payloadSchema = z.object({
  position: z.string().regex(/^[1-9]\d{0,14}$/),
  hash: z.string(),
  token: z.base64url(),
});

export interface StampOptions {
  /** Certificates of the authorities whose stamps count; absent: any. */
  readonly roots?: readonly X509Certificate[];
  /** For each stamp that is right: the octets that it is over, and the token. */
  onStamp?(position: string, text: string, token: Uint8Array): void;
}

export interface StampsReport {
  readonly count: number;
  /** Events up to this position existed at that time. */
  readonly last: { readonly position: string; readonly atMs: number } | null;
  /** With the SHA-256 of each one's certificate. */
  readonly authorities: readonly { readonly name: string; readonly fingerprint: string }[];
  /** They were checked against roots. */
  readonly areTrusted: boolean;
}

export class StampCheck {
  readonly #options: StampOptions;
  /** Hashes of the events behind the last stamped head, by position / BLOCK_HASHES. */
  readonly #blocks = new Map<number, Buffer>();
  readonly #authorities = new Map<string, string>();
  #count = 0;
  #last: StampsReport['last'] = null;

  constructor(options: StampOptions) {
    this.#options = options;
  }

  /** Every event, in order, when its hash is known to be right. Says what is wrong with it; null: nothing. */
  take(event: StoredEvent, clusterId: string): string | null {
    this.#placeOf(Number(event.position)).set(event.hash);
    return event.stream === STAMPS_STREAM && event.kind === 'CheckpointStamped'
      ? this.#check(event, clusterId)
      : null;
  }

  report(): StampsReport {
    const authorities = [...this.#authorities].map(([fingerprint, name]) => ({ name, fingerprint }));
    return {
      count: this.#count,
      last: this.#last,
      authorities,
      areTrusted: this.#options.roots !== undefined,
    };
  }

  #check(event: StoredEvent, clusterId: string): string | null {
    const output = payloadSchema.safeParse(jsonOf(event.payload)).data;
    if (!output) return 'is no time stamp';
    const position = Number(output.position);
    const isBetween = position > Number(this.#last?.position ?? 0) && position < event.position;
    if (!isBetween || this.#placeOf(position).toString('hex') !== output.hash)
      return 'stamps a head that this log never had';
    const text = stampedText(clusterId, output);
    const token = Buffer.from(output.token, 'base64url');
    const stamp = readTimeStamp(token, Buffer.from(text));
    if (!stamp) return 'has a time stamp that is not over this log';
    const { certificate, certificates, atMs } = stamp;
    const name = nameText(certificate.subject);
    const { roots } = this.#options;
    if (roots) {
      const pools = {
        anchors: new CertificatePool(roots),
        intermediates: new CertificatePool(readable(certificates)),
      };
      const path = findPath(certificate, { ...pools, usage: 'time-stamp', atMs });
      if (!path.ok)
        return `has a time stamp of ${name}, which the given authorities do not stand for (${path.problem})`;
    }
    this.#authorities.set(certificate.sha256, name);
    this.#count += 1;
    this.#last = { position: output.position, atMs };
    for (const block of this.#blocks.keys())
      if ((block + 1) * BLOCK_HASHES <= position) this.#blocks.delete(block);
    this.#options.onStamp?.(output.position, text, token);
    return null;
  }

  #placeOf(position: number): Buffer {
    const number = Math.floor(position / BLOCK_HASHES);
    const block = this.#blocks.get(number) ?? Buffer.alloc(BLOCK_HASHES * HASH_BYTES);
    this.#blocks.set(number, block);
    const at = (position % BLOCK_HASHES) * HASH_BYTES;
    return block.subarray(at, at + HASH_BYTES);
  }
}

function readable(certificates: readonly Uint8Array[]): X509Certificate[] {
  return certificates.flatMap((der) => {
    try {
      return [readCertificate(der)];
    } catch {
      return []; // Then no path leads through it.
    }
  });
}

function jsonOf(payload: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(payload).toString('utf8'));
  } catch {
    return null;
  }
}
