/** Encoding lists of texts with a symbol table. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createSymbolTable } from '#domain/kernel/text/symbol-table.ts';

it('restores a list with more texts than there are 16-bit characters', () => {
  const { encode, decode } = createSymbolTable();
  const texts = Array.from({ length: 70_000 }, (_, n) => `Group ${n}`);
  assert.deepEqual(decode(encode(texts)), texts);
  assert.equal(encode(['Group 7', 'Group 7', 'Group 300']).length, 3, 'each text takes one character');
});

it('restores an empty list', () => {
  const { encode, decode } = createSymbolTable();
  assert.deepEqual(decode(encode([])), []);
});
