/** Formatting translated messages with placeholders. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createFormatter } from '#domain/kernel/text/message.ts';

const catalogue = {
  greeting: 'Hello {{name}}, {{rest}}',
  queue: { size_one: '{{count}} message', size_other: '{{count}} messages', empty: 'empty' },
};
const format = createFormatter(catalogue);

describe('a message formatter', () => {
  it('fills placeholders with strings, nested messages and lists', () => {
    assert.equal(format('queue.empty'), 'empty');
    assert.equal(
      format('greeting', { name: 'Ann', rest: ['a', { code: 'queue.size', params: { count: 2 } }] }),
      'Hello Ann, a, 2 messages',
    );
  });

  it('never expands placeholders or replacement patterns inside a value', () => {
    assert.equal(format('greeting', { name: '{{rest}} $& $1', rest: 'x' }), 'Hello {{rest}} $& $1, x');
  });

  it('selects the plural form by the rules of the language', () => {
    const sizes = (language: 'en' | 'fr'): string[] =>
      [0, 1, 2].map((count) => createFormatter(catalogue, language)('queue.size', { count }));
    assert.deepEqual(sizes('en'), ['0 messages', '1 message', '2 messages']);
    assert.deepEqual(sizes('fr'), ['0 message', '1 message', '2 messages']);
  });

  it('keeps a placeholder without a value, and returns an unknown code as the text', () => {
    assert.equal(format('greeting', { name: { code: 'constructor' } }), 'Hello constructor, {{rest}}');
    // @ts-expect-error: codes are checked against the catalogue.
    assert.equal(format('queue.unknown'), 'queue.unknown');
  });
});
