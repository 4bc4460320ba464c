/**
 * Meeting requests as Outlook, Google and Thunderbird write them arrive with everything that a calendar needs to accept
 * them.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { readByPython } from '#test/support/mail-reader.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const METHODS = ['REQUEST', 'CANCEL', 'REPLY'] as const;

const calendarText = (method: string): string =>
  [
    'BEGIN:VCALENDAR',
    'PRODID:-//test//invitation//EN',
    'VERSION:2.0',
    `METHOD:${method}`,
    'BEGIN:VEVENT',
    'UID:040000008200E00074C5B7101A82E008@example.org',
    'DTSTART:20261221T090000Z',
    'DTEND:20261221T100000Z',
    'SUMMARY:Übergabe',
    `ORGANIZER;CN=Alice:mailto:${alice}`,
    `ATTENDEE;PARTSTAT=NEEDS-ACTION;RSVP=TRUE;CN="Bob":mailto:${bob}`,
    'END:VEVENT',
    'END:VCALENDAR',
    '',
  ].join('\r\n');

const base64 = (text: string): string => Buffer.from(text).toString('base64').replace(/.{76}/g, '$&\r\n');
const part = (type: string, body: string, ...fields: string[]): string =>
  [`Content-Type: ${type}`, ...fields, '', body].join('\r\n');
const multipartPart = (kind: string, boundary: string, ...parts: string[]): string =>
  part(
    `multipart/${kind}; boundary="${boundary}"`,
    `${parts.map((entity) => `--${boundary}\r\n${entity}\r\n`).join('')}--${boundary}--\r\n`,
  );
const BASE64 = 'Content-Transfer-Encoding: base64';
const html = part('text/html; charset="utf-8"', '<p>A meeting</p>');
const plain = part('text/plain; charset="utf-8"', 'A meeting');
const icsAttachment = (text: string): string =>
  part(
    'application/ics; name="invite.ics"',
    base64(text),
    'Content-Disposition: attachment; filename="invite.ics"',
    BASE64,
  );

/** The MIME entity, by mail client. */
const FORMS: Readonly<Record<string, (method: string) => string>> = {
  Outlook: (method) =>
    multipartPart(
      'alternative',
      '_000_AM0PR01MB1234_',
      plain,
      html,
      part(`text/calendar; charset="utf-8"; method=${method}`, base64(calendarText(method)), BASE64),
    ),
  Google: (method) =>
    multipartPart(
      'mixed',
      '000000000000aa01',
      multipartPart(
        'alternative',
        '000000000000aa02',
        plain,
        html,
        part(
          `text/calendar; charset="UTF-8"; method=${method}`,
          calendarText(method),
          'Content-Transfer-Encoding: 8bit',
        ),
      ),
      icsAttachment(calendarText(method)),
    ),
  Thunderbird: (method) =>
    multipartPart(
      'mixed',
      '------------sinikael-1',
      multipartPart(
        'alternative',
        '------------sinikael-2',
        plain,
        part(`text/calendar; method=${method}; charset=UTF-8`, base64(calendarText(method)), BASE64),
      ),
      icsAttachment(calendarText(method)),
    ),
};

const invitation = (entity: string, subject = 'Handover'): string =>
  Buffer.from(
    `From: Alice <${alice}>\r\nTo: ${bob}\r\nSubject: ${subject}\r\nMIME-Version: 1.0\r\n${entity}`,
  ).toString('latin1');

let stage: SendingStage;
let partner: OpensslPartner;
before(async () => {
  stage = await sendingStage();
  partner = opensslPartner(bob);
  await stage.importCertificate(partner.certificate);
});
after(async () => {
  partner?.remove();
  await stage?.stop();
});

