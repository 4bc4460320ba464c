/** Edits subject commands: the name that rules use, and the keywords that senders type for it. */
import { Group, TextInput } from '@mantine/core';
import { IconTrash } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { RuleSet } from '../../../api/types.ts';
import { IconButton, SecondaryButton } from '../../../components/buttons.tsx';
import { InlineForm } from '../../../components/forms.tsx';
import { Card } from '../../../components/layout.tsx';
import { Hint, RowTitle } from '../../../components/text.tsx';
import { useForm } from '../../../components/use-form.ts';
import { useConditionKinds } from './condition-kinds.ts';
import { withOptional } from './shared-fields.tsx';

type Commands = RuleSet['commands'];
const COMMAND_NAME = /^[a-z][a-z0-9_]*$/; // The rule language's syntax for a command name.

export function CommandsEditor({
  commands,
  onChange,
}: {
  commands: Commands;
  onChange(commands: Commands): void;
}) {
  const { t } = useTranslation();
  const form = useForm({ word: '' });
  const { word } = form.values;
  const builtIn = useBuiltInCommands();
  const valid = COMMAND_NAME.test(word) && !Object.hasOwn(commands, word) && !builtIn.includes(word);
  const added = Object.entries(commands).filter(([name]) => !builtIn.includes(name));
  const add = form.onSubmit(() => {
    if (!valid) return;
    onChange({ ...commands, [word]: word });
    form.setValues({ word: '' });
  });
  return (
    <Card title={t('commands.title')}>
      <Hint>
        {t('commands.text')} {t('commands.several')}
      </Hint>
      <BuiltInCommands commands={commands} onChange={onChange} />
      {added.map(([name, written]) => (
        <Group key={name} gap="sm">
          <RowTitle w={140} truncate>
            {name}
          </RowTitle>
          <CommandWords
            label={t('commands.written', { name })}
            words={written}
            onChange={(words) => onChange({ ...commands, [name]: words })}
          />
          <IconButton
            icon={IconTrash}
            label={t('commands.remove', { name })}
            onClick={() => onChange(withOptional(commands, name, ''))}
          />
        </Group>
      ))}
      <InlineForm onSubmit={add}>
        <TextInput
          label={t('commands.word')}
          placeholder="encrypt"
          {...form.parsed('word', (text) => text.trim())}
        />
        <SecondaryButton type="submit" disabled={!valid}>
          {t('add')}
        </SecondaryButton>
      </InlineForm>
    </Card>
  );
}

interface CommandWordsProps {
  readonly label: string;
  readonly words: string | readonly string[];
  onChange(words: string | string[]): void;
}

function parseKeywords(text: string): string | string[] {
  if (!text.includes(',')) return text;
  const words = text.split(',').flatMap((word) => word.trim() || []);
  return words.length > 1 ? words : (words[0] ?? '');
}

/** Keeps the text as typed, so that a trailing comma can start the next keyword. */
function CommandWords({ label, words, onChange }: CommandWordsProps) {
  const [text, setText] = useState(() => [words].flat().join(', '));
  return (
    <TextInput
      aria-label={label}
      value={text}
      onChange={(event) => {
        setText(event.currentTarget.value);
        onChange(parseKeywords(event.currentTarget.value));
      }}
    />
  );
}

/** The names of the built-in subject commands. */
function useBuiltInCommands(): readonly string[] {
  const { field } = useConditionKinds().command;
  return field.type === 'command' ? field.own : [];
}

function BuiltInCommands({
  commands,
  onChange,
}: {
  readonly commands: Commands;
  onChange(commands: Commands): void;
}) {
  const { t } = useTranslation();
  return useBuiltInCommands().map((name) => (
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
