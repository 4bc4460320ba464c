/** The connection rules in their order. */
import { Group } from '@mantine/core';
import { IconDoor } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { ConnectionRulesState } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { EmptyState } from '../../../components/empty-state.tsx';
import { Surface } from '../../../components/surface.tsx';
import { Hint, LongText, RowTitle } from '../../../components/text.tsx';
import { describeEffects, describeMatch } from './rule-text.ts';
import { RulesDialog } from './rules-dialog.tsx';

interface CardProps {
  readonly state: ConnectionRulesState;
}

export function RulesCard({ state }: CardProps) {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState(false);
  const edit = can('door.setRules') ? (
    <RowButton onClick={() => setEditing(true)}>{t('door.edit')}</RowButton>
  ) : undefined;
  return (
    <Surface title={t('door.rules')} aside={edit} flush>
      {state.rules.length === 0 && (
        <EmptyState icon={<IconDoor />} title={t('door.none.title')}>
          {t('door.none.text')}
        </EmptyState>
      )}
      {state.rules.map((rule, place) => (
        <div key={rule.name} className="sg-row">
          <Group gap="xs" wrap="nowrap" align="baseline">
            <Hint>{place + 1}</Hint>
            <RowTitle long>{rule.name}</RowTitle>
          </Group>
          <Hint long>{describeMatch(rule, t)}</Hint>
          {describeEffects(rule, t).map((words) => (
            <LongText key={words}>{words}</LongText>
          ))}
        </div>
      ))}
      {editing && <RulesDialog state={state} onClose={() => setEditing(false)} />}
    </Surface>
  );
}
