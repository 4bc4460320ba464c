/** Quickly builds a CRL of twenty megabytes or more, as the largest public CAs have. */
import { randomBytes } from 'node:crypto';
import { encodeDer, enumerated, integer, sequence, time } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { extension } from './build-certificate.ts';

export const LARGE_CRL_ENTRIES = 450_000;

/** The entries for `revoked`, then many with random 16-byte serial numbers. For a CRL's `lines`. */
export function manyCrlEntries(atMs: number, revoked: readonly X509Certificate[] = []): Buffer {
  const rest = Buffer.concat([
    encodeDer(time(atMs)),
    encodeDer(sequence(extension(OID.reasonCode, enumerated(1)))),
  ]);
  const named = revoked.map((certificate) => encodeDer(sequence(integer(certificate.serialOctets), rest)));
  const shape = Buffer.concat([Buffer.from([0x30, 18 + rest.length, 0x02, 16]), Buffer.alloc(16), rest]);
  const lines = Buffer.alloc(LARGE_CRL_ENTRIES * shape.length, shape);
  const random = randomBytes(LARGE_CRL_ENTRIES * 15);
  for (let i = 0; i < LARGE_CRL_ENTRIES; i++) {
    lines[i * shape.length + 4] = 0x40;
    random.copy(lines, i * shape.length + 5, i * 15, (i + 1) * 15);
  }
  return Buffer.concat([...named, lines]);
}

/** Every `step`th serial number in `lines`. */
export function* sampleSerials(lines: Buffer, step: number): Generator<Buffer> {
  const bytes = lines.length / LARGE_CRL_ENTRIES;
  for (let i = 0; i < LARGE_CRL_ENTRIES; i += step) yield lines.subarray(i * bytes + 4, i * bytes + 20);
}
