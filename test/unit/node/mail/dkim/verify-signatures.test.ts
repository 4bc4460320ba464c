/** DKIM verification with our body hash gives the same results as with mailauth's. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { type DKIMVerifyResult, dkimVerify } from 'mailauth';
import { verifySignatures } from '#node/mail/dkim/verify-signatures.ts';
import { DKIM_RECORD, withDkim } from '#test/support/gateway/dkim-sender.ts';

const DOMAIN = 'partner.example';
const HEADER = `From: bob@${DOMAIN}\r\nTo: a@example.org\r\nSubject: s\r\n\r\n`;
const resolver = async (): Promise<string[][]> => [[DKIM_RECORD]];

/** Two of the signatures share a body hash. */
async function signInEveryWay(message: string): Promise<string> {
  let signed = message;
  for (const options of [{}, {}, { canonicalization: 'simple/simple' }, { maxBodyLength: 3 }])
    signed = await withDkim(signed, DOMAIN, options);
  return signed;
}

function* inChunks(message: string, sizeBytes: number): Generator<Uint8Array> {
  for (let start = 0; start < message.length; start += sizeBytes)
    yield new TextEncoder().encode(message.slice(start, start + sizeBytes));
}

const summarise = ({ results }: Pick<DKIMVerifyResult, 'results'>): unknown[] =>
  results.map(({ status, info, bodyHash }) => ({ status, info, bodyHash }));

it('agrees with mailauth on intact and modified messages, in chunks of any size', async () => {
  const text = fc.string({ unit: fc.constantFrom('\r\n', '\n', '\r', ' ', '\t', 'word'), maxLength: 20 });
  const distinctResults = new Set<string>();
  const property = fc.asyncProperty(
    text,
    text,
    fc.integer({ min: 1, max: 90 }),
    async (body, added, size) => {
      const signed = await signInEveryWay(HEADER + body);
      for (const message of [signed, signed + added]) {
        const verified = await verifySignatures(inChunks(message, size), { resolver });
        assert.deepEqual(
          summarise(verified),
          summarise(await dkimVerify(message, { resolver, strict: true })),
        );
        for (const { status } of verified.results) distinctResults.add(status.result);
      }
    },
  );
  await fc.assert(property, { seed: 6376, numRuns: 40 });
  assert.ok(distinctResults.has('pass') && distinctResults.size > 1, [...distinctResults].join());
});

it('uses our body hash for relaxed signatures, unless one of them has a length limit', async () => {
  async function hashesUsed(signatures) {
    let signed = `${HEADER}Hello.\r\n`;
    for (const options of signatures) signed = await withDkim(signed, DOMAIN, options);
    const { results } = await verifySignatures([Buffer.from(signed)], { resolver });
    // Only the library's hashes count the bytes.
    return results.map(
      (result) => `${result.status.result} ${'sourceBodyLength' in result ? 'mailauth' : 'ours'}`,
    );
  }
  assert.deepEqual(await hashesUsed([{}, {}, { canonicalization: 'simple/simple' }]), [
    'pass mailauth',
    'pass ours',
    'pass ours',
  ]);
  assert.deepEqual(await hashesUsed([{}, { maxBodyLength: 3 }]), ['pass mailauth', 'pass mailauth']);
  assert.deepEqual(await hashesUsed([{ maxBodyLength: 3 }, {}]), ['pass mailauth', 'pass mailauth']);
});
