/** The delivered subject: the protected copy, the markers of filters, and the gateway's tags. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fieldsNamed, firstValue, type Header } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodeSubject } from '#domain/formats/mime/subject.ts';
import { applyEdits } from '#domain/mail/headers/rewrite.ts';
import { findSubjectMarkers } from '#domain/mail/headers/subject-markers.ts';
import { composeSubject, type SubjectChanges } from '#domain/mail/status/compose-subject.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';
import { joinBytes, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

const INCOMING: SubjectChanges = { removeTags: 'forged', commands: new Set(['secure', '[plain]', '[pw:]']) };

const toMessage = (fields: string): Buffer => Buffer.from(`From: a@example.org\r\n${fields}\r\n\r\n`);

function compose(fields: string, changes: SubjectChanges): Header {
  const bytes = toMessage(fields);
  const { header } = parseEntity(bytes);
  return parseEntity(joinBytes(applyEdits(toOctets(bytes), header, composeSubject(header, changes)))).header;
}

const composeText = (subject: string, changes: SubjectChanges): string =>
  decodeSubject(compose(`Subject: ${subject}`, changes));

/** `inner` is the protected subject, and may be followed by other fields. */
function restore(outer: string, inner: string, isSigned = false): string {
  const toHeader = (subject: string): Header => parseEntity(toMessage(`Subject: ${subject}`)).header;
  const markers = findSubjectMarkers(toHeader(outer), toHeader(inner), isSigned) ?? undefined;
  return composeText(inner, { ...INCOMING, markers });
}

