/** Points the operator of a standalone gateway to the command that shows a failover. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { CopyTextButton } from '#ui/components/buttons.tsx';
import { Card } from '#ui/components/layout.tsx';
import { BodyText } from '#ui/components/text.tsx';

const COMMANDS = [
  { where: 'clone', command: 'npm run pair' },
  { where: 'installed', command: 'sealgate demo pair' },
] as const;

export function DemoPairCard() {
  const { t } = useTranslation();
  return (
    <Card title={t('cluster.demoPair.title')} gap="md">
      <BodyText>{t('cluster.demoPair.text')}</BodyText>
      {COMMANDS.map(({ where, command }) => (
        <Group key={where} gap="sm">
          <BodyText>{t(`cluster.demoPair.${where}`)}</BodyText>
          <pre className="sg-source sg-surface">{command}</pre>
          <CopyTextButton text={command} />
        </Group>
      ))}
    </Card>
  );
}
