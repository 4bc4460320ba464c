/** SASLprep: the examples of RFC 4013 §3, and typical password characters. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { saslPrep } from '#domain/partners/pdf/saslprep.ts';

const prepare = (password: string): string | null => {
  const prepared = saslPrep(password);
  return 'text' in prepared ? prepared.text : null;
};
const refusal = (password: string): string | null => {
  const prepared = saslPrep(password);
  return 'refused' in prepared ? prepared.refused : null;
};

describe('SASLprep', () => {
  it('matches the examples of RFC 4013 §3', () => {
    assert.equal(prepare('I\u00adX'), 'IX');
    assert.equal(prepare('user'), 'user');
    assert.equal(prepare('USER'), 'USER');
    assert.equal(prepare('\u00aa'), 'a');
    assert.equal(prepare('\u2168'), 'IX');
    assert.equal(refusal('\u0007'), 'prohibited');
    assert.equal(refusal('\u06271'), 'mixed-direction');
  });

  it('normalises equivalent characters', () => {
    assert.equal(prepare('cafe\u0301'), prepare('caf\u00e9'));
    assert.equal(prepare('a\u00a0b\u3000c'), 'a b c');
    assert.equal(prepare('\uff21\uff22'), 'AB');
  });

  it('accepts right-to-left passwords that contain digits', () => {
    assert.equal(prepare('סיסמה'), 'סיסמה');
    assert.equal(prepare('سر1سر'), 'سر1سر');
    assert.equal(refusal('סa'), 'mixed-direction');
  });

  it('rejects line breaks, control characters, direction marks and non-characters', () => {
    for (const password of [
      'a\rb',
      'a\nb',
      'a\u0000',
      'a\u202eb',
      'a\ue000',
      'a\ud800',
      'a\ufffe',
      'a\u{e0041}',
      'a\ufffd',
    ]) {
      assert.equal(refusal(password), 'prohibited', JSON.stringify(password));
    }
  });

  it('rejects a password that has only invisible characters', () => {
    assert.equal(refusal('\u200c\u00ad'), 'empty');
  });

  it('is idempotent', () => {
    for (const password of ['ﬁ Ⅸ \u3000ｘ', 'Ångström', 'ẛ̣']) {
      const prepared = prepare(password)!;
      assert.equal(prepare(prepared), prepared);
    }
  });
});