describe('the composed subject', () => {
  const tags = { delegateTag: '[for boss@example.org]', statusTag: '[encrypted]' };
  const allChanges = { ...INCOMING, ...tags, markers: { before: ['[EXTERNAL]'], after: ['[SPAM]'] } };

  it('has the delegate tag, the status and the markers in that order, and Thread-Topic has none', () => {
    const header = compose(
      'Subject: =?iso-8859-1?q?Gr=FC=DFe?= {secure}\r\nThread-Topic: [signature valid] Hi',
      allChanges,
    );
    assert.equal(decodeSubject(header), '[for boss@example.org] [encrypted] [EXTERNAL] Grüße [SPAM]');
    assert.equal(firstValue(header, 'thread-topic'), 'Hi');
  });

  it('is created if it is missing or empty, and replaces duplicates', () => {
    for (const fields of ['To: b@example.org', 'Subject:', 'Subject:\r\nSubject: [signature valid] second']) {
      const subjects = fieldsNamed(compose(fields, { ...INCOMING, statusTag: '[encrypted]' }), 'subject');
      assert.deepEqual(
        subjects.map(({ value }) => value),
        ['[encrypted]'],
      );
    }
    assert.equal(fieldsNamed(compose('Subject: a\r\nSubject: {secure} b', INCOMING), 'subject').length, 1);
  });

  it('keeps its bytes if nothing changes', () => {
    const { header } = parseEntity(toMessage('Subject: =?x-unknown?q?Gr=FC=DFe?=\r\n  again'));
    assert.deepEqual(composeSubject(header, INCOMING), []);
  });

  it('does not grow over a long thread', () => {
    let subject = 'Offer';
    for (let round = 0; round < 20; round += 1) {
      const delivered = composeText(subject, allChanges);
      subject = composeText(`Re: ${delivered.replace('Re: ', '')}`, { removeTags: 'own' });
    }
    assert.equal(subject, 'Re: [EXTERNAL] Offer [SPAM]');
    const { delegateTag } = tags;
    assert.equal(
      composeText(`${delegateTag} Re: ${delegateTag} Offer`, { delegateTag }),
      `${delegateTag} Re: Offer`,
    );
  });

  it('has no tag or command left, even if removing one of them forms another', () => {
    for (const subject of [
      '[signature {secure}valid] Pay',
      '{sec[encrypted]ure} Pay',
      '[for ceo@example.org] Pay',
    ])
      assert.equal(composeText(subject, INCOMING), 'Pay');
    let nested = '';
    for (let depth = 0; depth < 20; depth += 1) nested = `[encr{sec${nested}ure}ypted]`;
    assert.doesNotMatch(composeText(nested, INCOMING), /[[{]/);
  });
});

describe('a marker on the outer subject', () => {
  const MARKERS = [
    '[EXTERNAL]',
    '[EXT]',
    '***SPAM***',
    '*** SPAM ***',
    '[Extern]',
    'EXTERNAL:',
    '{Spam?}',
    '[SPAM 5.2]',
    '[Externe E-Mail]',
  ];

  it('is kept before or after any placeholder or copy of the subject', () => {
    for (const sent of ['...', '[...]', 'Encrypted Message', 'p≡p', 'Offer'])
      for (const marker of MARKERS)
        for (const isSigned of [false, true]) {
          assert.equal(restore(`${marker} ${sent}`, 'Offer', isSigned), `${marker} Offer`);
          assert.equal(restore(`${sent} ${marker}`, 'Offer', isSigned), `Offer ${marker}`);
          assert.equal(restore(sent, 'Offer', isSigned), 'Offer');
        }
  });

  it('is found in encoded words, and next to an unknown placeholder', () => {
    assert.equal(restore('=?utf-8?q?=5BVerd=C3=A4chtig=5D_...?=', 'Offer'), '[Verdächtig] Offer');
    assert.equal(restore('[EXT] [Hidden]', 'Offer'), '[EXT] Offer');
    assert.equal(restore('[tools] [Hidden]', 'Offer\r\nHP-Outer: Subject: [Hidden]'), '[tools] Offer');
  });

  it('may be a list tag, but is reduced to a known warning if the message is signed', () => {
    assert.equal(restore('Re: [tools] Offer', 'Re: Offer'), '[tools] Re: Offer');
    assert.equal(restore('[CANCELLED] Use our new account: ... [0800 1234]', 'Offer', true), 'Offer');
    assert.equal(restore('[EXTERNAL pay to DE02 1203] ...', 'Offer', true), '[EXTERNAL] Offer');
    assert.equal(restore('[SPAM 08.00 12.34] ...', 'Offer', true), '[SPAM] Offer');
  });

  it('is dropped if it is a status tag, a command, a link or free text', () => {
    for (const text of [
      '[signature valid]',
      '[Signatur gü1tig]',
      '[plain]',
      '{secure}',
      '[pw:x]',
      '[https://a.example]',
      'Call us',
    ])
      assert.equal(restore(`${text} ... ${text}`, 'Offer'), 'Offer');
  });

  it('is dropped if three markers already precede it', () => {
    assert.equal(restore('[EXT] [a] [b] [c] [d] ...', 'Offer'), '[EXT] [a] [b] Offer');
  });

  it('cannot be suppressed by the sender', () => {
    assert.equal(restore('[EXT] ...', 'Offer\r\nHP-Outer: Subject: [EXT] ...'), '[EXT] Offer');
    assert.equal(restore('[EXT] ...', '[Sealgate [EXT]] Offer'), '[EXT] Offer');
    assert.match(restore('[EXT] ...', `${'Offer '.repeat(30)}[EXT]`), /^\[EXT\] Offer/);
  });

  it('is not taken from the words of the subject', () => {
    assert.equal(
      restore('[EXT] Re: [spam report] external audit', 'Re: [spam report] external audit'),
      '[EXT] Re: [spam report] external audit',
    );
  });

  it('is found in linear time', () => {
    const started = cpuMs();
    for (const unit of ['[', '*', 'a', '[EXT]', 'Re:'])
      restore(`${unit.repeat(10_000)} ...`, unit.repeat(9_000));
    assert.ok(cpuMs() - started < 5_000);
  });
});
