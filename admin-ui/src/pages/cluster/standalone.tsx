/** What the Cluster page shows for a gateway that is not in a cluster. */

import { Button, Group } from '@mantine/core';
import { IconServer2 } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import { CopyTextButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { Card, EmptyList, Surface } from '#ui/components/layout.tsx';
import { BodyText } from '#ui/components/text.tsx';

const DEMO_PAIR_COMMANDS = [
  { installation: 'clone', command: 'npm run pair' },
  { installation: 'installed', command: 'sealgate demo pair' },
] as const;

/** In demo mode, the failover demo is shown above the button that creates a cluster. */
export function Standalone({ isDemo, onCreate }: { isDemo: boolean; onCreate: (() => void) | null }) {
  const { t } = useTranslation();
  const CreateButton = isDemo ? SecondaryButton : Button;
  const action = onCreate && <CreateButton onClick={onCreate}>{t('cluster.form.action')}</CreateButton>;
  return (
    <>
      {isDemo && <DemoPairCard />}
      <Surface flush>
        <EmptyList icon={IconServer2} topic="cluster.single" action={action ?? undefined} />
      </Surface>
      {!isDemo && <DemoPairCard />}
    </>
  );
}

/** Points the operator of a standalone gateway to the command that shows a failover. */
function DemoPairCard() {
  const { t } = useTranslation();
  return (
    <Card title={t('cluster.demoPair.title')} gap="md">
      <BodyText>{t('cluster.demoPair.text')}</BodyText>
      {DEMO_PAIR_COMMANDS.map(({ installation, command }) => (
        <Group key={installation} gap="sm">
          <BodyText>{t(`cluster.demoPair.${installation}`)}</BodyText>
          <pre className="sg-source sg-surface">{command}</pre>
          <CopyTextButton text={command} />
        </Group>
      ))}
    </Card>
  );
}
