/** Chosen passwords that are long enough but still easy to guess. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isGuessable } from '#node/platform/auth/guessable.ts';

const addresses = ['alice.miller@example.org', 'bo@blumenhaus.example'];

describe('a chosen password', () => {
  it('is rejected if it is common, a pattern, a date or derived from the addresses', async () => {
    const common = [
      'passwort1234',
      '123456789012',
      'P@ssw0rd1234',
      'motdepasse123',
      'welkom2026!!',
      'Geheim123456',
    ];
    const patterns = [
      'qwertzuiop12',
      'azertyuiop123',
      '1q2w3e4r5t6z',
      'abcdefghijkl',
      'hallohallo12',
      '09.11.1989 09',
    ];
    const seasonal = ['Sommer2026!!', 'Dezember2026!', 'januari2026januari', 'Mercredi-2026'];
    const fromAddresses = ['Blumenhaus2026', 'blumenhaus-example'];
    for (const password of [...common, ...patterns, ...seasonal, ...fromAddresses]) {
      assert.equal(await isGuessable(password, addresses), true, password);
    }
  });
  it('is accepted if it is strong, in any language and at any length', async () => {
    const strong = [
      'Seven green boats 42',
      'Über-den-Wölken-7',
      'kaasbroodje fiets',
      'vier kleine wörter hier',
    ];
    for (const password of [...strong, 'правильный конь', `${'Wölken und Regen '.repeat(7)}x`]) {
      assert.equal(await isGuessable(password, addresses), false, password);
    }
  });
});
