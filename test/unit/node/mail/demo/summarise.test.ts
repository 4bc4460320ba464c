/** The demo mailbox finds passwords and codes in the gateway's notifications, whatever their language. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import { buildNotice } from '#domain/mail/notices/notice.ts';
import { codeNotice } from '#domain/partners/notices/code-notice.ts';
import type { Letterhead, Notice } from '#domain/partners/notices/notice-content.ts';
import { buildSenderNotice } from '#domain/partners/webmail/sender-notice.ts';
import { summarise } from '#node/mail/demo/summarise.ts';

const LETTERHEAD: Letterhead = {
  company: 'Example Hospital',
  colour: '#123456',
  logo: null,
  contact: [],
  links: [],
  footer: '',
  mailText: '',
};

function summariseNotice(language: Language, kind: Notice['kind'], content: Notice['content']) {
  const envelope = { from: 'gateway@example.org', to: 'alice@example.org', messageId: '<1@example.org>' };
  const chunks = buildNotice({ ...envelope, language, kind, content, letterhead: LETTERHEAD, nowMs: 0 });
  return summarise(Buffer.concat(chunks));
}

for (const language of LANGUAGES) {
  it(`finds each recipient's password in ${language}`, () => {
    const passwords = [
      { recipient: 'paula@patient.example', method: 'pdf', password: '1234567890123456789012345' },
      { recipient: 'peter@patient.example', method: 'pdf', password: 'k7qm-2xwd-9hta-0vbe' },
      { recipient: 'walter@patient.example', method: 'webmail', password: '1234567890' },
    ] as const;
    const recipients = passwords.map(({ recipient, method, password }) => ({
      address: recipient,
      outcome: { kind: method, password: { kind: 'disclosed', text: password, isRenewed: false } } as const,
    }));
    const content = buildSenderNotice({
      language,
      subject: 'Results',
      sentAt: 'today',
      subjectPasswordProblem: null,
      recipients,
    });
    const summary = summariseNotice(language, 'acknowledge', content);
    assert.equal(summary.kind, 'password');
    assert.deepEqual(summary.passwords, passwords);
  });

  it(`finds the code in ${language}`, () => {
    const content = codeNotice(language, { site: 'message', code: '12345678', minutes: 10 });
    const { kind, code } = summariseNotice(language, 'signInCode', content);
    assert.equal(kind, 'code');
    assert.equal(code, '1234 5678');
  });
}
