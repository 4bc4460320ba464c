/** The message properties that rules can test. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodeSubject, removeCommands, wordsInBraces } from '#domain/formats/mime/subject.ts';
import { extractMessageProperties } from '#domain/mail/properties.ts';
import { detectProtection, findProtections } from '#domain/mail/structure/protection-kind.ts';
import { fixture, fixtureNames, mail, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

const extractProperties = (bytes: Buffer) => extractMessageProperties(toOctets(bytes), parseEntity(bytes));
const fixtureProperties = (name: string) => extractProperties(fixture(name));
const getKinds = (bytes: Buffer) =>
  findProtections(toOctets(bytes), parseEntity(bytes)).map((p) => `${p.technology} ${p.kind}`);

describe('the properties of a message', () => {
  it('include its size, subject and Message-ID', () => {
    const mixed = fixtureProperties('utf8-8bit.eml');
    assert.equal(mixed.subject, 'Grüße');
    assert.equal(mixed.messageId, '<2@example.com>');
    assert.equal(mixed.sizeBytes, fixture('utf8-8bit.eml').length);
    assert.equal(fixtureProperties('no-body.eml').messageId, null);
    assert.equal(extractProperties(mail('\nx')).subject, '');
  });
  it('include its attachments, with decoded names and types', () => {
    assert.deepEqual(fixtureProperties('outlook-mixed.eml').attachments, [
      { name: 'Übersicht.xls', type: 'application/vnd.ms-excel' },
    ]);
    assert.deepEqual(fixtureProperties('apple-rfc2231.eml').attachments, []); // An inline image.
    assert.deepEqual(fixtureProperties('tnef.eml').attachments, [
      { name: 'winmail.dat', type: 'application/ms-tnef', isPackage: true, isOpaque: true },
    ]);
    assert.deepEqual(fixtureProperties('nested-forward.eml').attachments, [
      { name: 'Original.eml', type: 'message/rfc822' },
      { name: '', type: 'message/rfc822' },
    ]);
    const file = 'Content-Disposition: attachment; filename=tool.exe\nContent-Type: application/x-a\n\nx';
    const inner = `Content-Type: multipart/mixed; boundary=c\n\n--c\n\nhello\n--c\n${file}\n--c--`;
    const forwarded = `Content-Type: multipart/mixed; boundary=b\n\n--b\nContent-Type: message/rfc822\n\n${inner}\n--b--`;
    assert.deepEqual(extractProperties(mail(forwarded)).attachments, [
      { name: '', type: 'message/rfc822' },
      { name: 'tool.exe', type: 'application/x-a', isInside: true },
    ]);
    assert.deepEqual(fixtureProperties('signed-smime.eml').attachments, []);
    assert.deepEqual(fixtureProperties('encrypted-smime.eml').attachments, []);
    assert.deepEqual(fixtureProperties('calendar.eml').attachments, []);
    assert.deepEqual(
      extractProperties(mail('Content-Type: text/plain; name="..\\\\..\\\\a\u0000.txt"\n\nx')).attachments,
      [{ name: '..\\..\\a.txt', type: 'text/plain' }],
    );
  });
  it('include priority and sensitivity', () => {
    const mixed = fixtureProperties('outlook-mixed.eml');
    assert.equal(mixed.priority, 'high');
    assert.equal(mixed.sensitivity, 'company-confidential');
    const priority = (field: string) => extractProperties(mail(`${field}\n\nx`)).priority;
    for (const [field, expected] of [
      ['X-Priority: 2', 'high'],
      ['X-Priority: 5 (Lowest)', 'low'],
      ['X-Priority: 3', 'normal'],
      ['Priority: urgent', 'high'],
      ['Priority: non-urgent', 'low'],
      ['X-MSMail-Priority: Low', 'low'],
      ['Importance: normal\nX-Priority: 1', 'normal'],
      ['A: b', 'normal'],
    ] as const)
      assert.equal(priority(field), expected, field);
    assert.equal(extractProperties(mail('Sensitivity: whatever\n\nx')).sensitivity, null);
  });
  it('include its protection, as shown by its structure', () => {
    const flags = (name: string) => {
      const { isEncrypted, isSigned } = fixtureProperties(name);
      return { isEncrypted, isSigned };
    };
    assert.deepEqual(flags('plain-7bit.eml'), { isEncrypted: false, isSigned: false });
    assert.deepEqual(flags('signed-smime.eml'), { isEncrypted: false, isSigned: true });
    assert.deepEqual(flags('encrypted-smime.eml'), { isEncrypted: true, isSigned: false });
    assert.deepEqual(flags('encrypted-pgp.eml'), { isEncrypted: true, isSigned: false });
    assert.deepEqual(flags('inline-pgp.eml'), { isEncrypted: false, isSigned: true });
  });
  it('include whether it is a calendar, automatic or list message', () => {
    assert.deepEqual(
      fixtureNames.filter((name) => fixtureProperties(name).isCalendar),
      ['calendar.eml'],
    );
    assert.deepEqual(
      fixtureNames.filter((name) => fixtureProperties(name).isAutomatic),
      ['auto-reply.eml'],
    );
    assert.deepEqual(
      fixtureNames.filter((name) => fixtureProperties(name).isFromList),
      ['auto-reply.eml', 'list.eml'],
    );
    assert.equal(
      extractProperties(
        mail(
          'Content-Type: multipart/mixed; boundary=b\n\n--b\nContent-Type: message/rfc822\n\nContent-Type: text/calendar\n\nx\n--b--\n',
        ),
      ).isCalendar,
      false,
    );
  });
});

describe('the kind of protection', () => {
  it('is derived from types, parameters, names and armour', () => {
    const kind = (head: string, body = 'x') => getKinds(mail(`${head}\n\n${body}\n`));
    assert.deepEqual(kind('Content-Type: application/pkcs7-mime'), ['smime opaque']);
    assert.deepEqual(kind('Content-Type: application/x-pkcs7-mime; smime-type=Signed-Data'), [
      'smime signed',
    ]);
    assert.deepEqual(kind('Content-Type: application/pkcs7-mime; smime-type=authEnveloped-data'), [
      'smime encrypted',
    ]);
    assert.deepEqual(kind('Content-Type: application/pkcs7-mime; smime-type=compressed-data'), [
      'smime compressed',
    ]);
    assert.deepEqual(kind('Content-Type: application/octet-stream; name=smime.P7M'), ['smime opaque']);
    assert.deepEqual(kind('Content-Type: application/octet-stream; name=report.pdf'), []);
    assert.deepEqual(kind('Subject: x', 'Hello,\n-----BEGIN PGP MESSAGE-----'), ['openpgp inline-encrypted']);
    assert.deepEqual(kind('Subject: x', '> -----BEGIN PGP MESSAGE-----'), []);
    assert.deepEqual(
      kind(
        'Content-Transfer-Encoding: base64',
        Buffer.from('-----BEGIN PGP SIGNED MESSAGE-----\n').toString('base64'),
      ),
      ['openpgp inline-signed'],
    );
    assert.deepEqual(kind('Content-Type: text/html', '-----BEGIN PGP MESSAGE-----'), []);
    assert.deepEqual(
      kind(
        'Content-Type: multipart/signed; boundary=x',
        '--x\n\na\n--x\nContent-Type: application/pgp-signature\n\nb\n--x--',
      ),
      ['openpgp signed'],
    );
    assert.deepEqual(
      kind('Content-Type: multipart/signed; protocol="x/y"; boundary=x', '--x\n\na\n--x--'),
      [],
    );
    assert.deepEqual(
      kind(
        'Content-Type: multipart/encrypted; boundary=x',
        '--x\nContent-Type: application/pgp-encrypted\n\na\n--x--',
      ),
      ['openpgp encrypted'],
    );
    assert.deepEqual(
      kind('Content-Type: multipart/encrypted; protocol=x/y; boundary=x', '--x\n\na\n--x--'),
      [],
    );
  });
  it('can be determined for one entity or for the whole message', () => {
    const nested = mail(
      'Content-Type: multipart/mixed; boundary=b\n\n--b\n\nhi\n--b\nContent-Type: application/pkcs7-mime; smime-type=enveloped-data\n\nMIA=\n--b--\n',
    );
    assert.equal(detectProtection(toOctets(nested), parseEntity(nested)), null);
    assert.deepEqual(getKinds(nested), ['smime encrypted']);
    assert.deepEqual(getKinds(fixture('inline-pgp.eml')), ['openpgp inline-signed']);
  });
});

describe('commands in a subject', () => {
  it('are words in braces', () => {
    assert.deepEqual(wordsInBraces('{Send_Keys} Offer { encrypt }'), ['send_keys', 'encrypt']);
    assert.deepEqual(wordsInBraces('{} { } {a{b}} {unclosed'), ['b']);
    assert.deepEqual(wordsInBraces(`{${'x'.repeat(61)}}`), []);
  });
  it('are removed without changing anything else', () => {
    const commands = new Set(['encrypt', 'send keys']);
    assert.equal(removeCommands('{encrypt} Offer  {Send Keys} for {you}', commands), 'Offer for {you}');
    assert.equal(removeCommands('Offer  for {you}', commands), 'Offer  for {you}');
    assert.equal(removeCommands('{ENCRYPT}', commands), '');
    assert.equal(removeCommands('Re: AW: {encrypt} {Encrypt} x { send  KEYS }', commands), 'Re: AW: x');
    assert.equal(
      decodeSubject(parseEntity(mail('Subject: =?utf-8?q?=7Bencrypt=7D_a=0Ab?=\n\nx')).header),
      '{encrypt} a b',
    );
  });
  it('are the same in every Unicode normalisation form', () => {
    const commands = new Set(['schlüssel']);
    assert.deepEqual(wordsInBraces('{Schlu\u0308ssel}'), ['schlüssel']);
    assert.equal(removeCommands('{Schlu\u0308ssel} x', commands), 'x');
  });
  it('are not created by removing other commands', () => {
    const commands = new Set(['encrypt']);
    assert.equal(removeCommands('{enc{encrypt}rypt} x', commands), 'x');
    const nested = `${'{enc'.repeat(50)}{encrypt}${'rypt}'.repeat(50)}`;
    assert.doesNotMatch(removeCommands(nested, commands), /[{}]/);
  });
  it('are found in linear time', () => {
    const started = process.cpuUsage(); // CPU time, so that a busy machine does not matter.
    for (const hostile of ['{', '{ ', '{a', '{ a ', '}{', '{a }']) wordsInBraces(hostile.repeat(60_000));
    assert.ok(process.cpuUsage(started).user < 5_000_000);
  });
});

describe('a request for encryption', () => {
  const withSubject = (word: string) => extractProperties(mail(`Subject: ${word}\n\nx`));

  it('is found in a subject of any charset', () => {
    for (const word of ['cp932?B?e3NlY3VyZX0=', 'ibm850?Q?=7Bsecure=7D_=81', 'utf-7?Q?+AHs-secure+AH0-'])
      assert.deepEqual(withSubject(`=?${word}?=`).commandCandidates, ['secure'], word);
  });
  it('leaves a subject readable under the charset labels of Apple Mail and Java', () => {
    const cases = { 'cp932?Q?=93=FA': '日', 'MS949?Q?=C7=D1': '한', 'ISO8859_15?Q?=A4': '€' };
    for (const [word, text] of Object.entries(cases)) assert.equal(withSubject(`=?${word}?=`).subject, text);
  });
  it('is found in other spellings of the Sensitivity field', () => {
    const sensitivity = (value: string) => extractProperties(mail(`Sensitivity: ${value}\n\nx`)).sensitivity;
    for (const value of ['Confidential', 'Company Confidential', 'CompanyConfidential'])
      assert.equal(sensitivity(value), 'company-confidential');
    assert.equal(sensitivity('Non-Confidential'), null);
  });
});
