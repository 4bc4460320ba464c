/**
 * The content of an email that the gateway writes, and its arrangement into blocks. The text part and the HTML part are
 * rendered from the same blocks, so they cannot disagree.
 */
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { Language } from '#domain/kernel/language.ts';
import { isolateBidi } from '#domain/kernel/text/bidi.ts';
import { fillPlaceholders } from '#domain/kernel/text/custom-texts.ts';
import { layoutTexts } from './layout-texts.ts';
import { isForExternalUser, isOptionalKind, type NoticeKind, type NoticeTexts } from './notice-template.ts';

export interface NoticeButton {
  readonly label: string;
  readonly url: string;
  /** Not emphasised, even if it is the first. */
  readonly isSecondary?: boolean;
}

/** Plain text throughout, in the order shown. A blank line separates paragraphs; only buttons become links. */
export interface NoticeContent {
  readonly subject: string;
  /** Without salutation and closing. A custom text replaces it if there are `details`, and otherwise surrounds it. */
  readonly text: string;
  /** The items of a bulleted list, one line each. */
  readonly list?: readonly string[] | undefined;
  /** A one-time code, shown large. */
  readonly code?: string | undefined;
  /** The first one is emphasised. */
  readonly buttons?: readonly NoticeButton[] | undefined;
  /** Facts that the reader needs. A custom text cannot remove them. */
  readonly details?: string | undefined;
  /** Set if the custom text for this kind of notice was written for a different email and could be wrong for this one. */
  readonly ignoresCustomText?: true;
}

/** The branding and custom texts of one mail domain in one language. */
export interface Letterhead {
  readonly company: string;
  /** `#rrggbb` */
  readonly colour: string;
  readonly logo: { readonly type: string; readonly base64: string } | null;
  /** Postal address, phone number and email address, as far as they are known. */
  readonly contact: readonly { readonly text: string; readonly url?: string }[];
  /** The legal notice and the privacy policy. */
  readonly links: readonly NoticeButton[];
  readonly footer: string;
  /** Replaces the salutation of the emails that announce a message. */
  readonly mailText: string;
  readonly texts?: Partial<NoticeTexts> | undefined;
}

export interface Notice {
  readonly kind: NoticeKind;
  readonly language: Language;
  readonly content: NoticeContent;
  readonly from: string;
  readonly fromName?: string | undefined;
  readonly to: string;
  readonly toName?: string | undefined;
  /** This kind of notice usually goes to external users. For an internal user, salutation, closing and custom text are omitted. */
  readonly isForInternalUser?: boolean;
}

export type NoticeBlock =
  | { readonly type: 'paragraph' | 'code'; readonly text: string }
  | { readonly type: 'list'; readonly items: readonly string[] }
  | { readonly type: 'buttons'; readonly buttons: readonly NoticeButton[] };

const ANNOUNCEMENTS: readonly NoticeKind[] = [
  'newMessage',
  'webmailInvitation',
  'pdfCarrier',
  'pdfInvitation',
];
const NAME_CHARS_MAX = 100;

/** A name that is safe in a header field and in a sentence. Undefined if it is empty or merely an address. */
export function toSafeDisplayName(name: string | undefined): string | undefined {
  const clean = sanitizeLine(name ?? '')
    .slice(0, NAME_CHARS_MAX)
    .toWellFormed();
  return clean === '' || clean.includes('@') ? undefined : clean;
}

export function arrangeNotice(
  notice: Notice,
  letterhead: Letterhead,
): { readonly subject: string; readonly blocks: readonly NoticeBlock[] } {
  const { kind, content } = notice;
  const { subject, text, details } = content;
  const essentials = listEssentials(content);
  const builtIn = [...toParagraphs(text), ...essentials];
  // The other kinds have placeholders of their own, so their content already includes the custom text.
  if (!isOptionalKind(kind)) return { subject, blocks: builtIn };
  if (notice.isForInternalUser) return { subject, blocks: builtIn };
  const custom = content.ignoresCustomText ? undefined : letterhead.texts?.[kind];
  const fill = (template: string): string =>
    fillPlaceholders(template, {
      title: subject,
      company: letterhead.company,
      sender: isolateBidi(notice.fromName ?? notice.from),
      recipient: isolateBidi(notice.toName ?? notice.to),
    });
  const finalSubject = (custom?.subject && sanitizeLine(fill(custom.subject))) || subject;
  if (custom?.text) {
    const [before = '', ...after] = custom.text.split('{details}').map(fill);
    const required = details === undefined ? builtIn : essentials;
    return {
      subject: finalSubject,
      blocks: [...toParagraphs(before), ...required, ...toParagraphs(after.join(''))],
    };
  }
  if (!isForExternalUser(kind)) return { subject: finalSubject, blocks: builtIn };
  const opening = (ANNOUNCEMENTS.includes(kind) && fill(letterhead.mailText)) || formatSalutation(notice);
  return {
    subject: finalSubject,
    blocks: [...toParagraphs(opening), ...builtIn, ...toParagraphs(formatClosing(notice, letterhead))],
  };
}

/** The blocks that a custom text cannot remove. */
function listEssentials({ list = [], code, buttons = [], details }: NoticeContent): NoticeBlock[] {
  const blocks: NoticeBlock[] = [];
  if (list.length > 0) blocks.push({ type: 'list', items: list });
  if (code !== undefined) blocks.push({ type: 'code', text: code });
  if (buttons.length > 0) blocks.push({ type: 'buttons', buttons });
  return [...blocks, ...toParagraphs(details ?? '')];
}

const toParagraphs = (text: string): NoticeBlock[] =>
  text
    .replace(/\r\n?/g, '\n')
    .split(/\n\s*\n/)
    .filter((paragraph) => paragraph.trim() !== '')
    .map((paragraph) => ({ type: 'paragraph', text: paragraph.replace(/^\n/, '').trimEnd() }));

/** Address books also hold entries such as `Lopez, Mia` or `Mia (client)`, which would make a poor salutation. */
const FULL_NAME = /^\p{Lu}[\p{L}\p{M}.'’-]*(?: [\p{L}\p{M}.'’-]+){1,4}$/u;

function formatSalutation({ language, toName = '' }: Notice): string {
  const t = layoutTexts(language);
  return FULL_NAME.test(toName) ? t('salutationByName', { name: toName }) : t('salutation');
}

function formatClosing({ language, fromName }: Notice, { company }: Letterhead): string {
  const names = new Set([fromName ?? company, company]);
  return [layoutTexts(language)('closing'), ...names].join('\n');
}
