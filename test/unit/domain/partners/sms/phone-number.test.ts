/** Mobile numbers as people type them: alone, in a subject, and in a directory. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { removeCommands } from '#domain/formats/mime/subject.ts';
import { findNumberSource, findRecordFromOtherSenders } from '#domain/partners/sms/number-source.ts';
import { maskPhoneNumber, parsePhoneNumber } from '#domain/partners/sms/phone-number.ts';
import { type PhoneRecord, phoneRecordDecider } from '#domain/partners/sms/phone-record.ts';
import { smsSettingsSchema } from '#domain/partners/sms/sms-settings.ts';
import { parseSubjectNumber, SMS_COMMAND_WORDS } from '#domain/partners/sms/subject-command.ts';
import { UNLISTED } from '#domain/policy/facts.ts';

const NUMBER = '+41791234567';
const settings = smsSettingsSchema.parse({ defaultCountry: '41', countries: ['41'] });

it('reads the usual ways of writing a number', () => {
  const spellings = [
    '+41 79 123 45 67',
    '0041 79 123 45 67',
    '+41 (0)79 123-45-67',
    '079/123.45.67',
    '\u202a+41\u00a079\u20111234567\u202c',
    '＋４１７９１２３４５６７',
  ];
  for (const text of spellings) assert.equal(parsePhoneNumber(text, '41'), NUMBER, text);
  assert.equal(parsePhoneNumber('1 (202) 555-0123', '1'), '+12025550123');
  assert.equal(parsePhoneNumber('+353 (0)85 123 4567', null), '+353851234567');
  assert.equal(parsePhoneNumber('+225 07 12 34 56 78', null), '+2250712345678');
  assert.equal(parsePhoneNumber('06 20 123 4567', '36'), '+36201234567');
  assert.equal(parsePhoneNumber('612 34 56 78', '34'), '+34612345678');
});

it('masks all but the country code and the last two digits', () => {
  assert.equal(maskPhoneNumber(NUMBER), '+41 ••• ••67');
});

it('rejects an incomplete or ambiguous number instead of guessing', () => {
  const ambiguous = [
    '',
    'No',
    '41791234567',
    '4.17912E+10',
    '+41 79',
    '+41 79 123 45 6',
    '+44 7700 9001234',
    '+41791234567 x12',
    '079 123 45 67 / 078 123 45 67',
    '+0791234567',
  ];
  for (const text of ambiguous) assert.equal(parsePhoneNumber(text, '41'), null, text);
  assert.equal(parsePhoneNumber('079 123 45 67', null), null);
  // A spreadsheet drops the plus sign.
  for (const text of ['34612345678', '4520123456', '48512345678'])
    assert.equal(parsePhoneNumber(text, text.slice(0, 2)), null, text);
});

it('finds and removes an SMS command in a subject, and rejects conflicting numbers or a country that is not allowed', () => {
  for (const command of [
    '{sms=+41 79 123 45 67}',
    '{ SMS = 079 123 45 67 }',
    '[sms:+41791234567]',
    '[SMS: +41 (0)79 123 45 67]',
  ]) {
    assert.deepEqual(
      parseSubjectNumber(`Will ${command}`, settings),
      { kind: 'number', number: NUMBER },
      command,
    );
    assert.equal(removeCommands(`Will ${command}`, new Set(SMS_COMMAND_WORDS)), 'Will');
  }
  assert.equal(parseSubjectNumber('Fax, SMS: 079 123 45 67', settings), null);
  assert.deepEqual(parseSubjectNumber('{sms=0791234567} [sms:0781234567]', settings), { kind: 'invalid' });
  assert.deepEqual(parseSubjectNumber('{sms=+447700900123}', settings), { kind: 'country-not-allowed' });
});

it("prefers an operator's number to the directory's, and that to a sender's", () => {
  const record = (givenBy: PhoneRecord['givenBy']) => ({ country: '41', givenBy }) as PhoneRecord;
  const fromSender = record({ sender: 'alice@example.org', spoolId: '1' });
  const directoryEntry = { attributes: { Mobile: ['none', '079 123 45 67'] }, groups: [] };
  assert.equal(findNumberSource(settings, record(null), directoryEntry).kind, 'record');
  assert.deepEqual(findNumberSource(settings, fromSender, directoryEntry), {
    kind: 'directory',
    number: NUMBER,
    country: '41',
  });
  assert.equal(findNumberSource(settings, fromSender, UNLISTED).kind, 'record');
  assert.equal(findNumberSource(settings, null, UNLISTED).kind, 'no-number');
});

it("uses a sender's number only for the senders who gave it, and an operator's for all", () => {
  let record: PhoneRecord | null = null;
  function giveNumber(sender: string | null, nonce: string): string {
    const givenBy = sender === null ? null : { sender, spoolId: '1' };
    const command = {
      type: 'SetPhoneNumber',
      secret: { nonce } as never,
      country: '41',
      givenBy,
      at: 1,
    } as const;
    const decision = phoneRecordDecider.decide(command, record);
    if (decision.kind === 'refused') return decision.refusal;
    record = decision.events.reduce(phoneRecordDecider.evolve, record);
    return 'stored';
  }
  const alice = 'Alice@example.org';
  const bob = 'bob@example.org';
  const allowedSenders = () =>
    [alice, bob, null].filter(
      (sender) => !findRecordFromOtherSenders(findNumberSource(settings, record, UNLISTED), sender),
    );
  giveNumber(alice.toLowerCase(), 'first');
  assert.equal(giveNumber(bob, 'other'), 'already-known');
  assert.deepEqual(allowedSenders(), [alice]);
  giveNumber(bob, 'first');
  assert.deepEqual(allowedSenders(), [alice, bob]);
  giveNumber(null, 'corrected');
  assert.equal(giveNumber(bob, 'corrected'), 'already-known');
  assert.deepEqual(allowedSenders(), [alice, bob, null]);
});
