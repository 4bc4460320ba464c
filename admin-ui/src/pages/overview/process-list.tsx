/** The processes of the gateway, where each listens, and the head of the log. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { GatewayStatus } from '../../api/types.ts';
import { StatusBadge } from '../../components/mark.tsx';
import { Card } from '../../components/surface.tsx';
import { BodyText, Caption, RowTitle } from '../../components/text.tsx';

const TONES = { ready: 'good', starting: 'warn', down: 'bad' } as const;

export function ProcessList({ status }: { status: GatewayStatus }) {
  const { t } = useTranslation();
  return (
    <Card title={t('overview.processes')}>
      {status.processes.map(({ name, state, detail }) => (
        <Group key={name} justify="space-between" wrap="nowrap" align="flex-start" gap="md">
          <div style={{ minWidth: 0 }}>
            <RowTitle>{t(`process.${name}`)}</RowTitle>
            <Caption long>{detail === '' ? t(`processDoes.${name}`) : detail}</Caption>
          </div>
          <StatusBadge tone={TONES[state]}>{t(`processState.${state}`)}</StatusBadge>
        </Group>
      ))}
      <RowTitle mt="sm">{t('overview.listeners')}</RowTitle>
      {status.listeners.map((listener) => (
        <BodyText key={listener.name}>
          <code>
            {listener.address}:{listener.port}
          </code>{' '}
          {t(`zone.${listener.zone}`)}
        </BodyText>
      ))}
    </Card>
  );
}
