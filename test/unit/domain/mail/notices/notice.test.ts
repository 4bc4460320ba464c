/** The emails that the gateway writes: their structure, letterhead and custom texts. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { inspectForTransport, isSevenBit } from '#domain/formats/mime/findings.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import { buildDsn } from '#domain/mail/notices/dsn.ts';
import { buildNotice, type NoticeInput } from '#domain/mail/notices/notice.ts';
import { sampleNotice } from '#domain/mail/notices/notice-samples.ts';
import { renderNotice } from '#domain/partners/notices/notice-body.ts';
import { type Notice, toSafeDisplayName } from '#domain/partners/notices/notice-content.ts';
import {
  findNoticeProblems,
  NOTICE_KINDS,
  type NoticeKind,
  noticeTemplateDecider,
  noticeTemplateSchema,
} from '#domain/partners/notices/notice-template.ts';
import { buildLetterhead } from '#domain/partners/pdf/template-letterhead.ts';
import { templateSchema } from '#domain/partners/pdf/template-record.ts';
import { linkedFilesText } from '#domain/partners/webmail/notices.ts';
import { buildSenderNotice } from '#domain/partners/webmail/sender-notice.ts';
import type { Action } from '#domain/policy/actions.ts';
import { findNoticeSigning } from '#domain/policy/planning/notice-signing.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { joinBytes, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

const LINK = 'https://secure.example.org/m/abc?a=1&b=2';
const LOGO = Buffer.from('a logo');
const BRANDING = templateSchema.parse({
  company: 'Harper & Lane',
  accent: '#ffd400',
  logo: { type: 'image/png', base64: LOGO.toString('base64') },
  contact: { phone: '+44 20 7946 0000', privacyUrl: 'https://example.org/privacy' },
  texts: { en: { footer: '{company} is regulated. {subject}' } },
});

const sample = (kind: NoticeKind, language: Language = 'en'): Notice =>
  sampleNotice({
    kind,
    language,
    domain: 'example.org',
    url: LINK,
    nowMs: Date.UTC(2026, 10, 1, 23, 30),
    timeZone: 'Europe/Zurich',
  });

const render = (notice: Notice, custom: object = {}, branding = BRANDING) =>
  renderNotice(
    notice,
    buildLetterhead(branding, noticeTemplateSchema.parse(custom), 'example.org', notice.language),
    'cid',
  );

const letterhead = buildLetterhead(BRANDING, undefined, 'example.org', 'en');
const buildSample = (change: Partial<NoticeInput> = {}): Buffer =>
  joinBytes(buildNotice({ ...sample('newMessage'), letterhead, nowMs: 0, messageId: '<n@x>', ...change }));
const partTypes = (bytes: Buffer): string[] =>
  [...walkEntities(parseEntity(bytes))].map(({ contentType }) => contentType.value);

describe('an email that the gateway writes', () => {
  it('has text, HTML and the embedded logo, and names its sender', () => {
    const bytes = buildSample();
    const root = parseEntity(bytes);
    assert.deepEqual(partTypes(bytes), [
      'multipart/alternative',
      'text/plain',
      'multipart/related',
      'text/html',
      'image/png',
    ]);
    assert.ok(isSevenBit(inspectForTransport([bytes])));
    assert.equal(firstValue(root.header, 'from'), '"Alice Martin" <alice@example.org>');
    assert.equal(firstValue(root.header, 'auto-submitted'), 'auto-generated');
    const [html, logo] = root.children[1]!.children;
    const id = firstValue(logo!.header, 'content-id')!.slice(1, -1);
    assert.ok(joinBytes(decodedBody(toOctets(bytes), html!)).includes(`src="cid:${id}"`));
    assert.deepEqual(joinBytes(decodedBody(toOctets(bytes), logo!)), LOGO);
    const other = buildSample({ letterhead: { ...letterhead, logo: { type: 'image/png', base64: 'AAAA' } } });
    assert.ok(!other.includes(id), 'another logo has another Content-ID');
  });

  it('has a salutation, a link, a closing and a footer, in which the subject placeholder stays empty', () => {
    const { text, html } = render(sample('newMessage'));
    assert.match(text, /^Dear Bob Weber,\n\nAlice Martin has sent you/);
    assert.ok(text.includes(`:\n${LINK}\n`));
    assert.match(
      text,
      /Kind regards,\nAlice Martin\nHarper & Lane\n\n-- \nHarper & Lane\nPhone: \+44 20 7946 0000\nHarper & Lane is regulated. \nPrivacy policy: https:/,
    );
    assert.match(
      html,
      /href="https:\/\/secure.example.org\/m\/abc\?a=1&amp;b=2"[^>]*background:#ffd400;color:#000000/,
    );
    assert.match(render({ ...sample('newMessage'), toName: 'Weber, Bob' }).text, /^Dear Sir or Madam,/);
    assert.match(html, /href="tel:\+442079460000"/);
    assert.doesNotMatch(render(sample('receipt')).text, /Dear|Kind regards/);
  });

  it('is complete and has no remote content, for every kind and language', () => {
    for (const language of LANGUAGES)
      for (const kind of NOTICE_KINDS) {
        const notice = sample(kind, language);
        const { subject, text, html } = render(notice);
        assert.doesNotMatch(subject + text, /[{}]|undefined/, `${language} ${kind}`);
        assert.doesNotMatch(html, /src="(?!cid:)|url\(|@import|<link|<script/, `${language} ${kind}`);
        for (const { url } of notice.content.buttons ?? []) assert.ok(text.includes(url), kind);
      }
  });

  it('puts no colon after a link whose label is a question', () => {
    const notice = sample('pdfCarrier');
    const content = { ...notice.content, buttons: [{ label: 'Forgot password?', url: LINK }] };
    assert.ok(render({ ...notice, content }).text.includes(`Forgot password?\n${LINK}`));
  });

  it('gives dates in the configured time zone', () => {
    for (const kind of ['webmailInvitation', 'pdfInvitation', 'webmailReminder'] as const)
      assert.match(render(sample(kind)).text, /16 November 2026/, kind);
    const untilMs = Date.UTC(2026, 10, 15, 23, 30);
    const timeZone = 'Europe/Zurich';
    const address = 'a@b.example';
    assert.match(
      linkedFilesText('en', { files: [], link: LINK, untilMs, timeZone, address, sender: null }),
      /16 November/,
    );
    const inPdf = { files: [], link: LINK, untilMs, timeZone, address, sender: null, isInPdf: true };
    assert.match(linkedFilesText('en', inPdf), /14 November/, "the same day as on the PDF's last page");
    const recipients = [{ address, outcome: { kind: 'registration', until: untilMs } as const }];
    const notice = buildSenderNotice({
      language: 'en',
      subject: '',
      sentAt: '',
      subjectPasswordProblem: null,
      timeZone,
      recipients,
    });
    assert.match(notice.text, /16 November/);
  });

  it('escapes markup and expands no placeholder in names and texts', () => {
    const hostile = '<a href="https://evil.example">{details}</a>';
    const content = { subject: hostile, text: hostile, code: hostile, details: hostile };
    const custom = { en: { newMessage: { text: '{sender} {title}\n\n{details}' } } };
    const notice = {
      ...sample('newMessage'),
      fromName: hostile,
      content: { ...content, buttons: [{ label: hostile, url: LINK }] },
    };
    for (const { html, text } of [
      render(notice, {}, { ...BRANDING, company: hostile }),
      render(notice, custom),
    ]) {
      assert.doesNotMatch(html, /<a href="https:\/\/evil/);
      assert.equal(text.split(LINK).length, 2);
    }
  });

  it('removes control characters from a display name, and drops one that looks like an address', () => {
    assert.equal(toSafeDisplayName('Eve\r\nBcc: x\u202e'), 'Eve Bcc: x');
    assert.equal(toSafeDisplayName('ceo@bank.example'), undefined);
  });

  it('rejects line breaks in its fields', () => {
    const content = { subject: 'a\r\nBcc: x', text: '' };
    for (const change of [{ content }, { to: 'a@b\r\nBcc: x' }, { from: 'a\n@b' }, { messageId: '<a>\r\n' }])
      assert.throws(() => buildSample(change), { name: 'HeaderFieldRefused', code: 'line-break' });
  });

  it('has the logo in a delivery report only if the sender is internal', () => {
    const reportPartTypes = ({ isExternalSender }: { isExternalSender: boolean }): string[] =>
      partTypes(
        joinBytes(
          buildDsn({
            kind: 'failed',
            reportingMta: 'g.example',
            sender: 'a@b.example',
            envid: null,
            arrivalMs: 0,
            nowMs: 0,
            messageId: '<a@b>',
            boundary: 'b',
            recipients: [],
            original: null,
            letterhead,
            isExternalSender,
          }),
        ),
      );
    assert.ok(reportPartTypes({ isExternalSender: false }).includes('image/png'));
    assert.deepEqual(reportPartTypes({ isExternalSender: true }), [
      'multipart/report',
      'multipart/alternative',
      'text/plain',
      'text/html',
      'message/delivery-status',
    ]);
  });
});

describe('a custom text', () => {
  const custom = {
    subject: '{company}: {title}',
    text: 'Good morning {recipient},\n\n{details}\n\nYours, {sender}',
  };

  it('replaces the wording, but not the code or the facts', () => {
    const { subject, text } = render(sample('signInCode'), { en: { signInCode: custom } });
    assert.equal(subject, 'Harper & Lane: Your sign-in code');
    assert.match(
      text,
      /^Good morning Bob Weber,\n\n {4}4820 1937\n\n[^\n]*10 minutes[^\n]*\n\nYours, Alice Martin\n/,
    );
    assert.match(
      render(sample('signInCode', 'de'), { en: { signInCode: custom } }).text,
      /^Guten Tag Bob Weber,/,
    );
  });

  it('cannot omit the details', () => {
    const { text } = render(sample('receipt'), { en: { receipt: { text: 'Hello\n\n{details}' } } });
    assert.match(text, /^Hello\n\nbob@partner.example opened your message/);
    const problems = findNoticeProblems(noticeTemplateSchema.parse({ en: { receipt: { text: 'Hello' } } }));
    assert.deepEqual(
      problems.map(({ problem, word }) => ({ problem, word })),
      [{ problem: 'missing', word: 'details' }],
    );
  });

  it('from the branding replaces the salutation in new-message notices, but not in sign-in codes', () => {
    const branding = templateSchema.parse({ texts: { en: { mailText: 'Dear client,' } } });
    for (const kind of ['newMessage', 'pdfCarrier'] as const)
      assert.match(render(sample(kind), {}, branding).text, /^Dear client,\n\nAlice Martin/);
    assert.doesNotMatch(render(sample('signInCode'), {}, branding).text, /Dear client/);
  });

  it('is stored in the released schema unless it is for a newer kind', () => {
    const getSchema = (text: object, kind = 'newMessage'): number => {
      const template = noticeTemplateSchema.parse({ en: { alert: { subject: 'Alert' }, [kind]: text } });
      return encodeEvent(noticeTemplateDecider, { type: 'NoticeTemplateSet', domain: '*', template, at: 0 })
        .schema;
    };
    assert.equal(getSchema({ subject: '', text: '' }), 1);
    assert.equal(getSchema(custom), 2);
    assert.equal(getSchema(custom, 'recipientQuestion'), 3);
  });
});

describe('a notice for a message whose rule is no longer known', () => {
  const sign: Action = { do: 'sign', form: 'clear', method: 'openpgp', as: 'domain' };
  const webmail: Action = { do: 'encrypt', methods: ['webmail'], otherwise: 'hold', headers: 'copied' };
  const ruleSet = (...rules: Action[][]) => ({
    ...DEFAULT_RULE_SET,
    rules: rules.map((actions, i) => ({
      name: `${i}`,
      when: { direction: 'outgoing' as const },
      passes: [{ actions }],
    })),
  });

  it('is signed only if every rule for its method signs', () => {
    assert.deepEqual(findNoticeSigning(ruleSet([sign, webmail], []), 'webmail'), {
      method: 'openpgp',
      onlyIfTrusted: undefined,
      signAs: 'domain',
    });
    assert.equal(findNoticeSigning(ruleSet([sign, webmail], [webmail]), 'webmail'), undefined);
    assert.equal(findNoticeSigning(ruleSet([sign, webmail]), 'pdf'), undefined);
  });
});
