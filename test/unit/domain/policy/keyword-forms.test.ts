/** The forms of subject keywords that other gateways use. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findCommandCandidates, removeCommands } from '#domain/formats/mime/subject.ts';
import { commandWarnings } from '#domain/policy/commands/key-commands.ts';
import { commandFacts } from '#domain/policy/commands/subject-commands.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { seededRandom } from '#test/support/fault/seeded-random.ts';

const COMMANDS = {
  hash: ['#secure'],
  list: ['[pdf]'],
  value: ['[pw:]'],
  other: ['encrypt'],
  typo: ['~other'],
};
const WORDS = new Set(Object.values(COMMANDS).flat());
const parseCommands = (subject: string): string =>
  [...commandFacts(findCommandCandidates(subject), COMMANDS).commands].join();

it('finds and removes keywords after #, in lists and with values', () => {
  for (const [subject, commands, cleanedSubject] of [
    ['Results #Secure', 'hash', 'Results'],
    ['#secure# Results', 'hash', 'Results'],
    ['Results#secure#42', 'hash', 'Results42'],
    ['#secured #encrypt #42', '', '#secured #encrypt #42'],
    ['[urgent, PDF] Results', 'list', '[urgent] Results'],
    ['[PDF, PW : a,b:c ] Results', 'list,value', 'Results'],
    ['[PW:ab[c] Results', 'value', 'Results'],
    ['Results [pw:secret', 'value', 'Results'],
    ['[Ticket: 4 [pdf]] Results', 'list', '[Ticket: 4 ] Results'],
    ['[Ticket: 4, pdfs] Results', '', '[Ticket: 4, pdfs] Results'],
  ] as const) {
    assert.equal(parseCommands(subject), commands, subject);
    assert.equal(removeCommands(subject, WORDS), cleanedSubject, subject);
  }
});

it('leaves no keyword in any subject', () => {
  const random = seededRandom(17);
  const parts = ['#', 'secure', '[', ']', 'pdf', 'pw', ':', ',', ' ', '#secure', '[pdf]'];
  for (let round = 0; round < 5000; round++) {
    const subject = Array.from({ length: 10 }, () => parts[Math.floor(random() * parts.length)]).join('');
    assert.equal(parseCommands(removeCommands(subject, WORDS)), '', subject);
  }
});

it('keeps # keywords from gateways that would ignore them, and warns about those that cannot match', () => {
  assert.equal(ruleSetSchemaVersion({ version: 1, commands: { secure: '#secure' }, rules: [] }), 4);
  assert.deepEqual(commandWarnings({ secure: '#secure' }), []);
  assert.match(commandWarnings({ secure: '#send secure' })[0]?.message ?? '', /one word after #/);
});
