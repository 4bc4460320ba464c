/** Edits one pass of a rule: its actions in order, and where its copy is delivered. */

import { Group, Stack } from '@mantine/core';
import { IconPlus, IconTrash, IconX } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import type { Action, Pass, RuleDefaults } from '#ui/api/types.ts';
import { IconButton, SubtleButton } from '#ui/components/buttons.tsx';
import { TextField } from '#ui/components/fields.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { RowTitle } from '#ui/components/text.tsx';
import { ActionFields } from './action-fields.tsx';
import { withOptional } from './with-optional.ts';

/** The initial value of each action. */
const initialActions = ({
  sign,
  encrypt,
}: RuleDefaults): { readonly [Kind in Action['do']]: Extract<Action, { do: Kind }> } => ({
  sign,
  encrypt,
  decrypt: { do: 'decrypt' },
  verify: { do: 'verify', tagSubject: 'problems' },
  scan: { do: 'scan', infected: 'hold', unscannable: 'hold' },
  route: { do: 'route', via: '' },
  attachKeys: { do: 'attachKeys', kinds: ['smime', 'openpgp'] },
  linkFiles: { do: 'linkFiles', above: 20, otherwise: 'in-the-mail', signIn: encrypt.signIn },
  addHeader: { do: 'addHeader', name: 'X-Example', value: 'text' },
  deleteHeader: { do: 'deleteHeader', name: 'X-Example' },
  nothing: { do: 'nothing' },
  askSender: { do: 'askSender' },
  hold: { do: 'hold' },
  backToSender: { do: 'backToSender' },
  delete: { do: 'delete' },
  forward: { do: 'forward', to: [], instead: false },
  makeKeys: { do: 'makeKeys', for: 'sender', kinds: ['smime', 'openpgp'] },
  acknowledge: { do: 'acknowledge' },
  proof: { do: 'proof' },
  alert: { do: 'alert', to: [] },
});

/** The heading under which each action is offered. The order is that of the list. */
const HEADINGS: Readonly<Record<Action['do'], string>> = {
  encrypt: 'protection',
  sign: 'protection',
  decrypt: 'protection',
  verify: 'protection',
  scan: 'protection',
  nothing: 'delivery',
  askSender: 'delivery',
  hold: 'delivery',
  backToSender: 'delivery',
  delete: 'delivery',
  forward: 'delivery',
  route: 'delivery',
  linkFiles: 'message',
  addHeader: 'message',
  deleteHeader: 'message',
  attachKeys: 'keys',
  makeKeys: 'keys',
  acknowledge: 'notifications',
  proof: 'notifications',
  alert: 'notifications',
};

const SECTIONS = [...Map.groupBy(Object.keys(HEADINGS) as Action['do'][], (name) => HEADINGS[name])];

const suggestNextAction = ({ actions }: Pass): Action['do'] =>
  (['sign', 'encrypt'] as const).find((name) => !actions.some((action) => action.do === name)) ??
  'acknowledge';

interface PassEditorProps {
  readonly pass: Pass;
  readonly title: string;
  readonly defaults: RuleDefaults;
  onChange(pass: Pass): void;
  readonly onRemove: (() => void) | null;
}

export function PassEditor({ pass, title, defaults, onChange, onRemove }: PassEditorProps) {
  const { t } = useTranslation();
  const initial = initialActions(defaults);
  const setActions = (actions: Action[]): void => onChange({ ...pass, actions });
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
            <Group key={index} gap="xs" align="flex-end" className="sg-editor-line">
              <SelectField
                label={t('action.kind')}
                value={action.do}
                onChange={(choice) => setActions(pass.actions.with(index, initial[choice]))}
                data={SECTIONS.map(([heading, names]) => ({
                  group: t(`action.heading.${heading}`),
                  items: names.map((name) => ({ value: name, label: t(`action.${name}`) })),
                }))}
              />
              <ActionFields
                action={action}
                onChange={(changed) => setActions(pass.actions.with(index, changed))}
              />
              {pass.actions.length > 1 && (
                <IconButton
                  icon={IconX}
                  label={t('action.remove')}
                  onClick={() => setActions(pass.actions.toSpliced(index, 1))}
                />
              )}
            </Group>
          ))}
          <SubtleButton
            leftSection={<IconPlus size={15} aria-hidden />}
            onClick={() => setActions([...pass.actions, initial[suggestNextAction(pass)]])}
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