const protectRule = {
  name: 'out',
  when: { always: true },
  passes: [{ actions: [{ do: 'sign' }, { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' }] }],
};
const secureRule = { ...protectRule, name: 'secure', when: { command: 'secure' } };
const publishWithSetting = (meetingRequests?: string): Promise<void> =>
  stage.publish({
    commands: { secure: 'secure' },
    rules: [secureRule, protectRule],
    ...(meetingRequests && { meetingRequests }),
  });

async function sendAndReceive(message: string): Promise<string> {
  const { mails } = await stage.send(message, [bob]);
  assert.equal(mails.length, 1);
  return mails[0]!.bytes.toString('latin1');
}

/** A calendar looks for exactly this part, and reads the whole event. */
function assertCalendarIntact(message: string, method: string): void {
  assert.match(message, new RegExp(`^Content-Type: text/calendar;.*?method="?${method}\\b`, 'ms'));
  const parsedMessage = readByPython([Buffer.from(message, 'latin1')])[0]!;
  const calendars = parsedMessage.texts.filter((text) => text.includes('BEGIN:VCALENDAR'));
  assert.equal(calendars.length, 1);
  assert.equal(calendars[0]!.replace(/\r?\n/g, '\r\n').trim(), calendarText(method).trim());
}

describe('meeting requests', () => {
  it('are sent according to their setting, intact in every form and method', async () => {
    const cases = Object.entries(FORMS).flatMap(([program, form]) =>
      METHODS.map((method) => ({ name: `${program} ${method}`, method, entity: form(method) })),
    );
    await publishWithSetting('untouched');
    for (const { name, method, entity } of cases) {
      const untouched = await sendAndReceive(invitation(entity));
      assert.ok(untouched.includes(Buffer.from(entity).toString('latin1')), `${name}: unchanged`);
      assertCalendarIntact(untouched, method);
    }
    await publishWithSetting('signed');
    for (const { name, method, entity } of cases) {
      const signed = await sendAndReceive(invitation(entity));
      assert.match(signed, /^Content-Type: multipart\/signed/m, name);
      assertCalendarIntact(signed, method);
      partner.file('in.eml', Buffer.from(signed, 'latin1'));
      partner.run(['cms', '-verify', '-noverify', '-in', 'in.eml', '-out', 'content']);
    }
  });

  it('are protected like other mail without the setting, and when the sender gives a command', async () => {
    const request = FORMS.Outlook!('REQUEST');
    for (const setting of [undefined, 'encrypted']) {
      await publishWithSetting(setting);
      assert.match(await sendAndReceive(invitation(request)), /smime-type=enveloped-data/);
    }
    await publishWithSetting('untouched');
    assert.match(await sendAndReceive(invitation(request, '{secure} Handover')), /smime-type=enveloped-data/);
    const ordinary = await sendAndReceive(invitation(plain));
    assert.match(ordinary, /smime-type=enveloped-data/, 'other messages are not affected');
  });

  it('have the attendee who forwards them as their author, not their organiser', async () => {
    await publishWithSetting('signed');
    const boss = 'boss@example.org';
    const readAuthor = async (entity: string, sender: string, mailFrom: string): Promise<string | null> => {
      const message = invitation(entity).replace(/^From: .*/, `From: ${boss}\r\nSender: ${sender}`);
      return (await stage.send(message, [bob], mailFrom)).mail.facts.author;
    };
    const request = FORMS.Outlook!('REQUEST');
    assert.equal(await readAuthor(request, alice, alice), alice);
    assert.equal(
      await readAuthor(multipartPart('mixed', 'outer', request, icsAttachment('x')), alice, alice),
      alice,
    );
    assert.equal(await readAuthor(request, 'new@example.org', 'new@example.org'), 'new@example.org');
    assert.equal(await readAuthor(request, alice, boss), null);
    assert.equal(await readAuthor(request, 'notification@calendar.example', boss), boss);
    assert.equal(
      await readAuthor(plain, alice, alice),
      boss,
      'a delegate writes other messages for the boss',
    );
  });

  it('arrive with their calendar part intact when a partner has encrypted them', async () => {
    await publishWithSetting();
    await stage.publish({
      rules: [
        {
          name: 'in',
          when: { direction: 'incoming' },
          passes: [{ actions: [{ do: 'decrypt' }, { do: 'verify' }] }],
        },
        protectRule,
      ],
    });
    const { encryption } =
      stage.models.users.findEnrolled(alice)?.smime ?? assert.fail('the user was not provisioned');
    const der = Buffer.from(stage.models.certificates.get(encryption.certificate)!.facts.der, 'base64url');
    partner.file('alice.der', der);
    partner.run(['x509', '-inform', 'DER', '-in', 'alice.der', '-out', 'alice.pem']);
    for (const form of Object.values(FORMS)) {
      const args = [
        'cms',
        '-encrypt',
        '-binary',
        '-aes256',
        '-from',
        bob,
        '-to',
        alice,
        '-subject',
        'x',
        'alice.pem',
      ];
      const encrypted = partner.run(args, form('REQUEST')).toString('latin1');
      const { mails } = await stage.send(encrypted, [alice], bob, 'outside');
      assertCalendarIntact(mails[0]!.bytes.toString('latin1'), 'REQUEST');
    }
  });
});
