/** The header under which a copy, a notice or a report about a mail stands in the queue. */

import type { Language } from '#domain/kernel/language.ts';
import type { ProtectedMail } from '#domain/mail/line.ts';
import { ownerOf, reportDomain } from '#domain/mail/report-domain.ts';
import { reportLanguages } from '#domain/mail/report-texts.ts';
import type { NoticeTemplate, NoticeText } from '#domain/partners/notices/notice-template.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { QueueHeader, ReportWords } from '#node/storage/queue/queue-header.ts';

export function queueHeader(
  mail: Pick<ProtectedMail, 'header' | 'senderLanguage' | 'senderNotices' | 'domainOwners'>,
  queueId: string,
  envelope: QueueHeader['envelope'],
  zone: QueueHeader['zone'],
  kind: QueueHeader['kind'],
): QueueHeader {
  const { spoolId, session, releasedAtMs } = mail.header;
  return {
    v: 1,
    queueId,
    spoolId,
    envelope,
    createdAtMs: releasedAtMs ?? session.receivedAtMs,
    zone,
    kind,
    traceId: spoolId,
    ...(mail.senderLanguage && { language: mail.senderLanguage }),
    ...reportsFrom(mail),
    ...(kind === 'mail' &&
      mail.senderNotices && { reports: reportWords(mail.senderNotices, mail.senderLanguage) }),
  };
}

/** In the languages that reports to this sender have; what is built in is not carried along. */
function reportWords(own: NoticeTemplate, language: Language | undefined): ReportWords {
  const isOwn = ([, { subject, text }]: [string, NoticeText]): boolean => subject !== '' || text !== '';
  return Object.fromEntries(
    reportLanguages(language).map((each) => {
      const { failed, delayed, relayed } = own[each];
      return [each, Object.fromEntries(Object.entries({ failed, delayed, relayed }).filter(isOwn))];
    }),
  );
}

/** Null sender: nobody gets a report. */
function reportsFrom({ header, domainOwners }: Pick<ProtectedMail, 'header' | 'domainOwners'>) {
  const { sender } = header.envelope;
  const owner = sender === null ? null : ownerOf(sender, domainOwners);
  return sender !== null && owner !== null && owner !== FIRST_ORGANISATION
    ? { reportsFrom: reportDomain(sender, '', owner) }
    : {};
}
