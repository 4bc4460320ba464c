/** The members of the cluster in short, with the way to their page. */
import { Group, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { ClusterSummary } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { TextLink } from '../../components/links.tsx';
import { StatusBadge } from '../../components/mark.tsx';
import { Card } from '../../components/surface.tsx';
import { BodyText } from '../../components/text.tsx';
import { CONDITION_TONES, goneOf } from '../cluster/condition-notice.tsx';
import { Presence } from '../cluster/member-row.tsx';

export function ClusterCard({ cluster: { condition, members } }: { cluster: ClusterSummary }) {
  const { t } = useTranslation();
  const can = useCan();
  const more = can('cluster.status') && (
    <TextLink size="sm" to="/cluster">
      {t('cluster.more')}
    </TextLink>
  );
  return (
    <Card title={t('cluster.title')} aside={more}>
      <Text size="sm" component="div" className="sg-letter">
        <StatusBadge tone={CONDITION_TONES[condition]}>
          {t(`clusterCondition.${condition}.title`, { names: goneOf(members).join(', ') })}
        </StatusBadge>
      </Text>
      {members.map((member) => (
        <Group key={member.name} justify="space-between" wrap="nowrap" gap="md">
          <BodyText truncate>
            {member.isSelf ? t('cluster.here', { name: member.name }) : member.name}
            <Text span size="sm" c="dimmed">
              {' '}
              {t(`clusterRole.${member.role}.name`)}
            </Text>
          </BodyText>
          <Presence member={member} />
        </Group>
      ))}
    </Card>
  );
}
