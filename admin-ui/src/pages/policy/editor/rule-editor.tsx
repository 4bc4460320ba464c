/** Edits one rule: its name, condition and passes. */

import { Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { Rule } from '../../../api/types.ts';
import { AddButton, SecondaryButton } from '../../../components/buttons.tsx';
import { TextField } from '../../../components/fields.tsx';
import { Problems, RowTitle } from '../../../components/text.tsx';
import { ConditionEditor } from './condition-editor.tsx';
import { PassEditor } from './pass-editor.tsx';

const PASSES_MAX = 10; // The rule language's limit.

interface RuleEditorProps {
  readonly rule: Rule;
  readonly commands: readonly string[];
  readonly problems: readonly string[];
  onChange(rule: Rule): void;
  onDone(): void;
}

export function RuleEditor({ rule, commands, problems, onChange, onDone }: RuleEditorProps) {
  const { t } = useTranslation();
  return (
    <Stack gap="md">
      <TextField
        label={t('rules.name')}
        value={rule.name}
        maxLength={200}
        onChange={(input) => onChange({ ...rule, name: input })}
        autoFocus
      />
      <fieldset className="sg-fieldset" aria-label={t('rules.when')}>
        <RowTitle mb={6}>{t('rules.when')}</RowTitle>
        <ConditionEditor
          condition={rule.when}
          commands={commands}
          onChange={(when) => onChange({ ...rule, when })}
        />
      </fieldset>
      {rule.passes.map((pass, index) => (
        <PassEditor
          // biome-ignore lint/suspicious/noArrayIndexKey: passes are identified only by position.
          key={index}
          pass={pass}
          title={rule.passes.length > 1 ? t('rules.pass', { number: index + 1 }) : t('rules.then')}
          onChange={(changed) => onChange({ ...rule, passes: rule.passes.with(index, changed) })}
          onRemove={
            rule.passes.length > 1
              ? () => onChange({ ...rule, passes: rule.passes.toSpliced(index, 1) })
              : null
          }
        />
      ))}
      <Problems problems={problems} />
      <Group justify="space-between">
        <AddButton
          variant="subtle"
          disabled={rule.passes.length >= PASSES_MAX}
          onClick={() => onChange({ ...rule, passes: [...rule.passes, { actions: [{ do: 'nothing' }] }] })}
        >
          {t('rules.addPass')}
        </AddButton>
        <SecondaryButton onClick={onDone}>{t('rules.done')}</SecondaryButton>
      </Group>
    </Stack>
  );
}
