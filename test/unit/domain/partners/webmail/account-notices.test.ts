/**
 * The notifications that external users get about their mailbox, in each language. They name the sender and the link, but
 * reveal nothing of the message.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NoticeContent } from '#domain/partners/notices/notice-content.ts';
import {
  invitationNotice,
  newMessageNotice,
  newPasswordNotice,
  twoFactorRemovedNotice,
} from '#domain/partners/webmail/notices.ts';
import { buildSenderNotice } from '#domain/partners/webmail/sender-notice.ts';

const LANGUAGES = ['en', 'de', 'nl', 'fr'] as const;
const alice = 'alice@example.org';
const mia = 'mia@client.example';
const link = 'https://mail.example.org/letters/1';

const getText = ({ text, buttons = [], details }: NoticeContent): string =>
  [text, ...buttons.map(({ url }) => url), details].join('\n');

for (const language of LANGUAGES) {
  describe(`notifications to external users, ${language}`, () => {
    it('name the person who provides the password only if a sender shares it', () => {
      const facts = { sender: alice, link, address: mia };
      const notice = newMessageNotice(language, { ...facts, password: { sharedBy: 'bob@example.org' } });
      assert.ok(
        [link, mia, alice, 'bob@example.org'].every((part) => getText(notice).includes(part)),
        getText(notice),
      );
      for (const password of ['own', 'separately'] as const) {
        const text = getText(newMessageNotice(language, { ...facts, password }));
        assert.ok(text.includes(link), text);
        assert.ok(!text.includes('bob@'), text);
      }
    });
    it('include the link and the deadline in an invitation, and give a reminder another subject', () => {
      const input = {
        sender: alice,
        link,
        address: mia,
        untilMs: Date.UTC(2027, 0, 3),
        isReminder: false,
        timeZone: 'UTC',
      };
      const invitation = invitationNotice(language, input);
      const text = getText(invitation);
      assert.ok(text.includes(link), text);
      assert.ok(text.includes('2027'), text);
      assert.notEqual(invitationNotice(language, { ...input, isReminder: true }).subject, invitation.subject);
    });

    it('announce a new password, and mention the removal of two-factor authentication only if it happened', () => {
      const facts = { sender: alice, url: link, password: 'separately' } as const;
      const newPassword = newPasswordNotice(language, { ...facts, isTwoFactorRemoved: false });
      assert.ok(getText(newPassword).includes(link), getText(newPassword));
      assert.ok(getText(newPassword).includes(alice), getText(newPassword));
      const removed = twoFactorRemovedNotice(language, facts);
      const [removalLine = ''] = getText(removed).split('\n');
      assert.ok(getText(removed).includes(link), getText(removed));
      assert.ok(getText(removed).includes(alice), getText(removed));
      assert.ok(!getText(newPassword).includes(removalLine));
      assert.ok(
        getText(newPasswordNotice(language, { ...facts, isTwoFactorRemoved: true })).includes(removalLine),
      );
    });
  });
}

describe('the notice to a sender', () => {
  const sentPassword = (text: string, isRenewed = false) => ({ kind: 'disclosed', text, isRenewed }) as const;
  const notice = (recipients: Parameters<typeof buildSenderNotice>[0]['recipients']): string =>
    buildSenderNotice({
      language: 'en',
      subject: 'Offer',
      sentAt: 'today',
      recipients,
      subjectPasswordProblem: null,
    }).text;

  it('explains PDF passwords and mailbox passwords in different words', () => {
    const both = notice([
      { address: 'pat@client.example', outcome: { kind: 'pdf', password: sentPassword('12345') } },
      { address: mia, outcome: { kind: 'webmail', password: sentPassword('67890') } },
    ]);
    assert.ok(both.includes('future messages to this recipient'), both);
    assert.ok(both.includes('first sign in'), both);
    const mailbox = notice([
      { address: mia, outcome: { kind: 'webmail', password: sentPassword('67890', true) } },
    ]);
    assert.ok(mailbox.includes('The old one no longer works'), mailbox);
    assert.ok(!mailbox.includes('Older messages'), mailbox);
    assert.ok(!mailbox.includes('future messages'), mailbox);
  });
  it('says so if the recipient was given the password with an earlier message', () => {
    const text = notice([{ address: mia, outcome: { kind: 'webmail', password: { kind: 'given' } } }]);
    assert.ok(text.includes('was given the password with an earlier message'), text);
  });
});
