/** Content lost in the gateway's conversions, and the notices about it. The originals are attached to the message. */
import { toFileLabel } from '#domain/formats/mime/attachment.ts';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { OutlookOnly } from '#domain/formats/tnef/unpack-winmail.ts';
import type { Language } from '#domain/kernel/language.ts';
import { stripBidiControls } from '#domain/kernel/text/bidi.ts';
import { statusTexts } from './status-texts.ts';

export interface Conversions {
  /**
   * HTML or other active content was disarmed. `surroundings`: only the content around an encrypted text was.
   * `below-separator`: as `surroundings`, but a separator below the encrypted text already tells the reader.
   */
  readonly disarmed?: true | 'surroundings' | 'below-separator';
  /**
   * The signature is valid only for the attached original, because the content had to be converted. `unwrapped`: the content is
   * unchanged, and was only taken out of its multipart/signed.
   */
  readonly signatureRemoved?: true | 'unwrapped';
  /** Text beside the encrypted or signed data has become an attachment. */
  readonly outsideText?: true;
  /** The attachments that hold content which was decrypted beside other content. */
  readonly decryptedFiles?: readonly string[];
  /** A `winmail.dat` was unpacked, and has features that only Outlook shows. */
  readonly outlookOnly?: OutlookOnly;
}

const LABELS_MAX = 30;
const LABEL_CHARACTERS_MAX = 100;

/** One paragraph for each conversion; none when nothing was lost. */
export function conversionNotices(conversions: Conversions, language: Language): string[] {
  const { decryptedFiles, disarmed, signatureRemoved, outsideText, outlookOnly } = conversions;
  const t = statusTexts(language);
  const notices = [
    ...(decryptedFiles ? [t('report.converted.attached', { files: formatFileList(decryptedFiles) })] : []),
    ...(disarmed ? [t(`report.converted.${disarmed === true ? 'disarmed' : 'surroundingsDisarmed'}`)] : []),
    ...(signatureRemoved === true ? [t('report.converted.signatureRemoved')] : []),
    ...(signatureRemoved === 'unwrapped' ? [t('report.converted.signatureUnwrapped')] : []),
    ...(outsideText ? [t('report.converted.outsideText')] : []),
  ];
  if (!outlookOnly) return notices;
  const { votingOptions, votes } = outlookOnly;
  const sentences = [
    t('report.converted.outlookOnly'),
    ...formatLabels(t('report.converted.votingOptions'), votingOptions),
    ...formatLabels(t('report.converted.vote'), votes),
  ];
  return [...notices, sentences.join(' ')];
}

/** Each name becomes one word, so that it cannot pass for the gateway's own text. */
export function formatFileList(names: readonly string[]): string {
  const words = names.slice(0, LABELS_MAX).map(toFileLabel);
  return [...words, ...(names.length > LABELS_MAX ? ['…'] : [])].join(', ');
}

/** The labels are the sender's words, so they are quoted. */
function formatLabels(heading: string, labels: readonly string[]): string[] {
  const quoted = labels.slice(0, LABELS_MAX).map((label) => {
    const text = sanitizeLine(stripBidiControls(label)).slice(0, LABEL_CHARACTERS_MAX).toWellFormed();
    return `"${text.replaceAll('"', "'")}"`;
  });
  return quoted.length === 0 ? [] : [`${heading} ${quoted.join(', ')}.`];
}

/** The machine-readable form. */
export const conversionTokens = ({
  decryptedFiles,
  disarmed,
  signatureRemoved,
  outsideText,
  outlookOnly,
}: Conversions): string[] => [
  ...(decryptedFiles ? ['attached'] : []),
  ...(disarmed ? ['disarmed'] : []),
  ...(signatureRemoved ? ['signed'] : []),
  ...(outsideText ? ['outside-text'] : []),
  ...(outlookOnly ? ['winmail'] : []),
];
