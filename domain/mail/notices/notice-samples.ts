/** A sample of every kind of notice, for previews and test messages. The texts come from the same code as real ones. */

import { parseHeader } from '#domain/formats/mime/header.ts';
import type { Language } from '#domain/kernel/language.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  confirmationNotice,
  contactCodeNotice,
  uploadLinksNotice,
} from '#domain/partners/contact/notices.ts';
import { accessNotice } from '#domain/partners/notices/access-notice.ts';
import { buildAlertText } from '#domain/partners/notices/alert.ts';
import { codeNotice } from '#domain/partners/notices/code-notice.ts';
import { formatZonedTime } from '#domain/partners/notices/date-format.ts';
import type { Notice, NoticeContent } from '#domain/partners/notices/notice-content.ts';
import {
  isForExternalUser,
  type NoticeKind,
  type NoticeText,
} from '#domain/partners/notices/notice-template.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { carrierNotice, ownCopyNotice, pdfInvitationNotice } from '#domain/partners/pdf/carrier-message.ts';
import { forgottenPasswordNotice } from '#domain/partners/pdf/forgotten-notice.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import {
  invitationNotice,
  keyUploadedNotice,
  mailboxReminder,
  newMessageNotice,
  newPasswordNotice,
  twoFactorRemovedNotice,
} from '#domain/partners/webmail/notices.ts';
import { receiptNotice } from '#domain/partners/webmail/recall-notices.ts';
import { buildSenderNotice } from '#domain/partners/webmail/sender-notice.ts';
import { passwordIssuedNotice, passwordRequestNotice } from '#domain/partners/webmail/sign-in-notices.ts';
import { EXPIRE_AFTER_MS } from '#domain/policy/questions.ts';
import { bodyNotice } from '../status/body-notice.ts';
import { formatStatusReport } from '../status/status-report.ts';
import { NO_PROTECTION, type Verdict } from '../structure/verdict.ts';
import { reportText } from './dsn.ts';
import { buildQuestionNotice } from './question-notice.ts';
import { type ReportKind, translations } from './report-texts.ts';

export interface SampleRequest {
  readonly kind: NoticeKind;
  readonly language: Language;
  /** The sender's mail domain. */
  readonly domain: string;
  /** Where the buttons lead. */
  readonly url: string;
  readonly nowMs: number;
  readonly timeZone: string;
  /** The custom text of this kind. */
  readonly customText?: NoticeText | undefined;
}

const SENDER_NAME = 'Alice Martin';
const RECIPIENT = 'bob@partner.example';
const VERDICT: Verdict = {
  ...NO_PROTECTION,
  encryption: 'opened',
  signature: 'valid',
  signer: { name: 'Bob', addresses: [RECIPIENT], fingerprint: '', issuer: null, claimedAtMs: null },
};

export function sampleNotice(request: SampleRequest): Notice {
  const { kind, language, domain } = request;
  const user = `alice@${domain}`;
  const content = sampleBuilders(request, user)[kind]();
  return isForExternalUser(kind)
    ? { kind, language, content, from: user, fromName: SENDER_NAME, to: RECIPIENT, toName: 'Bob Weber' }
    : { kind, language, content, from: `MAILER-DAEMON@${domain}`, to: user };
}

