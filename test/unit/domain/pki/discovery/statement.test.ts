/** The text form of a domain key statement. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { formatStatementBody, parseStatement, withSignatures } from '#domain/pki/discovery/statement.ts';

const RUN_OPTIONS = { seed: 8162, numRuns: 500 };
const hex = fc
  .uint8Array({ minLength: 32, maxLength: 32 })
  .map((bytes) => Buffer.from(bytes).toString('hex'));
const value = `${'A'.repeat(86)}==`;
const DIGEST = 'ab'.repeat(32);
const statements = fc.record({
  signer: fc.constant(DIGEST),
  domain: fc.domain(),
  issued: fc.integer({ min: 1, max: 2 ** 33 }),
  smime: fc.option(hex),
  openPgp: fc.option(hex),
});
const buildSigned = (body: string): string => withSignatures(body, [{ signer: DIGEST, value }]);

describe('a domain key statement', () => {
  it('round-trips through formatting and parsing', async () => {
    const signers = fc.array(hex, { maxLength: 7 });
    await fc.assert(
      fc.property(statements, signers, (statement, keys) => {
        const body = formatStatementBody(statement);
        const signatures = [DIGEST, ...keys].map((signer) => ({ signer, value }));
        assert.deepEqual(parseStatement(withSignatures(body, signatures)), {
          ...statement,
          body,
          signatures,
        });
      }),
      RUN_OPTIONS,
    );
  });

  it('never changes its meaning without a change to the signed text', async () => {
    await fc.assert(
      fc.property(statements, fc.nat(), fc.nat(3), fc.string(), (statement, position, removed, inserted) => {
        const body = formatStatementBody(statement);
        const text = buildSigned(body);
        const offset = position % (text.length + 1);
        const parsed = parseStatement(text.slice(0, offset) + inserted + text.slice(offset + removed));
        if (parsed?.body === body)
          assert.deepEqual(parsed, { ...statement, body, signatures: parsed.signatures });
      }),
      RUN_OPTIONS,
    );
  });

  it('may have unknown tags', () => {
    const parsed = parseStatement(
      buildSigned(`v=MDK1; d=a.example; k=${DIGEST}; t=5; status=active; smime=${DIGEST}; pq=1`),
    );
    assert.equal(parsed?.smime, DIGEST);
  });

  for (const [problem, text] of Object.entries({
    'is active without a known key': buildSigned(
      `v=MDK1; d=a.example; k=${DIGEST}; t=5; status=active; pq=1`,
    ),
    'is withdrawn with a key': buildSigned(
      `v=MDK1; d=a.example; k=${DIGEST}; t=5; status=withdrawn; smime=${DIGEST}`,
    ),
    'repeats a tag': buildSigned(`v=MDK1; d=a.example; k=${DIGEST}; d=b.example; t=5; status=withdrawn`),
    'has another version': buildSigned(`v=MDK2; d=a.example; k=${DIGEST}; t=5; status=withdrawn`),
    'has no time': buildSigned(`v=MDK1; d=a.example; k=${DIGEST}; status=withdrawn`),
    'has a tag after the signatures': `${buildSigned(`v=MDK1; d=a.example; k=${DIGEST}; t=5; status=withdrawn`)}; x=1`,
    'does not name its signing key': buildSigned('v=MDK1; d=a.example; t=5; status=withdrawn'),
    'names another signing key': buildSigned(
      `v=MDK1; d=a.example; k=${'cd'.repeat(32)}; t=5; status=withdrawn`,
    ),
    'is unsigned': `v=MDK1; d=a.example; k=${DIGEST}; t=5; status=withdrawn; sig=`,
  }))
    it(`is malformed if it ${problem}`, () => assert.equal(parseStatement(text), null));
});
