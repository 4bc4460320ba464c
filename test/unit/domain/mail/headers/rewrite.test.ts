/** Header edits, which leave all other bytes unchanged. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { textField } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { applyEdits, deleteFields, type HeaderEdit, replaceField } from '#domain/mail/headers/rewrite.ts';
import {
  fixture,
  fixtureNames,
  joinBytes,
  mail,
  parseEntity,
} from '#test/support/domain/formats/mime/fixture.ts';

const apply = (bytes: Buffer, edits: HeaderEdit[]): string =>
  joinBytes(applyEdits(toOctets(bytes), parseEntity(bytes).header, edits)).toString();
const bytes = mail('A: 1\nB: 2\n folded\na: 3\n\nbody\n');
const header = parseEntity(bytes).header;

describe('header edits', () => {
  it('delete, replace, prepend and append whole fields', () => {
    assert.equal(apply(bytes, deleteFields(header, 'a')), 'B: 2\r\n folded\r\n\r\nbody\r\n');
    assert.equal(
      apply(bytes, replaceField(header, 'a', textField('A', 'new'))),
      'A: new\r\nB: 2\r\n folded\r\n\r\nbody\r\n',
    );
    assert.equal(
      apply(bytes, replaceField(header, 'c', textField('C', 'new'))),
      'A: 1\r\nB: 2\r\n folded\r\na: 3\r\nC: new\r\n\r\nbody\r\n',
    );
    const combined: HeaderEdit[] = [
      { kind: 'append', bytes: textField('Y', '2') },
      { kind: 'prepend', bytes: textField('X', '1') },
      ...deleteFields(header, 'b'),
    ];
    assert.equal(apply(bytes, combined), 'X: 1\r\nA: 1\r\na: 3\r\nY: 2\r\n\r\nbody\r\n');
  });
  it('work on a header-only message without a final line ending', () => {
    assert.equal(
      apply(Buffer.from('X-A: 1'), [{ kind: 'append', bytes: textField('B', '2') }]),
      'X-A: 1\r\nB: 2\r\n',
    );
    assert.equal(apply(Buffer.from(''), [{ kind: 'append', bytes: textField('B', '2') }]), 'B: 2\r\n');
  });
  it('throw if they overlap or extend beyond the header', () => {
    assert.throws(
      () => apply(bytes, [...deleteFields(header, 'a'), ...deleteFields(header, 'a')]),
      RangeError,
    );
    assert.throws(() => apply(bytes, [{ kind: 'delete', start: 0, end: 999 }]), RangeError);
  });
  it('leave the message unchanged if there are none, or if a field is added and deleted again', async () => {
    for (const name of fixtureNames) {
      const original = fixture(name);
      assert.equal(apply(original, []), original.toString(), name);
      const added = Buffer.from(
        apply(original, [{ kind: 'prepend', bytes: textField('X-Sealgate-Test', 'x') }]),
      );
      assert.equal(
        apply(added, deleteFields(parseEntity(added).header, 'x-sealgate-test')),
        original.toString(),
        name,
      );
    }
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (input) => {
        assert.deepEqual(
          joinBytes(applyEdits(toOctets(input), parseEntity(input).header, [])),
          Buffer.from(input),
        );
      }),
      { seed: 22, numRuns: 1_000 },
    );
  });
});
