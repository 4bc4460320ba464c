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
  for (const { subject, commands, cleanedSubject } of [
    { subject: 'Results #Secure', commands: 'hash', cleanedSubject: 'Results' },
    { subject: '#secure# Results', commands: 'hash', cleanedSubject: 'Results' },
    { subject: 'Results#secure#42', commands: 'hash', cleanedSubject: 'Results42' },
    { subject: '#secured #encrypt #42', commands: '', cleanedSubject: '#secured #encrypt #42' },
    { subject: '[urgent, PDF] Results', commands: 'list', cleanedSubject: '[urgent] Results' },
    { subject: '[PDF, PW : a,b:c ] Results', commands: 'list,value', cleanedSubject: 'Results' },
    { subject: '[PW:ab[c] Results', commands: 'value', cleanedSubject: 'Results' },
    { subject: 'Results [pw:secret', commands: 'value', cleanedSubject: 'Results' },
    { subject: '[Ticket: 4 [pdf]] Results', commands: 'list', cleanedSubject: '[Ticket: 4 ] Results' },
    { subject: '[Ticket: 4, pdfs] Results', commands: '', cleanedSubject: '[Ticket: 4, pdfs] Results' },
  ] as const) {
    assert.equal(parseCommands(subject), commands, subject);
    assert.equal(removeCommands(subject, WORDS), cleanedSubject, subject);
  }
});

it('leaves no keyword behind when it removes the keywords from a random subject', () => {
  const random = seededRandom(17);
  const parts = ['#', 'secure', '[', ']', 'pdf', 'pw', ':', ',', ' ', '#secure', '[pdf]'];
  for (let round = 0; round < 5000; round++) {
    const subject = Array.from({ length: 10 }, () => parts[Math.floor(random() * parts.length)]).join('');
    assert.equal(parseCommands(removeCommands(subject, WORDS)), '', subject);
  }
});

it('needs rule set schema 4 for a # keyword, because older gateways would ignore it', () => {
  assert.equal(ruleSetSchemaVersion({ version: 1, commands: { secure: '#secure' }, rules: [] }), 4);
});

it('warns about a # keyword of more than one word', () => {
  assert.deepEqual(commandWarnings({ secure: '#secure' }), []);
  assert.match(commandWarnings({ secure: '#send secure' })[0]?.message ?? '', /one word after #/);
});