function sampleBuilders(request: SampleRequest, user: string): Record<NoticeKind, () => NoticeContent> {
  const { language, domain, url, nowMs, timeZone, customText } = request;
  const t = noticeTexts(language);
  const { subject } = PDF_LABELS[language];
  const untilMs = nowMs + 14 * DAY_MS;
  const facts = { sender: SENDER_NAME, address: RECIPIENT, link: url, url, untilMs, timeZone };
  const password = { sharedBy: SENDER_NAME };
  const report = (kind: ReportKind, status: string, text: string | Record<Language, string> = '…') =>
    reportText({
      kind,
      language,
      originalSubject: subject,
      sentAt: formatZonedTime(nowMs, language, timeZone),
      recipients: [{ address: RECIPIENT, text, status }],
      customText,
    });
  return {
    acknowledge: () =>
      buildSenderNotice({
        language,
        subject,
        customText,
        subjectPasswordProblem: null,
        sentAt: formatZonedTime(nowMs, language, timeZone),
        recipients: [
          { address: RECIPIENT, outcome: { kind: 'smime', isSigned: true } },
          { address: `carol@${domain}`, outcome: { kind: 'inside' } },
        ],
      }),
    alert: () =>
      buildAlertText({
        language,
        timeZone,
        customText,
        sender: user,
        receivedAtMs: nowMs,
        traceId: 'gateway-1.1.01J…',
        recipients: [{ address: RECIPIENT, rule: '…' }],
      }),
    returned: () => report('failed', '5.7.3', translations('failures.recipient-key-missing')),
    failed: () => report('failed', '5.1.1'),
    delayed: () => report('delayed', '4.4.1'),
    relayed: () => report('relayed', '2.0.0'),
    body() {
      const header = parseHeader(new Uint8Array(0), 0);
      const status = header ? formatStatusReport(VERDICT, header, [], language) : '';
      return { subject: '', text: bodyNotice(status, language, customText) };
    },
    newMessage: () => newMessageNotice(language, { ...facts, password }),
    webmailInvitation: () => invitationNotice(language, { ...facts, isReminder: false }),
    webmailReminder: () => mailboxReminder(language, { ...facts, expiresAtMs: untilMs }),
    newPassword: () => newPasswordNotice(language, { ...facts, password, isTwoFactorRemoved: false }),
    twoFactorRemoved: () => twoFactorRemovedNotice(language, facts),
    signInCode: () => codeNotice(language, { site: 'webmail', code: '48201937', minutes: 10 }),
    passwordRequest: () => passwordRequestNotice(language, { address: RECIPIENT, link: facts.link, days: 7 }),
    passwordIssued: () => passwordIssuedNotice(language, { address: RECIPIENT, password: '4821390577' }),
    keyUploaded: () => keyUploadedNotice(language, { address: RECIPIENT, contact: SENDER_NAME }),
    contactCode: () => contactCodeNotice(language, { code: '48201937', company: domain, minutes: 10 }),
    contactConfirmation: () =>
      confirmationNotice(language, {
        name: SENDER_NAME,
        company: domain,
        time: formatZonedTime(nowMs, language, timeZone),
      }),
    uploadLinks: () =>
      uploadLinksNotice(language, {
        subject,
        sentAt: formatZonedTime(nowMs, language, timeZone),
        linksWereAdded: true,
        date: formatZonedTime(untilMs, language, timeZone),
        links: [{ issuedTo: RECIPIENT, url, revokeUrl: url }],
      }),
    pdfCarrier: () => carrierNotice({ language, sender: SENDER_NAME, button: 'answer' }),
    pdfCopy: () => ownCopyNotice(language, user),
    pdfInvitation: () => pdfInvitationNotice(language, { ...facts, isReminder: false }),
    pdfForgotten: () =>
      forgottenPasswordNotice(language, {
        recipient: RECIPIENT,
        date: formatZonedTime(nowMs, language, timeZone),
        password: '4821390577120064598831706',
        resetCommand: 'pdf-reset',
      }),
    publicKeys: () => ({
      subject: t('publicKeys.subject', { owner: user }),
      text: t('publicKeys.text', { owner: user }),
    }),
    receipt: () =>
      receiptNotice(language, {
        kind: 'read',
        subject,
        recipient: RECIPIENT,
        sentAtMs: nowMs,
        atMs: nowMs,
        timeZone,
      }),
    recipientQuestion: () =>
      buildQuestionNotice({
        language,
        subject,
        isReminder: false,
        expiresAt: formatZonedTime(nowMs + EXPIRE_AFTER_MS, language, timeZone),
        questions: [
          {
            topic: 'address',
            doubt: 'look-alike',
            recipient: 'bob@partnre.example',
            suggestion: RECIPIENT,
            link: url,
          },
        ],
      }),
    decrypt: () => ({ subject: t('decrypt.subject'), text: t('decrypt.nothingFound') }),
    expiryWarning: () => ({
      subject: t('expiryWarning.subject'),
      text: [t('expiryWarning.intro'), t('expiryWarning.certificate'), t('expiryWarning.action')].join(
        '\n\n',
      ),
    }),
    accessChanged: () => accessNotice(language, { to: user, kind: 'keyExported' }),
    adminReport: () => ({
      subject: t('quarantineDigest.subject', { count: 1 }),
      text: `${t('quarantineDigest.kinds.rule')}\n  ${user} → ${RECIPIENT}\n\n${t('quarantineDigest.action')}`,
    }),
  };
}
