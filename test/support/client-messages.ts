/** Messages with images, meetings and forwarded messages, in the forms that mail clients write. */
const PNG =
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
const CALENDAR = [
  'BEGIN:VCALENDAR',
  'PRODID:-//Test//EN',
  'VERSION:2.0',
  'METHOD:REQUEST',
  'BEGIN:VEVENT',
  'UID:meeting-1@example.org',
  'DTSTAMP:20261120T080000Z',
  'DTSTART:20261201T090000Z',
  'DTEND:20261201T100000Z',
  'SUMMARY:Plan für 2027',
  'ORGANIZER:mailto:alice@example.org',
  'ATTENDEE;RSVP=TRUE:mailto:bob@partner.example',
  'END:VEVENT',
  'END:VCALENDAR',
  '',
].join('\r\n');
const base64 = (text: string): string => Buffer.from(text).toString('base64').replace(/.{76}/g, '$&\n');
const html = (id: string): string => `<html><body><p>Hello Bob</p><img src="cid:${id}"></body></html>`;

const parts = (boundary: string, ...list: readonly string[]): string =>
  `${list.map((part) => `--${boundary}\n${part}\n`).join('')}--${boundary}--\n`;
const TEXT = 'Content-Type: text/plain; charset="us-ascii"\n\nHello Bob\n';
const alternative = (boundary: string, ...list: readonly string[]): string =>
  `Content-Type: multipart/alternative;\n\tboundary="${boundary}"\n\n${parts(boundary, ...list)}`;

/** The content header fields and the content; line endings are LF. */
export const CLIENT_MESSAGES: Readonly<Record<string, string>> = {
  'Outlook: a picture within the text': `Content-Type: multipart/related;\n\tboundary="_004_R";\n\ttype="multipart/alternative"\n\n${parts(
    '_004_R',
    alternative(
      '_000_A',
      TEXT,
      `Content-Type: text/html; charset="iso-8859-1"\nContent-Transfer-Encoding: quoted-printable\n\n${html('image001.png@01DC1234.5678ABCD').replaceAll('=', '=3D')}\n`,
    ),
    `Content-Type: image/png; name="image001.png"\nContent-Description: image001.png\nContent-Disposition: inline; filename="image001.png"; size=70;\n\tcreation-date="Fri, 20 Nov 2026 08:00:00 GMT"\nContent-ID: <image001.png@01DC1234.5678ABCD>\nContent-Transfer-Encoding: base64\n\n${PNG}\n`,
  )}`,
  'Outlook: a meeting request': alternative(
    '_000_M',
    TEXT,
    `Content-Type: text/html; charset="utf-8"\nContent-Transfer-Encoding: base64\n\n${base64('<p>Hello Bob</p>')}\n`,
    `Content-Type: text/calendar; charset="utf-8"; method=REQUEST\nContent-Transfer-Encoding: base64\n\n${base64(CALENDAR)}\n`,
  ),
  'Apple Mail: a picture within the text': alternative(
    'Apple-Mail=_A',
    'Content-Transfer-Encoding: 7bit\nContent-Type: text/plain;\n\tcharset=us-ascii\n\nHello Bob\n',
    `Content-Type: multipart/related;\n\ttype="text/html";\n\tboundary="Apple-Mail=_B"\n\n${parts(
      'Apple-Mail=_B',
      `Content-Transfer-Encoding: 7bit\nContent-Type: text/html;\n\tcharset=us-ascii\n\n${html('8E4A-44@home')}\n`,
      `Content-Transfer-Encoding: base64\nContent-Disposition: inline;\n\tfilename=dot.png\nContent-Type: image/png;\n\tx-unix-mode=0644;\n\tname="dot.png"\nContent-Id: <8E4A-44@home>\n\n${PNG}\n`,
    )}`,
  ),
  'Gmail: a meeting request, twice': `Content-Type: multipart/mixed; boundary="000000000000a"\n\n${parts(
    '000000000000a',
    alternative(
      '000000000000b',
      'Content-Type: text/plain; charset="UTF-8"; format=flowed; delsp=yes\nContent-Transfer-Encoding: base64\n\nSGVsbG8gQm9i\n',
      'Content-Type: text/html; charset="UTF-8"\nContent-Transfer-Encoding: quoted-printable\n\n<p>Hello Bob</p>\n',
      `Content-Type: text/calendar; charset="UTF-8"; method=REQUEST\nContent-Transfer-Encoding: 8bit\n\n${CALENDAR.replaceAll('\r', '')}\n`,
    ),
    `Content-Type: application/ics; name="invite.ics"\nContent-Disposition: attachment; filename="invite.ics"\nContent-Transfer-Encoding: base64\n\n${base64(CALENDAR)}\n`,
  )}`,
  'Gmail: a picture within the text': `Content-Type: multipart/related; boundary="000000000000c"\n\n${parts(
    '000000000000c',
    alternative(
      '000000000000d',
      'Content-Type: text/plain; charset="UTF-8"\n\nHello Bob [image: dot.png]\n',
      `Content-Type: text/html; charset="UTF-8"\nContent-Transfer-Encoding: quoted-printable\n\n${html('ii_mabc123').replaceAll('=', '=3D')}\n`,
    ),
    `Content-Type: image/png; name="dot.png"\nContent-Disposition: inline; filename="dot.png"\nContent-Transfer-Encoding: base64\nContent-ID: <ii_mabc123>\nX-Attachment-Id: ii_mabc123\n\n${PNG}\n`,
  )}`,
  'Thunderbird: a forwarded mail with a picture': `Content-Type: multipart/mixed; boundary="------------T1"\nContent-Language: en-US\n\nThis is a multi-part message in MIME format.\n${parts(
    '------------T1',
    'Content-Type: text/plain; charset=UTF-8; format=flowed\nContent-Transfer-Encoding: 7bit\n\nHello Bob\n',
    `Content-Type: message/rfc822; charset=UTF-8; name="Old letter.eml"\nContent-Disposition: attachment; filename="Old letter.eml"\nContent-Transfer-Encoding: 7bit\n\nFrom: Carl <carl@example.org>\nTo: alice@example.org\nSubject: Old letter\nMIME-Version: 1.0\n${alternative(
      '------------T2',
      TEXT,
      `Content-Type: multipart/related; boundary="------------T3"\n\n${parts(
        '------------T3',
        `Content-Type: text/html; charset=UTF-8\nContent-Transfer-Encoding: 7bit\n\n${html('part1.abc@example.org')}\n`,
        `Content-Type: image/png; name="dot.png"\nContent-Disposition: inline; filename="dot.png"\nContent-Id: <part1.abc@example.org>\nContent-Transfer-Encoding: base64\n\n${PNG}\n`,
      )}`,
    )}`,
  )}`,
};
