import assert from 'node:assert/strict';
import { it } from 'node:test';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';

it('names an address in a Web Key Directory as the draft does in its example', () => {
  assert.equal(wkdName('Joe.Doe'), 'iy9q119eutrkn8s1mk4r39qejnbu3n5q');
});
