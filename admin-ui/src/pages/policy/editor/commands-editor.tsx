/** Subject commands: the word that rules use, and what a sender writes for it. */
import { Group, TextInput } from '@mantine/core';
import { IconTrash } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import type { RuleSet } from '../../../api/types.ts';
import { IconButton, SecondaryButton } from '../../../components/buttons.tsx';
import { InlineForm } from '../../../components/forms.tsx';
import { Card } from '../../../components/surface.tsx';
import { Hint, RowTitle } from '../../../components/text.tsx';
import { useForm } from '../../../components/use-form.ts';
import { CommandWords } from './command-words.tsx';
import { OwnCommands, useOwnCommands } from './own-commands.tsx';
import { withOptional } from './small-fields.tsx';

type Commands = RuleSet['commands'];
const WORD = /^[a-z][a-z0-9_]*$/; // The rule language's own rule for the word.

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
  const own = useOwnCommands();
  const valid = WORD.test(word) && !Object.hasOwn(commands, word) && !own.includes(word);
  const added = Object.entries(commands).filter(([name]) => !own.includes(name));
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
      <OwnCommands commands={commands} onChange={onChange} />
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
