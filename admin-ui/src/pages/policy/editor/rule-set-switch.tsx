/** A switch that the rule book has for all mails, with what it does. */
import { Switch } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { Card } from '../../../components/surface.tsx';
import { Hint } from '../../../components/text.tsx';

interface RuleSetSwitchProps {
  readonly texts: 'autocrypt' | 'detachKeys' | 'commandsMayUnprotect';
  readonly isOn: boolean;
  onChange(isOn: boolean): void;
}

export function RuleSetSwitch({ texts, isOn, onChange }: RuleSetSwitchProps) {
  const { t } = useTranslation();
  return (
    <Card title={t(`${texts}.title`)}>
      <Hint>{t(`${texts}.text`)}</Hint>
      <Switch
        label={t(`${texts}.on`)}
        checked={isOn}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
    </Card>
  );
}
