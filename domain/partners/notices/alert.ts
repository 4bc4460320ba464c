/** What somebody reads whom a rule alerts: people, rules, time and trace id of a mail; never a word of the mail itself. Pure. */
import type { Language } from '#domain/kernel/language.ts';
import { ALERT_TEXTS } from './alert-texts.ts';
import { inOwnWords, type NoticeText } from './notice-template.ts';

export interface AlertFacts {
  readonly language: Language;
  /** MAIL FROM. */
  readonly sender: string | null;
  readonly recipients: readonly { readonly address: string; readonly rule: string }[];
  readonly receivedAtMs: number;
  readonly traceId: string;
  /** Of the mail domain that it goes to. */
  readonly own?: NoticeText | undefined;
  /** The last one of these rules until then; null: it is not. */
  readonly pause?: { readonly count: number; readonly untilMs: number } | null;
}

export function alertText(facts: AlertFacts): NoticeText {
  const texts = ALERT_TEXTS[facts.language];
  const recipients = facts.recipients
    .map(({ address, rule }) => `  ${address}\n    ${texts.rule(rule)}`)
    .join('\n');
  const sender = facts.sender ?? texts.noSender;
  const time = timeOf(facts.receivedAtMs);
  const { traceId: trace } = facts;
  const paragraphs = [
    texts.greeting,
    `${texts.sender}\n  ${sender}`,
    `${texts.recipients}\n${recipients}`,
    `${texts.time}\n  ${time}`,
    `${texts.trace}\n  ${trace}`,
    texts.closing,
  ];
  const builtIn = { subject: texts.subject, text: paragraphs.join('\n\n') };
  const notice = inOwnWords(facts.own, builtIn, { recipients, sender, time, trace });
  if (!facts.pause) return notice;
  const { count, untilMs } = facts.pause;
  return { ...notice, text: `${notice.text}\n\n${texts.pause(count, timeOf(untilMs))}` };
}

const timeOf = (atMs: number): string => `${new Date(atMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
