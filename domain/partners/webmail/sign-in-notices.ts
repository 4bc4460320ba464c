/** The SMS with a sign-in code, and the notices to a sender whose recipient has forgotten the password. Pure. */
import type { Language } from '#domain/kernel/language.ts';
import type { NoticeContent } from '../notices/notice-content.ts';
import { noticeTexts } from '../notices/notice-texts.ts';
import { groupDigits } from '../pdf/password-form.ts';

const SMS_CHARS_MAX = 160;
const ORGANISATION_CHARS_MAX = 40;

/** The last line lets a phone offer the code only on this host (WICG, Origin-bound one-time codes delivered via SMS). */
export function formatCodeSms(
  language: Language,
  {
    code,
    organisation,
    host,
  }: { readonly code: string; readonly organisation: string; readonly host: string },
): string {
  const name = organisation.slice(0, ORGANISATION_CHARS_MAX).toWellFormed();
  const text = noticeTexts(language)('signIn.sms', { code, organisation: name });
  const originBound = `${text}\n\n@${host} #${code}`;
  return host !== '' && originBound.length <= SMS_CHARS_MAX ? originBound : text;
}

export function passwordRequestNotice(
  language: Language,
  { address, link, days }: { readonly address: string; readonly link: string; readonly days: number },
): NoticeContent {
  const t = noticeTexts(language);
  return {
    subject: t('signIn.requestSubject', { address }),
    text: t('signIn.request', { address }),
    buttons: [{ label: t('signIn.requestButton'), url: link }],
    details: t('signIn.requestDetails', { days }),
  };
}

/** Replaces the request if a reset needs four-eyes approval. */
export function passwordReferralNotice(language: Language, address: string): NoticeContent {
  const t = noticeTexts(language);
  return {
    subject: t('signIn.requestSubject', { address }),
    text: t('signIn.referral', { address }),
    details: t('signIn.referralDetails'),
  };
}

export function passwordIssuedNotice(
  language: Language,
  { address, password }: { readonly address: string; readonly password: string },
): NoticeContent {
  const t = noticeTexts(language);
  return {
    subject: t('signIn.issuedSubject', { address }),
    text: t('signIn.issued', { address }),
    code: groupDigits(password) ?? password,
    details: `${t('signIn.issuedDetails')} ${t('sender.passwordTemporary')}`,
  };
}
