import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { createHmac } from 'node:crypto';
import { describe, it } from 'node:test';
import { parseHeader } from '#domain/formats/mime/header.ts';
import { findCommandCandidates, removeCommands } from '#domain/formats/mime/subject.ts';
import { CODES_MAX, formatConfirmCommand, readConfirmationCodes } from '#domain/mail/confirmation-code.ts';
import { commandFacts } from '#domain/policy/commands/subject-commands.ts';
import { createConfirmationCode, digestList } from '#node/mail/questions/confirmation-codes.ts';

const keysWith = (secret: string) => ({
  mac: async ({ data }: { data: Uint8Array }) => createHmac('sha256', secret).update(data).digest(),
});
const keys = keysWith('cluster');
const AUTHOR = 'alice@example.org';
const TYPO = { topic: 'address', recipient: 'anna@gmial.example' } as const;

function read(subject: string, ...fields: string[]): string[] {
  const lines = fields.map((value) => `X-Sealgate-Confirm: ${value}\r\n`).join('');
  return [...readConfirmationCodes(parseHeader(Buffer.from(`${lines}To: a@b.example\r\n\r\n`), 0)!, subject)];
}

describe('confirmation codes', () => {
  it('differ by author, recipient, topic and cluster', async () => {
    const codes = await Promise.all([
      createConfirmationCode(keys, AUTHOR, TYPO),
      createConfirmationCode(keys, 'bob@example.org', TYPO),
      createConfirmationCode(keys, AUTHOR, { ...TYPO, recipient: 'anne@gmial.example' }),
      createConfirmationCode(keys, AUTHOR, { topic: 'list', digest: TYPO.recipient }),
      createConfirmationCode(keysWith('another cluster'), AUTHOR, TYPO),
    ]);
    assert.equal(new Set(codes).size, codes.length);
  });

  it('do not depend on the case of the addresses', async () => {
    assert.equal(
      await createConfirmationCode(keys, 'Alice@Example.org', { ...TYPO, recipient: 'Anna@GMIAL.example' }),
      await createConfirmationCode(keys, AUTHOR, TYPO),
    );
  });

  it('identify a list by its members, not their order', () => {
    const digest = digestList(['a@x.example', 'b@x.example']);
    assert.equal(digestList(['b@x.example', 'a@x.example', 'a@x.example']), digest);
    assert.notEqual(digestList(['a@x.example', 'b@x.example', 'c@x.example']), digest);
    assert.notEqual(digestList(['a@x.example']), digest);
  });

  it('are read back and removed, in lower case and with letters for digits', async () => {
    for (let index = 0; index < 200; index += 1) {
      const code = await createConfirmationCode(keys, `user${index}@example.org`, TYPO);
      const typed = code.toLowerCase().replaceAll('0', 'o').replaceAll('1', 'l');
      const subject = `Results ${formatConfirmCommand(typed)}`;
      assert.deepEqual(read(subject), [code]);
      assert.equal(removeCommands(subject, new Set()), 'Results');
    }
  });

  it('are read from several commands and fields', () => {
    assert.deepEqual(
      read('{confirm:2AAAAAAA} Results { Confirm = 3bbbbbbb }', '4CCCCCCC,\r\n 5DDDDDDD yes', '6EEEEEEE'),
      ['2AAAAAAA', '3BBBBBBB', '4CCCCCCC', '5DDDDDDD', '6EEEEEEE'],
    );
  });

  it('are limited in number', () => {
    const many = Array.from({ length: CODES_MAX + 1 }, (_, index) => String(20_000_000 + index));
    assert.equal(read('', ...many).length, CODES_MAX);
  });

  it('leave ordinary subjects alone', () => {
    for (const subject of ['{confirm} your order', '{confirm:tomorrow}', 'Please confirm: 2AAAAAAA']) {
      assert.deepEqual(read(subject), []);
      assert.equal(removeCommands(subject, new Set(['secure'])), subject);
    }
  });

  it('cannot be smuggled past the removal by nesting', () => {
    assert.equal(removeCommands('A {confirm:2AAA{secure}AAAA}', new Set(['secure'])), 'A');
  });

  it('are no misspelling of a similar command', () => {
    const commands = { secure: ['conf'], mistyped: ['~secure'] };
    const match = (subject: string) => [...commandFacts(findCommandCandidates(subject), commands).commands];
    assert.deepEqual(match('{confi} Results'), ['mistyped']);
    assert.deepEqual(match('{confirm:2AAAAAAA} Results'), []);
  });
});
