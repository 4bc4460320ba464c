/** PDF passwords: the format and strength of generated ones, and the requirements for chosen ones. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  generatePassword,
  groupDigits,
  looksGenerated,
  normalizePassword,
  PASSWORD_BITS_MIN,
  PASSWORD_FORMS,
  randomBytesNeeded,
  validateChosenPassword,
} from '#domain/partners/pdf/password-form.ts';

describe('a generated password', () => {
  it('is recognised in every form, unlike a passphrase', () => {
    for (const form of PASSWORD_FORMS) {
      const random = Uint8Array.from(
        { length: randomBytesNeeded(form, PASSWORD_BITS_MIN) },
        (_, i) => 37 * i,
      );
      const password = generatePassword(form, random);
      for (const typed of [password, ` ${groupDigits(password) ?? password.toUpperCase()}\n`])
        assert.ok(looksGenerated(typed), typed);
    }
    for (const chosen of ['green piano over seven hills', 'Xk3vN8qTw2Zr5bHd', '123456789012'])
      assert.ok(!looksGenerated(chosen), chosen);
  });

  it('in digits has 25 digits for 80 bits, and is shown in groups of five', () => {
    assert.equal(randomBytesNeeded('digits', 80), 50, '25 digits are 83 bits');
    const password = generatePassword(
      'digits',
      Uint8Array.from({ length: 50 }, (_, i) => i * 5),
    );
    assert.match(password, /^\d{25}$/);
    assert.match(groupDigits(password) ?? '', /^\d{5}(?: \d{5}){4}$/);
    assert.equal(normalizePassword(groupDigits(password) ?? '', true), password);
    assert.equal(groupDigits('k7qm-2xwd-9hta-0vbe'), null);
  });
  it('in digits uses all digits equally often', () => {
    const counts = new Map<string, number>();
    for (let n = 0; n < 65_536; n += 1) {
      const digit = generatePassword('digits', Uint8Array.of(n >> 8, n & 255));
      counts.set(digit, (counts.get(digit) ?? 0) + 1);
    }
    // 65,536 inputs do not divide evenly among ten digits.
    assert.deepEqual(new Set(counts.values()), new Set([6553, 6554]));
  });
  it('in groups has five bits per character, and no look-alike characters', () => {
    assert.equal(randomBytesNeeded('groups', 80), 16);
    const password = generatePassword(
      'groups',
      Uint8Array.from({ length: 16 }, (_, i) => i * 17),
    );
    assert.match(password, /^(?:[0-9a-hjkmnp-tv-z]{4}-){3}[0-9a-hjkmnp-tv-z]{4}$/);
  });
  it('in words is pronounceable, with 16 bits per word (Wilkerson, proquints)', () => {
    assert.equal(randomBytesNeeded('words', 80), 10);
    // The examples from the paper: 127.0.0.1 and 63.84.220.193.
    assert.equal(generatePassword('words', Uint8Array.of(127, 0, 0, 1)), 'lusab-babad');
    assert.equal(generatePassword('words', Uint8Array.of(63, 84, 220, 193)), 'gutih-tugad');
  });
  it('differs whenever the random input differs', async () => {
    const tenBytes = fc.uint8Array({ minLength: 10, maxLength: 10 });
    await fc.assert(
      fc.property(tenBytes, tenBytes, (a, b) => {
        const isSamePassword = generatePassword('words', a) === generatePassword('words', b);
        return isSamePassword === (Buffer.compare(a, b) === 0);
      }),
      { seed: 1 },
    );
    const fiveBitValues = fc.array(fc.integer({ min: 0, max: 31 }), { minLength: 16, maxLength: 16 });
    await fc.assert(
      fc.property(fiveBitValues, fiveBitValues, (a, b) => {
        const isSamePassword =
          generatePassword('groups', Uint8Array.from(a)) === generatePassword('groups', Uint8Array.from(b));
        return isSamePassword === (a.join() === b.join());
      }),
      { seed: 1 },
    );
  });
  it('rounds up if the bits do not fill a group', () => {
    assert.equal(randomBytesNeeded('groups', 81), 20);
    assert.equal(randomBytesNeeded('words', 81), 12);
  });
  it('is compared ignoring case and separators, because it is passed on by telephone', () => {
    assert.equal(normalizePassword('K7QM 2xwd–9HTA', true), normalizePassword('k7qm-2xwd-9hta', true));
    assert.notEqual(normalizePassword('Schöner Tag', false), normalizePassword('schöner tag', false));
    assert.equal(normalizePassword('Scho\u0308ner', false), normalizePassword('Schöner', false));
  });
});

describe('a chosen password', () => {
  const addresses = ['alice.miller@example.org', 'bo@partner.example'];
  const findProblem = (password: string, min = 12): string | null =>
    validateChosenPassword(password, { charactersMin: min, encryption: 'aes-256' }, addresses);
  it('is accepted if it is long and varied', () => {
    assert.equal(findProblem('correct horse battery'), null);
    assert.equal(findProblem('Über-den-Wölken-7'), null);
  });
  it("is rejected if it is short, simple or contains a person's name", () => {
    assert.equal(findProblem('short one'), 'too-short');
    assert.equal(findProblem('abababababababab'), 'too-simple');
    assert.equal(findProblem('aaaaaaaaaaaaaaaaaaaaa'), 'too-simple');
    assert.equal(findProblem('hello Alice.Miller 2026'), 'names-a-person');
    assert.equal(findProblem('bo knows very much of this'), null, 'two letters do not count as a name');
  });
  it('is rejected if a PDF cannot represent it (ISO 32000-2 §7.6.4.3.3)', () => {
    assert.equal(findProblem('line\r\nbreak and more'), 'odd-character');
    assert.equal(findProblem('left\u202eright override'), 'odd-character');
    assert.equal(findProblem('correct horse \ud800 battery'), 'odd-character');
    assert.equal(findProblem(`${'Wölken'.repeat(18)} and an end`), 'too-long');
    const aes128Policy = { charactersMin: 12, encryption: 'aes-128' } as const;
    assert.equal(
      validateChosenPassword('correct horse battery and more of it', aes128Policy, addresses),
      'too-long',
    );
    assert.equal(validateChosenPassword('правильный конь', aes128Policy, addresses), 'odd-character');
  });
});
