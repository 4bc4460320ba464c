/** The connection rules in their order. */
import { Group } from '@mantine/core';
import { IconDoor } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { DoorState } from '../../../api/types.ts';
import { useMay } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { Teaching } from '../../../components/empty-state.tsx';
import { Surface } from '../../../components/surface.tsx';
import { Hint, LongText, RowTitle } from '../../../components/text.tsx';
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
    <RowButton onClick={() => setEditing(true)}>{t('door.edit')}</RowButton>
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
            <Hint>{place + 1}</Hint>
            <RowTitle long>{rule.name}</RowTitle>
          </Group>
          <Hint long>{whomWords(rule, t)}</Hint>
          {saysWords(rule, t).map((words) => (
            <LongText key={words}>{words}</LongText>
          ))}
        </div>
      ))}
      {editing && <DoorRulesDialog state={state} onClose={() => setEditing(false)} />}
    </Surface>
  );
}
