/** Edits subject commands: the name that rules use, and the keywords that senders type for it. */

import { Group, TextInput } from '@mantine/core';
import { IconTrash } from '@tabler/icons-react';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { RuleSet } from '#ui/api/types.ts';
import { IconButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { type FieldProps, TextField } from '#ui/components/fields.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Hint, RowTitle } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { useConditionKinds } from './condition-kinds.ts';
import { withOptional } from './with-optional.ts';

type Commands = RuleSet['commands'];
const COMMAND_NAME = /^[a-z][a-z0-9_]*$/; // The rule language's syntax for a command name.

export function CommandsEditor({ value: commands, onChange }: FieldProps<Commands>) {
  const { t } = useTranslation();
  const form = useForm({ newName: '' });
  const { newName } = form.values;
  const { field } = useConditionKinds().command;
  const defaultWords = field.type === 'command' ? field.defaultWords : {};
  const builtIn = Object.keys(defaultWords);
  const isValid =
    COMMAND_NAME.test(newName) && !Object.hasOwn(commands, newName) && !builtIn.includes(newName);
  const customCommands = Object.entries(commands).filter(([name]) => !builtIn.includes(name));
  const add = form.onSubmit(() => {
    if (!isValid) return;
    onChange({ ...commands, [newName]: newName });
    form.setValues({ newName: '' });
  });
  return (
    <Card title={t('commands.title')}>
      <Hint>
        {t('commands.text')} {t('commands.several')}
      </Hint>
      {Object.entries(defaultWords).map(([name, words]) => (
        <CommandRow
          key={name}
          name={name}
          keywords={commands[name] ?? words}
          onChange={(keywords) => {
            const { [name]: _, ...others } = commands;
            onChange(String(keywords) === String(words) ? others : { ...commands, [name]: keywords });
          }}
        >
          <Hint>{t(`commands.own.${name}`)}</Hint>
        </CommandRow>
      ))}
      {customCommands.map(([name, current]) => (
        <CommandRow
          key={name}
          name={name}
          keywords={current}
          onChange={(keywords) => onChange({ ...commands, [name]: keywords })}
        >
          <IconButton
            icon={IconTrash}
            label={t('commands.remove', { name })}
            onClick={() => onChange(withOptional(commands, name, ''))}
          />
        </CommandRow>
      ))}
      <InlineForm onSubmit={add}>
        <TextInput
          label={t('commands.word')}
          placeholder="encrypt"
          {...form.parsed('newName', (text) => text.trim())}
        />
        <SecondaryButton type="submit" disabled={!isValid}>
          {t('add')}
        </SecondaryButton>
      </InlineForm>
    </Card>
  );
}

interface CommandRowProps {
  readonly name: string;
  readonly keywords: string | readonly string[];
  readonly children: ReactNode;
  onChange(keywords: string | string[]): void;
}

function parseKeywords(text: string): string | string[] {
  if (!text.includes(',')) return text;
  const keywords = text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '');
  return keywords.length > 1 ? keywords : (keywords[0] ?? '');
}

/** Keeps the text as typed, so that a trailing comma can start the next keyword. */
function CommandRow({ name, keywords, children, onChange }: CommandRowProps) {
  const { t } = useTranslation();
  const [text, setText] = useState(() => [keywords].flat().join(', '));
  return (
    <Group gap="sm">
      <RowTitle w={140} truncate>
        {name}
      </RowTitle>
      <TextField
        aria-label={t('commands.written', { name })}
        value={String(parseKeywords(text)) === String(keywords) ? text : [keywords].flat().join(', ')}
        onChange={(input) => {
          setText(input);
          onChange(parseKeywords(input));
        }}
      />
      {children}
    </Group>
  );
}
