/** The delivery of the emails that the gateway has sent about a message, such as its bounce. */

import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { MessageTrace } from '#ui/api/types.ts';
import { RowTitle } from '#ui/components/text.tsx';
import { LastAttempt } from './last-attempt.tsx';
import { MessageStatusBadge } from './status-badge.tsx';

type Report = MessageTrace['reports'][number];

/** Without those that are shown as a recipient's notices. */
export function listOtherReports({ decision, reports }: MessageTrace): Report[] {
  const noticeIds = new Set(
    decision?.recipients.flatMap(({ notices = [] }) => notices.map(({ queueId }) => queueId)),
  );
  return reports.filter(({ queueId }) => !noticeIds.has(queueId));
}

/** Whether a report is the reply to a decryption request, or notifies a recipient of a new webmail message. */
const isNotification = ({ recipients }: Report, { decision, answers }: MessageTrace): boolean =>
  answers.every(({ kind }) => kind === 'decrypt-request') ||
  (decision?.recipients ?? [])
    .filter(({ mailbox }) => mailbox)
    .some(({ copies }) => copies.some(({ deliverTo }) => recipients.includes(deliverTo)));

export function ReportDelivery({ report, message }: { report: Report; message: MessageTrace }) {
  const { t } = useTranslation();
  const title = isNotification(report, message) ? 'mail.announcement' : 'mail.report';
  return (
    <div className="sg-copy">
      <Group gap="xs">
        <RowTitle long>
          {t(report.question ? `mail.${report.question}` : title, { to: report.recipients.join(', ') })}
        </RowTitle>
        <MessageStatusBadge status={report.status} />
      </Group>
      <LastAttempt attempts={report.attempts} />
    </div>
  );
}
