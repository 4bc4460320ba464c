/** The messages of the client tests, and what a client must show of them. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Attachment } from '#test/support/clients/draft.ts';
import type { DisplayedMessage } from '#test/support/clients/thunderbird.ts';

export const SUBJECT = 'Angebot für Zürich';
/** Once the gateway has hidden a subject, it hides it in later messages too, so the other tests must not use it. */
export const HIDDEN_SUBJECT = 'Geheimes Angebot für Köln';
export const TEXT = 'Wir bieten 4711 € für die Prüfung.';
export const LINK = 'https://shop.example/offer';
export const HTML = `<p>Wir bieten <b>4711 €</b> für die Prüfung.</p><p><a href="${LINK}">Details</a></p>`;
export const PDF: Attachment = {
  name: 'Prüfung.pdf',
  content: Buffer.concat([
    Buffer.from('%PDF-1.4\n'),
    Buffer.from(Array.from({ length: 256 }, (_, byte) => byte)),
  ]),
};

/** One pixel. */
const PNG =
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
export const LOGO_HTML = '<img src="cid:logo@example.org">';
export const LOGO_PART =
  'Content-Type: image/png\r\nContent-ID: <logo@example.org>\r\nContent-Disposition: inline\r\n' +
  `Content-Transfer-Encoding: base64\r\n\r\n${PNG}\r\n`;

export const textPart = (text: string, subtype: 'plain' | 'html' = 'plain'): string =>
  `Content-Type: text/${subtype}; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n\r\n` +
  `${text.replace(/\r?\n/g, '\r\n')}\r\n`;

const pdfPart = ({ name, content }: Attachment): string =>
  `Content-Type: application/pdf\r\nContent-Disposition: attachment; filename*=utf-8''${encodeURIComponent(name)}\r\n` +
  `Content-Transfer-Encoding: base64\r\n\r\n${content.toString('base64').replace(/.{76}/g, '$&\r\n')}\r\n`;

export function multipart(subtype: string, ...parts: readonly string[]): string {
  const boundary = randomUUID();
  const body = parts.map((part) => `--${boundary}\r\n${part}\r\n`).join('');
  return `Content-Type: multipart/${subtype}; boundary="${boundary}"\r\n\r\n${body}--${boundary}--\r\n`;
}

/** Text and HTML with a link and a logo, and a PDF. */
const OFFER = multipart(
  'mixed',
  multipart(
    'alternative',
    textPart(TEXT),
    multipart('related', textPart(HTML + LOGO_HTML, 'html'), LOGO_PART),
  ),
  pdfPart(PDF),
);

export interface Message {
  readonly from: string;
  readonly to: string;
  readonly subject?: string;
  readonly date?: Date;
  /** The MIME entity. By default, the offer. */
  readonly content?: string;
}

export function formatMessage({
  from,
  to,
  subject = SUBJECT,
  date = new Date(),
  content = OFFER,
}: Message): string {
  return [
    `From: ${from}`,
    `To: ${to}`,
    `Subject: =?utf-8?B?${Buffer.from(subject).toString('base64')}?=`,
    `Date: ${date.toUTCString().replace('GMT', '+0000')}`,
    `Message-ID: <${randomUUID()}@client.example>`,
    'MIME-Version: 1.0',
    content,
  ].join('\r\n');
}

export type Icons = Pick<DisplayedMessage, 'technology' | 'signature' | 'encryption'>;

export const NO_ICONS: Icons = { technology: null, signature: null, encryption: null };
export const SMIME_SIGNED: Icons = { technology: 'S/MIME', signature: 'ok', encryption: null };
export const SMIME_ENCRYPTED: Icons = { technology: 'S/MIME', signature: null, encryption: 'ok' };
export const SMIME_BOTH: Icons = { technology: 'S/MIME', signature: 'ok', encryption: 'ok' };
export const OPENPGP_SIGNED: Icons = { technology: 'OpenPGP', signature: 'verified', encryption: null };
export const OPENPGP_ENCRYPTED: Icons = { technology: 'OpenPGP', signature: null, encryption: 'ok' };
export const OPENPGP_BOTH: Icons = { technology: 'OpenPGP', signature: 'verified', encryption: 'ok' };

export function assertIcons({ technology, signature, encryption }: DisplayedMessage, expected: Icons): void {
  assert.deepEqual({ technology, signature, encryption }, expected);
}

export function assertIncludes(text: string, expected: string): void {
  assert.ok(text.includes(expected), `"${expected}" is missing from:\n${text}`);
}

/** Asserts that Thunderbird shows the whole offer, and nothing else. */
export function assertOffer(displayed: DisplayedMessage, icons: Icons, expectedSubject = SUBJECT): void {
  const { subject, text, links, imageWidths, attachments } = displayed;
  assertIcons(displayed, icons);
  assert.deepEqual(
    { subject, text, links, imageWidths, attachments },
    {
      subject: expectedSubject,
      text: `${TEXT}\n\nDetails`,
      links: [LINK],
      imageWidths: [1],
      attachments: [PDF],
    },
  );
}

/** The gateway's verdict, which clients do not display. */
export function assertStatus(delivered: Buffer, expected: string): void {
  const field = /^X-Sealgate-Status:(?:.|\r\n\s)*/m.exec(delivered.toString())?.[0] ?? '';
  assert.equal(/\bstatus=([\w-]+)/.exec(field)?.[1], expected, field);
}
