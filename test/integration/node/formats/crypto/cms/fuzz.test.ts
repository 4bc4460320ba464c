/**
 * Feeds mutated real messages to every CMS parser: only documented errors, no hangs, and bounded output.
 *
 * Seeded: `SEALGATE_FUZZ_SECONDS` extends a run, and `SEALGATE_FUZZ_SEED` repeats one.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { deflateSync } from 'node:zlib';
import { WEAK_CIPHERS } from '#domain/policy/rules/rule-set.ts';
import { algorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import {
  encodeDer,
  explicit,
  integer,
  octetString,
  oid,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { detectCmsType } from '#node/formats/crypto/cms/cms-type.ts';
import { readCompressed } from '#node/formats/crypto/cms/compressed.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';
import { fuzzCases, fuzzSeed } from '#test/support/fault/mutation.ts';
import { chunkedContent, MAIL, open } from '#test/support/node/formats/crypto/cms/messages.ts';
import { type CmsKeyKind, CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';

const CASES = 250;
const SEED = fuzzSeed(5652);
/** Generous, for a loaded machine; a 3 KB message takes less than a millisecond. */
const CASE_MS_MAX = 3000;
/** Inflating is bounded by the budget, everything else by its input. */
const INFLATED_BYTES_MAX = 100_000;

const users = new CmsUsers();
writeFileSync(users.path('mail'), MAIL);

/** Mulberry32. */
function seededRandom(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) % below;
  };
}

const BOUNDARY_BYTES = [0x00, 0x01, 0x7f, 0x80, 0x81, 0x84, 0x88, 0xff, 0x30, 0x31, 0x24, 0xa0, 0x05];

function mutate(original: Buffer, other: Buffer, random: (below: number) => number): Buffer {
  let bytes = Buffer.from(original);
  for (let count = 1 + random(4); count > 0 && bytes.length > 0; count--) {
    const offset = random(bytes.length);
    const length = 1 + random(20);
    switch (random(7)) {
      case 0:
        bytes[offset] = (bytes[offset] as number) ^ (1 << random(8));
        break;
      case 1:
        bytes[offset] = BOUNDARY_BYTES[random(BOUNDARY_BYTES.length)] as number;
        break;
      case 2:
        bytes = bytes.subarray(0, offset);
        break;
      case 3:
        bytes = Buffer.concat([bytes.subarray(0, offset), bytes.subarray(offset + length)]);
        break;
      case 4:
        bytes = Buffer.concat([
          bytes.subarray(0, offset),
          bytes.subarray(offset, offset + length),
          bytes.subarray(offset),
        ]);
        break;
      case 5: {
        const from = random(other.length);
        bytes = Buffer.concat([
          bytes.subarray(0, offset),
          other.subarray(from, from + length * 10),
          bytes.subarray(offset),
        ]);
        break;
      }
      default:
        bytes = Buffer.concat([
          bytes.subarray(0, offset),
          Buffer.from('3080'.repeat(length), 'hex'),
          bytes.subarray(offset),
        ]);
    }
  }
  return bytes;
}

function buildEnveloped(kind: CmsKeyKind, cipher: 'aes-256-cbc' | 'aes-128-gcm'): Buffer {
  const { certificate } = users.person(kind);
  const recipients = [
    { certificate, transport: 'rsa-oaep-sha256', identifierType: 'issuer-and-serial' },
  ] as const;
  return toBuffer(createEnvelope(chunkedContent(MAIL), { recipients, algorithm: cipher }));
}

function buildCompressed(): Buffer {
  const content = sequence(oid(OID.data), explicit(0, octetString(deflateSync(MAIL))));
  const body = sequence(integer(0), algorithm(OID.zlibCompress, 'absent'), content);
  return encodeDer(sequence(oid(OID.compressedData), explicit(0, body)));
}

function buildCorpus(): Buffer[] {
  users.person('rsa-1024');
  users.person('p-256');
  const sign = 'cms -sign -binary -in mail -outform DER -signer';
  const encrypt = 'cms -encrypt -binary -in mail -outform DER -aes-256-cbc';
  return [
    users.openssl(`${sign} rsa-1024.pem -inkey rsa-1024.key`),
    users.openssl(`${sign} p-256.pem -inkey p-256.key -nodetach -stream -indef`),
    users.openssl(`${sign} rsa-1024.pem -inkey rsa-1024.key -signer p-256.pem -inkey p-256.key -nodetach`),
    users.openssl(`${encrypt} -stream -indef rsa-1024.pem p-256.pem`),
    users.openssl(`${encrypt} -keyid -recip rsa-1024.pem -keyopt rsa_padding_mode:oaep`),
    buildEnveloped('p-256', 'aes-256-cbc'),
    buildEnveloped('rsa-1024', 'aes-128-gcm'),
    buildCompressed(),
  ];
}

async function feed(cms: Buffer, pieceBytes: number): Promise<void> {
  detectCmsType(chunkedContent(cms, pieceBytes).chunks());
  const chunks = () => chunkedContent(cms, pieceBytes).chunks();
  readSigned({ cms: chunks(), detached: [MAIL], onContent: () => {} });
  readSigned({ cms: chunks() });
  for (const kind of ['rsa-1024', 'p-256'] as const) {
    const decrypted = await open(users, users.person(kind), cms, { weakCiphers: WEAK_CIPHERS, pieceBytes });
    assert.ok(decrypted.content.length <= cms.length);
  }
  let inflated = 0;
  const onContent = (piece: Uint8Array) => {
    inflated += piece.length;
  };
  await readCompressed({ cms: chunks(), bytesMax: INFLATED_BYTES_MAX, onContent });
  assert.ok(inflated <= INFLATED_BYTES_MAX);
}

describe('CMS parsers', () => {
  it(`survive mutated input, seed ${SEED}`, async () => {
    const messages = buildCorpus();
    const random = seededRandom(SEED);
    const pick = () => messages[random(messages.length)] as Buffer;
    for (const n of fuzzCases(CASES)) {
      const cms = mutate(pick(), pick(), random);
      const start = cpuMs();
      try {
        await feed(cms, 1 + random(500));
      } catch (error) {
        throw new Error(`case ${n}: ${cms.toString('base64')}`, { cause: error });
      }
      const tookMs = cpuMs() - start;
      assert.ok(tookMs < CASE_MS_MAX, `case ${n} took ${tookMs} ms: ${cms.toString('base64')}`);
    }
  });

  it('parse the corpus itself one byte at a time', async () => {
    for (const cms of buildCorpus()) await feed(cms, 1);
  });
});
