/**
 * A report as a mail, by the domain's writer of delivery status notifications.
 *
 * Who is inside reads what the next hop said; who is outside reads a general text, without names of our servers, and of
 * a mail that may have been opened here only its id and date.
 */

import { createHash } from 'node:crypto';
import { parseHeader } from '#domain/formats/mime/header.ts';
import type { Language } from '#domain/kernel/language.ts';
import { buildDsn, type DsnRecipient } from '#domain/mail/dsn.ts';
import { reportLanguages, translations } from '#domain/mail/report-texts.ts';
import type { NoticeText } from '#domain/partners/notices/notice-template.ts';
import type { ComposeReport, Report, ReportedRecipient } from './reports.ts';

/** For a message that an operator bounces before its first delivery attempt. The trace has the English text. */
export const CANCELLED_TEXTS = translations('cancelled');

export function reportMailBy(hostname: string): ComposeReport {
  return (report, serial, original) => {
    const { about } = report;
    const sender = about.envelope.sender;
    if (sender === null) throw new Error('a report needs someone to go to');
    const id = createHash('sha256').update(`${about.queueId}.${serial}`).digest('hex').slice(0, 32);
    const toOutside = about.zone === 'inside';
    return buildDsn({
      kind: report.kind,
      languages: reportLanguages(about.language),
      reportingMta: hostname,
      fromDomain: about.reportsFrom,
      sender,
      envid: about.envelope.dsn.envid ?? null,
      arrivalMs: about.createdAtMs,
      nowMs: report.nowMs,
      messageId: `<${id}@${hostname}>`,
      boundary: `dsn-${id}`,
      original: original === null ? null : parseHeader(original.headerBytes, 0),
      content: original?.content ?? undefined,
      // RFC 8689 §5: such a report may leave without REQUIRETLS when it tells nothing of the mail.
      opened: toOutside || about.envelope.requireTls,
      own: wordsFor(report),
      recipients: report.recipients.map((entry) => dsnRecipient(report, entry, toOutside)),
    });
  };
}

const wordsFor = ({ kind, about: { reports = {} } }: Report): Partial<Record<Language, NoticeText>> =>
  Object.fromEntries(
    Object.entries(reports).flatMap(([language, words]) => (words[kind] ? [[language, words[kind]]] : [])),
  );

function dsnRecipient(report: Report, entry: ReportedRecipient, toOutside: boolean): DsnRecipient {
  const { recipient, answer } = entry;
  const { nextHop = '' } = answer;
  // The next server's words may name the address that the sender is not to learn.
  const isGeneral = toOutside || recipient.knownAs !== undefined;
  const host = nextHop.replace(/\[.*$/, '') || nextHop.replace(/:\d+$/, '');
  const text = answer.text === CANCELLED_TEXTS.en ? CANCELLED_TEXTS : answer.text;
  return {
    address: recipient.knownAs ?? recipient.address,
    orcpt: recipient.orcpt ?? null,
    status: answer.status,
    text: isGeneral ? translations(`summaries.${report.kind}`) : text,
    ...(!isGeneral && answer.remote && nextHop !== '' ? { remote: { mta: host, reply: answer.text } } : {}),
    ...(report.retryUntilMs === null ? {} : { retryUntilMs: report.retryUntilMs }),
  };
}
