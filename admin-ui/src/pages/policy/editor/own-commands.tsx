/** Subject commands that the gateway has by itself: what each does, and what senders write for it. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { RuleSet } from '../../../api/types.ts';
import { Hint, RowTitle } from '../../../components/text.tsx';
import { CommandWords } from './command-words.tsx';
import { useConditionKinds } from './condition-kinds.ts';

type Commands = RuleSet['commands'];

export function useOwnCommands(): readonly string[] {
  const { field } = useConditionKinds().command;
  return field.type === 'command' ? field.own : [];
}

export function OwnCommands({
  commands,
  onChange,
}: {
  readonly commands: Commands;
  onChange(commands: Commands): void;
}) {
  const { t } = useTranslation();
  return useOwnCommands().map((name) => (
    <Group key={name} gap="sm">
      <RowTitle w={140} truncate>
        {name}
      </RowTitle>
      <CommandWords
        label={t('commands.written', { name })}
        words={commands[name] ?? name}
        onChange={(written) => {
          const { [name]: _, ...others } = commands;
          onChange(written === name ? others : { ...commands, [name]: written });
        }}
      />
      <Hint>{t(`commands.own.${name}`)}</Hint>
    </Group>
  ));
}
