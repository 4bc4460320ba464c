/** The letterhead of a mail domain's emails, from its branding and its custom texts. */

import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { Language } from '#domain/kernel/language.ts';
import { fillPlaceholders } from '#domain/kernel/text/custom-texts.ts';
import { telUrl } from '../notices/contact-details.ts';
import { layoutTexts } from '../notices/layout-texts.ts';
import type { Letterhead } from '../notices/notice-content.ts';
import type { NoticeTemplate } from '../notices/notice-template.ts';
import { standardTemplate } from './standard-texts.ts';
import { findFooter, type TemplateRecord } from './template-record.ts';

/** A footer may use the placeholders of a PDF. Their values are confidential, so an unencrypted email omits them. */
const OMITTED = { sender: '', recipient: '', subject: '', date: '', until: '' };

export function buildLetterhead(
  record: TemplateRecord,
  notices: NoticeTemplate | undefined,
  domain: string,
  language: Language,
): Letterhead {
  const company = sanitizeLine(record.company) || domain;
  const t = layoutTexts(language);
  const { address = '', phone = '', email = '', legalUrl = '', privacyUrl = '' } = record.contact ?? {};
  return {
    company,
    colour: record.accent ?? standardTemplate(company, language).accent,
    logo: record.logo,
    contact: [
      { text: address },
      { text: phone && t('phone', { phone }), url: telUrl(phone) },
      { text: email, url: `mailto:${email}` },
    ].filter(({ text }) => text !== ''),
    links: [
      { label: t('legalNotice'), url: legalUrl },
      { label: t('privacy'), url: privacyUrl },
    ].filter(({ url }) => url !== ''),
    footer: fillPlaceholders(findFooter(record, language), { ...OMITTED, company }),
    mailText: record.texts[language].mailText,
    texts: notices?.[language],
  };
}
