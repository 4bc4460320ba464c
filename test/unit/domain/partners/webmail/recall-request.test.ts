/** What counts as a sender's request: the beginning of a reply, a recall from Outlook, and the expiry command. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseHeader } from '#domain/formats/mime/header.ts';
import { parseExpiryDays } from '#domain/partners/webmail/expiry-command.ts';
import { findRecalledTopic, subjectTopic } from '#domain/partners/webmail/outlook-recall.ts';
import { parseRequestedChange, stripMarkup } from '#domain/partners/webmail/recall-request.ts';

describe('a reply', () => {
  for (const text of [
    'take back',
    'Take back, please!',
    '\r\n\r\n“Zurückholen”\r\n\r\n> …',
    'TERUGHALEN',
    'Please take back this message, wrong recipient!',
    'Hi,\r\n\r\nplease take it back',
    'Recall',
    'Good morning,\r\n\r\ncould you please take this back?',
    'URGENT: I need to recall this',
    'Bitte die Nachricht zurückholen',
    'Diese E-Mail bitte zurückrufen',
    'Graag dit bericht terughalen',
    'Bitte zurückholen',
    'Merci de reprendre ce message',
    ' « reprendre »',
  ])
    it(`recalls the message if it says ${JSON.stringify(text)}`, () =>
      assert.deepEqual(parseRequestedChange(text), { action: 'recall' }));
  it('is also understood in HTML', () => {
    const html =
      '<html><head><style>p{margin:0}</style></head><body><p>Zur&uuml;ckholen</p><p>Alice</p></body>';
    assert.deepEqual(parseRequestedChange(stripMarkup(html)), { action: 'recall' });
    for (const text of ['Zur&#252;ckholen', 'I&#39;d like to recall it', '&#xA0;Recall'])
      assert.deepEqual(parseRequestedChange(stripMarkup(`<p>${text}</p>`)), { action: 'recall' }, text);
    assert.deepEqual(parseRequestedChange(stripMarkup('Retirer l&rsquo;acc&egrave;s')), {
      action: 'withdraw',
    });
  });
  for (const text of [
    'Thank you!',
    'Please do not take back',
    'Bitte nicht zurückholen',
    'Recalling our talk',
    'Could you not recall it',
    'Die Nachricht bitte nicht zurückholen',
    'Email recall is a fine thing',
    'Reprendrez-vous ?',
    '',
    '> take back',
    'Withdrawal is not needed',
    'expire 2 weeks',
    'expires 31.12.',
    'expire 0',
  ])
    it(`requests nothing if it says ${JSON.stringify(text)}`, () =>
      assert.equal(parseRequestedChange(text), null));
});

it('a reply withdraws access or sets an expiry', () => {
  for (const text of ['Please withdraw access', 'Bitte den Zugriff entziehen', 'Toegang intrekken'])
    assert.deepEqual(parseRequestedChange(text), { action: 'withdraw' }, text);
  for (const text of ['expire 7', 'Expire in 7 days, please', 'Ablauf: 7 Tage', 'expire 7\r\n\r\nAlice'])
    assert.deepEqual(parseRequestedChange(text), { action: 'expire', days: 7 }, text);
});

it('the expiry command takes a number of days', () => {
  assert.equal(parseExpiryDays('A {expires=7}'), 7);
  assert.equal(parseExpiryDays('{Ablauf = 3 Tage} B'), 3);
  assert.equal(parseExpiryDays('{expires=2 weeks}'), 'invalid');
  assert.equal(parseExpiryDays('{expires=0}'), 'invalid');
  assert.equal(parseExpiryDays('expires=7'), null);
});

describe('a recall from Outlook', () => {
  const topic = (subject: string, text: string, fields = 'To: mia@client.example\r\n') =>
    findRecalledTopic(parseHeader(Buffer.from(`${fields}\r\n`), 0)!, subject, () => text);

  it('has the same topic as the original message, ignoring reply prefixes', () => {
    const text = 'Lee, Ann would like to recall the message, "Case: 17".';
    assert.equal(topic('Recall: Case: 17', text), subjectTopic('RE: AW: Case:  17'));
    assert.equal(topic('Rückruf: Akte', 'Ann Lee möchte die Nachricht "Akte" zurückrufen.'), 'akte');
  });

  it('is recognised in any language by the field that Exchange adds', () => {
    assert.equal(topic('撤回: Akte', '', 'X-CallingTelephoneNumber: IPM.Note\r\n'), 'akte');
  });

  it('is not recognised by its subject alone', () => {
    assert.equal(topic('Rückruf: Akte', 'Bitte rufen Sie mich dazu an.'), null);
    assert.equal(topic('Recall: brake hoses', 'The manufacturer has issued a recall.'), null);
    assert.equal(topic('Voice mail: Akte', '', 'X-CallingTelephoneNumber: 0301234\r\n'), null);
  });
});

it('ignores the subject prefixes that Outlook drops from a recall', () => {
  for (const subject of ['SV: March', 'VAT: March', 'AW: WG: March'])
    assert.equal(subjectTopic(subject), 'march');
  assert.equal(subjectTopic('Lease: March'), 'lease: march');
});
