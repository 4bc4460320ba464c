/** Edits one pass of a rule: its actions in order, and where its copy is delivered. */

import { Group, Stack } from '@mantine/core';
import { IconPlus, IconTrash, IconX } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import type { Action, Pass } from '../../../api/types.ts';
import { IconButton, SubtleButton } from '../../../components/buttons.tsx';
import { SelectField, TextField } from '../../../components/fields.tsx';
import { RowTitle } from '../../../components/text.tsx';
import { ActionFields } from './action-fields.tsx';
import { withOptional } from './shared-fields.tsx';

interface PassEditorProps {
  readonly pass: Pass;
  readonly title: string;
  onChange(pass: Pass): void;
  readonly onRemove: (() => void) | null;
}

/** The initial value of each action. */
const ACTIONS: { readonly [W in Action['do']]: Extract<Action, { do: W }> } = {
  sign: { do: 'sign', form: 'clear' },
  encrypt: { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'back-to-sender', headers: 'copied' },
  decrypt: { do: 'decrypt' },
  verify: { do: 'verify', tagSubject: 'problems' },
  attachKeys: { do: 'attachKeys', kinds: ['smime', 'openpgp'] },
  linkFiles: { do: 'linkFiles', above: 20, otherwise: 'in-the-mail' },
  addHeader: { do: 'addHeader', name: 'X-Example', value: 'text' },
  deleteHeader: { do: 'deleteHeader', name: 'X-Example' },
  nothing: { do: 'nothing' },
  hold: { do: 'hold' },
  backToSender: { do: 'backToSender' },
  delete: { do: 'delete' },
  forward: { do: 'forward', to: [], instead: false },
  makeKeys: { do: 'makeKeys', for: 'sender', kinds: ['smime', 'openpgp'] },
  acknowledge: { do: 'acknowledge' },
  alert: { do: 'alert', to: [] },
};
const ACTION_NAMES = Object.keys(ACTIONS) as Action['do'][];

export function PassEditor({ pass, title, onChange, onRemove }: PassEditorProps) {
  const { t } = useTranslation();
  const withActions = (actions: Action[]): void => onChange({ ...pass, actions });
  return (
    <fieldset className="sg-fieldset" aria-label={title}>
      <Group justify="space-between" mb={6}>
        <RowTitle>{title}</RowTitle>
        {onRemove && <IconButton icon={IconTrash} label={t('rules.removePass')} onClick={onRemove} />}
      </Group>
      <div className="sg-group">
        <Stack gap="xs" align="flex-start">
          {pass.actions.map((action, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: actions are identified only by position.
            <Group key={index} gap="xs">
              <SelectField
                aria-label={t('action.kind')}
                value={action.do}
                onChange={(choice) => withActions(pass.actions.with(index, ACTIONS[choice as Action['do']]))}
                data={ACTION_NAMES.map((name) => ({ value: name, label: t(`action.${name}`) }))}
              />
              <ActionFields
                action={action}
                onChange={(changed) => withActions(pass.actions.with(index, changed))}
              />
              {pass.actions.length > 1 && (
                <IconButton
                  icon={IconX}
                  label={t('action.remove')}
                  onClick={() => withActions(pass.actions.toSpliced(index, 1))}
                />
              )}
            </Group>
          ))}
          <SubtleButton
            leftSection={<IconPlus size={15} aria-hidden />}
            onClick={() => withActions([...pass.actions, ACTIONS.sign])}
          >
            {t('action.add')}
          </SubtleButton>
          <TextField
            label={t('rules.deliverTo')}
            description={t('rules.deliverToHelp')}
            value={pass.deliverTo ?? ''}
            onChange={(input) => onChange(withOptional(pass, 'deliverTo', input.trim()))}
          />
        </Stack>
      </div>
    </fieldset>
  );
}
