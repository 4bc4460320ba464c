/** Feeds mutated MTA-STS policies and records, which any recipient's domain can publish, to their parsers. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseStsId, parseStsPolicy } from '#node/mail/smtp-client/tls/sts-policy.ts';
import { fuzz, fuzzSeed, splice, stretch, toTokens } from '#test/support/fault/mutation.ts';

const SEED = fuzzSeed(8461);
const YEAR_S = 31_557_600;

it(`a mutated MTA-STS policy is valid or ignored, seed ${SEED}`, () =>
  fuzz({
    cases: 300,
    seed: SEED,
    corpus: toTokens(
      'version: STSv1\r\nmode: enforce\r\nmx: mail.example.com\r\nmx: *.example.net\r\nmax_age: 604800\r\n',
      'v=STSv1; id=20160831085700Z;',
    ),
    tokens: toTokens(' ', '\t', '\r', '\n', ':', ';', '9', '-'),
    mutators: [splice, splice, splice, stretch],
    feed(input) {
      const text = input.toString();
      assert.match(parseStsId([[text]]) ?? 'none', /^[A-Za-z\d]{1,32}$/);
      const policy = parseStsPolicy(text);
      if (policy === null) return;
      assert.ok(policy.maxAgeS >= 0 && policy.maxAgeS <= YEAR_S);
      assert.ok(policy.mode === 'none' || policy.mx.length > 0);
    },
  }));
