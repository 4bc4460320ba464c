/** A reply to a notice recalls the message only if it begins with the request. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isRecallRequest } from '#domain/partners/pdf/recall-request.ts';

describe('a reply recalls a message', () => {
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
    it(`with ${JSON.stringify(text)}`, () => assert.ok(isRecallRequest(text, false)));
  it('in HTML', () => {
    const html =
      '<html><head><style>p{margin:0}</style></head><body><p>Zur&uuml;ckholen</p><p>Alice</p></body>';
    assert.ok(isRecallRequest(html, true));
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
  ])
    it(`not with ${JSON.stringify(text)}`, () => assert.ok(!isRecallRequest(text, false)));
});
