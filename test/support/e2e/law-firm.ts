/** A new installation at a law firm with its own branding, and a mail client that shows its emails to a browser. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import type { CapturedMail } from '../gateway/mail-catcher.ts';
import { decodeParts, extractSubject } from '../gateway/pdf-partner.ts';
import { type WebmailStage, webmailStage } from '../gateway/webmail-stage.ts';
import type { SmsProviderMock } from '../sms/provider.ts';

const LOGO = `(() => {
  const canvas = Object.assign(document.createElement('canvas'), { width: 440, height: 96 });
  const pen = Object.assign(canvas.getContext('2d'), { fillStyle: '#6b1f33', font: '56px serif' });
  pen.fillRect(0, 4, 88, 88);
  pen.fillText('Harper Lane', 108, 68, 330);
  Object.assign(pen, { fillStyle: '#fff' }).fillText('HL', 8, 68, 72);
  return canvas.toDataURL().split(',')[1];
})()`;

/** The word in the subject that selects each rule, and the rule's actions. */
const RULES = {
  Lease: [{ do: 'encrypt', methods: ['webmail'], signIn: ['password'], otherwise: 'hold' }],
  Will: [{ do: 'encrypt', methods: ['webmail'], signIn: ['sms'], otherwise: 'hold' }],
  Appointment: [{ do: 'encrypt', methods: ['webmail'], signIn: ['password', 'email'], otherwise: 'hold' }],
  Survey: [
    { do: 'encrypt', methods: ['pdf'], otherwise: 'hold' },
    { do: 'linkFiles', above: 1 },
  ],
};

export interface LawFirm extends WebmailStage {
  /** The next email to this address whose subject matches. */
  nextEmail(to: string, subject: RegExp): Promise<CapturedMail>;
  /** The URL of the email's HTML part, whose links lead to the local webmail server. */
  display(email: CapturedMail): string;
}

/** `page` draws the logo. */
export async function lawFirm(page: Page, sms: SmsProviderMock, settings = {}): Promise<LawFirm> {
  const stage = await webmailStage({ fetch: { allowPrivate: ['127.0.0.1/32'] }, ...settings });
  const { gateway } = stage;
  try {
    const reason = 'test';
    const provider = { kind: 'http', url: `${sms.url}?to={number}&text={text}` };
    await gateway.admin.mutate('sms.set', { settings: { provider }, reason });
    const template = {
      company: 'Harper Lane LLP',
      accent: '#6b1f33',
      logo: { type: 'image/png', base64: await page.evaluate<string>(LOGO) },
      contact: { phone: '+44 20 7946 0000', address: '12 Fleet Street\nLondon EC4Y 1AA' },
    };
    await gateway.admin.mutate('pdf.setTemplate', { domain: 'example.org', template, reason });
    await stage.setWebmailPolicy({ shortPasswords: true, senderControl: true });
    await stage.publish([
      { name: 'Incoming', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'decrypt' }] }] },
      ...Object.entries(RULES).map(([name, actions]) => ({
        name,
        when: { subjectContains: name },
        passes: [{ actions }],
      })),
    ] as never);
  } catch (error) {
    await gateway.remove();
    throw error;
  }
  return {
    ...stage,
    nextEmail(to, subject) {
      const earlier = new Set(gateway.delivered);
      return gateway.arrival(to, (email) => !earlier.has(email) && subject.test(extractSubject(email)));
    },
    display(email) {
      const parts = decodeParts(email);
      const html = parts.find(({ type }) => type === 'text/html') ?? assert.fail(email.text);
      const logo = parts.find(({ type }) => type === 'image/png')?.body.toString('base64');
      const file = join(gateway.folder, `email-${gateway.delivered.indexOf(email)}.html`);
      const local = String(html.body)
        .replace(/src="cid:[^"]*"/, `src="data:image/png;base64,${logo}"`)
        .replaceAll('href="https://mail.example.org', `href="${stage.url}`);
      writeFileSync(file, local);
      return pathToFileURL(file).href;
    },
  };
}
