/** Edits one rule: its name, condition and passes. A pass is a list of actions that produces one copy of the message. */

import { Group, Stack, Switch } from '@mantine/core';
import { IconPlus, IconTrash, IconX } from '@tabler/icons-react';
import { useTranslation } from 'react-i18next';
import type { Action, Pass, Rule } from '#ui/api/types.ts';
import { AddButton, IconButton, SubtleButton } from '#ui/components/buttons.tsx';
import { TextField } from '#ui/components/fields.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { RowTitle } from '#ui/components/text.tsx';
import { ActionFields } from './action-fields.tsx';
import { ConditionEditor } from './condition-editor.tsx';
import { withOptional } from './shared-fields.tsx';

const PASSES_MAX = 10; // The rule language's limit.

/** Whether any operand in the condition is an empty string or an empty list. */
export const hasEmptyValue = (when: Rule['when']): boolean => /:(?:\[\]|"")[,}]/.test(JSON.stringify(when));

interface RuleEditorProps {
  readonly rule: Rule;
  readonly commands: readonly string[];
  onChange(rule: Rule): void;
}

export function RuleEditor({ rule, commands, onChange }: RuleEditorProps) {
  const { t } = useTranslation();
  return (
    <Stack gap="md">
      <TextField
        label={t('rules.name')}
        value={rule.name}
        maxLength={200}
        {...(!hasEmptyValue(rule.when) && { 'data-autofocus': true })}
        onChange={(input) => onChange({ ...rule, name: input })}
      />
      <Switch
        label={t('monitorRule.label')}
        description={t('monitorRule.help')}
        checked={rule.monitor ?? false}
        onChange={({ currentTarget: { checked } }) => onChange(withOptional(rule, 'monitor', checked || ''))}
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
      <Group>
        <AddButton
          variant="subtle"
          disabled={rule.passes.length >= PASSES_MAX}
          onClick={() => onChange({ ...rule, passes: [...rule.passes, { actions: [{ do: 'nothing' }] }] })}
        >
          {t('rules.addPass')}
        </AddButton>
      </Group>
    </Stack>
  );
}

interface PassEditorProps {
  readonly pass: Pass;
  readonly title: string;
  onChange(pass: Pass): void;
  readonly onRemove: (() => void) | null;
}

/** The initial value of each action. */
const DEFAULT_ACTIONS: { readonly [Kind in Action['do']]: Extract<Action, { do: Kind }> } = {
  sign: { do: 'sign', form: 'clear' },
  encrypt: { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'back-to-sender', headers: 'copied' },
  decrypt: { do: 'decrypt' },
  verify: { do: 'verify', tagSubject: 'problems' },
  scan: { do: 'scan', infected: 'hold', unscannable: 'hold' },
  route: { do: 'route', via: '' },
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
  proof: { do: 'proof' },
  alert: { do: 'alert', to: [] },
};

/** The heading under which each action is offered. The order is that of the list. */
const HEADINGS: Readonly<Record<Action['do'], string>> = {
  encrypt: 'protection',
  sign: 'protection',
  decrypt: 'protection',
  verify: 'protection',
  scan: 'protection',
  nothing: 'delivery',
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

const suggestNextAction = ({ actions }: Pass): Action =>
  [DEFAULT_ACTIONS.sign, DEFAULT_ACTIONS.encrypt].find(
    (candidate) => !actions.some((action) => action.do === candidate.do),
  ) ?? DEFAULT_ACTIONS.acknowledge;

/** Edits one pass of a rule: its actions in order, and where its copy is delivered. */
function PassEditor({ pass, title, onChange, onRemove }: PassEditorProps) {
  const { t } = useTranslation();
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
            <Group key={index} gap="xs" className="sg-editor-line">
              <SelectField
                aria-label={t('action.kind')}
                value={action.do}
                onChange={(choice) => setActions(pass.actions.with(index, DEFAULT_ACTIONS[choice]))}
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
            onClick={() => setActions([...pass.actions, suggestNextAction(pass)])}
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
