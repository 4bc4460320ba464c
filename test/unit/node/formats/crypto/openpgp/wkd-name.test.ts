/** The name of an address in a Web Key Directory. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';

it("hashes an address for a Web Key Directory as in the draft's example", () => {
  assert.equal(wkdName('Joe.Doe'), 'iy9q119eutrkn8s1mk4r39qejnbu3n5q');
});
