/** Adds the protection status to a message's body, after removing any imitations of it. */

import { attachFiles } from '#domain/formats/mime/attach-files.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { bodyNotice, textsWithNotice, withBodyNotice } from '#domain/mail/status/body-notice.ts';
import { conversionNotices } from '#domain/mail/status/conversions.ts';
import { noticePhrases, removeForgedNotice } from '#domain/mail/status/forged-notice.ts';
import { hasInvalidSignature } from '#domain/mail/status/status.ts';
import { formatStatusReport } from '#domain/mail/status/status-report.ts';
import { detectProtection } from '#domain/mail/structure/protection-kind.ts';
import { octetsWithReplacements } from '#domain/mail/structure/text-parts.ts';
import type { NoticeText } from '#domain/partners/notices/notice-template.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { parseContent, parseContentChunks, withContent } from '#node/mail/pipeline/content/content.ts';

interface BodyStatus {
  /** Where in the body the status goes. */
  readonly position: 'top' | 'bottom';
  readonly language: Language;
  /** The custom text of the recipient's mail domain, if any. */
  readonly customText?: NoticeText | undefined;
  readonly isFromOutside: boolean;
  /** The folder for temporary data. */
  readonly scratch: string;
}

/** Limits the nested signatures that a sender may have wrapped around the text. */
const ROUNDS_MAX = 20;

export function withStatusInBody(
  version: MessageVersion,
  { position, language, customText, isFromOutside, scratch }: BodyStatus,
): MessageVersion {
  const phrases = noticePhrases(customText ? [customText.text] : []);
  const clean = isFromOutside ? withoutForgedNotices(version, phrases, scratch) : version;
  const status = formatStatusReport(
    clean.verdict,
    clean.entity.header,
    clean.removedKeyFiles ?? [],
    language,
  );
  if (status === '') return clean;
  const notice = { text: bodyNotice(status, language, customText) };
  const chunks = withBodyNotice(clean.octets, clean.entity, notice, position);
  if (chunks !== null) return withContent(version, parseContentChunks(chunks, scratch));
  const needsWarning =
    hasInvalidSignature(clean.verdict) && detectProtection(clean.octets, clean.entity) === null;
  return needsWarning ? withNoticeFile(clean, notice.text) : clean;
}

function withoutForgedNotices(
  version: MessageVersion,
  phrases: readonly string[],
  scratch: string,
): MessageVersion {
  let clean = version;
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    const chunks = removeForgedNotice(clean.octets, clean.entity, phrases);
    if (chunks === null) break;
    clean = withContent(version, parseContentChunks(chunks, scratch));
  }
  return clean;
}

/** Adds a notice to the body about content that was lost in a conversion. */
export function withConversionNotice(version: MessageVersion, language: Language): MessageVersion {
  // Above the separator, the notice about disarmed HTML would read as part of the signed text.
  const { disarmed, ...others } = version;
  const text = conversionNotices(disarmed === 'below-separator' ? others : version, language).join('\n');
  if (text === '') return version;
  const { octets, entity } = version;
  const texts = textsWithNotice(octets, entity, { text }, 'top');
  if (texts.length === 0) return withNoticeFile(version, text);
  return { ...version, ...parseContent(octetsWithReplacements(octets, entity, texts)) };
}

/** For a message without an editable text. */
function withNoticeFile(version: MessageVersion, text: string): MessageVersion {
  const file = { name: 'notice.txt', mediaType: 'text/plain', charset: 'utf-8', octets: utf8Bytes(text) };
  return { ...version, ...parseContent(attachFiles(version.octets, version.entity, [file], newBoundary)) };
}
