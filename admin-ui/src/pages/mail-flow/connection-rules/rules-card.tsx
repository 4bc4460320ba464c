/** The connection rules in their order. */
import { Button, Group, Text } from '@mantine/core';
import { IconDoor } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { DoorState } from '../../../api/types.ts';
import { useMay } from '../../../auth/use-session.ts';
import { Teaching } from '../../../components/empty-state.tsx';
import { Surface } from '../../../components/surface.tsx';
import { saysWords, whomWords } from './rule-text.ts';
import { DoorRulesDialog } from './rules-dialog.tsx';

interface CardProps {
  readonly state: DoorState;
}

export function DoorRulesCard({ state }: CardProps) {
  const { t } = useTranslation();
  const may = useMay();
  const [editing, setEditing] = useState(false);
  const edit = may('door.setRules') ? (
    <Button variant="default" size="compact-sm" onClick={() => setEditing(true)}>
      {t('door.edit')}
    </Button>
  ) : undefined;
  return (
    <Surface title={t('door.rules')} aside={edit} flush>
      {state.rules.length === 0 && (
        <Teaching icon={<IconDoor />} title={t('door.none.title')}>
          {t('door.none.text')}
        </Teaching>
      )}
      {state.rules.map((rule, place) => (
        <div key={rule.name} className="sg-row">
          <Group gap="xs" wrap="nowrap" align="baseline">
            <Text size="sm" c="dimmed">
              {place + 1}
            </Text>
            <Text size="sm" fw={600} className="sg-long">
              {rule.name}
            </Text>
          </Group>
          <Text size="sm" c="dimmed" className="sg-long">
            {whomWords(rule, t)}
          </Text>
          {saysWords(rule, t).map((words) => (
            <Text key={words} size="sm" className="sg-long">
              {words}
            </Text>
          ))}
        </div>
      ))}
      {editing && <DoorRulesDialog state={state} onClose={() => setEditing(false)} />}
    </Surface>
  );
}
