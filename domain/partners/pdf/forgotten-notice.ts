/** The notice to a sender whose recipient has forgotten a PDF's password. */
import type { Language } from '#domain/kernel/language.ts';
import type { NoticeContent } from '../notices/notice-content.ts';
import { noticeTexts } from '../notices/notice-texts.ts';

interface ForgottenPasswordInput {
  readonly recipient: string;
  /** When the message was sent. */
  readonly date: string;
  /** Null if the sender is not meant to know it. */
  readonly password: string | null;
  /** The keyword of the subject command that resets it. */
  readonly resetCommand: string;
}

export function forgottenPasswordNotice(language: Language, input: ForgottenPasswordInput): NoticeContent {
  const t = noticeTexts(language);
  const { recipient, date, password } = input;
  const command = `{${input.resetCommand}}`;
  const common = {
    subject: t('pdfForgotten.subject', { recipient }),
    text: t('pdfForgotten.text', { recipient, date }),
  };
  if (password !== null)
    return { ...common, details: `${t('pdfForgotten.call')}\n\n    ${t('sender.password', { password })}` };
  const to = encodeURIComponent(recipient).replace('%40', '@');
  const url = `mailto:${to}?subject=${encodeURIComponent(`${command} `)}`;
  return {
    ...common,
    buttons: [{ label: t('pdfForgotten.button'), url }],
    details: t('pdfForgotten.sendAgain', { command }),
  };
}
