/** A message's technical details, such as its IDs, its size and how it was received. */

import { DataList } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { MessageTrace } from '#ui/api/types.ts';
import { formatBytes } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataListEntry } from '#ui/components/text.tsx';
import { describeGateway } from './describe-message.ts';
import { StageProgress } from './timeline-card.tsx';

export function MessageProperties({ message }: { message: MessageTrace }) {
  const { t } = useTranslation();
  const { session, decision } = message;
  const renderItem = (label: string, value: React.ReactNode) => (
    <DataListEntry label={label}>{value}</DataListEntry>
  );
  return (
    <Surface title={t('mail.details')}>
      <DataList labelWidth={140}>
        {!decision && renderItem(t('mail.recipients'), message.recipients.join(', '))}
        {message.messageId !== '' && renderItem(t('mail.messageId'), message.messageId)}
        {message.sizeBytes > 0 && renderItem(t('mail.size'), formatBytes(message.sizeBytes))}
        {session && renderItem(t('mail.listener'), `${session.listener} (${t(`zoneShort.${session.zone}`)})`)}
        {session?.device &&
          renderItem(
            t('mail.device'),
            `${session.device.name} (${t(`devices.by.${session.device.provenBy}`)})`,
          )}
        {decision?.checks &&
          renderItem(
            t('mail.checks'),
            Object.entries(decision.checks)
              .map(([method, result]) => `${method.toUpperCase()} ${result}`)
              .join(', '),
          )}
        {decision?.firstUse &&
          renderItem(
            t('firstUse.title'),
            t(`firstUseOutcome.${decision.firstUse.outcome}`, decision.firstUse.outcome),
          )}
        {renderItem(t('mail.id'), <code>{message.spoolId}</code>)}
        {message.gateways.length > 0 && renderItem(t('mail.gateway'), describeGateway(message, t).join(', '))}
      </DataList>
      {decision && decision.stages.length > 0 && (
        <details className="sg-fold">
          <summary>{t('mail.line')}</summary>
          <StageProgress message={message} />
        </details>
      )}
    </Surface>
  );
}
