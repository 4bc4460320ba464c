/** The connection rules, in evaluation order, with a form for one rule. */

import { Checkbox } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import type { ConnectionRule, ConnectionRulesState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SubtleButton } from '#ui/components/buttons.tsx';
import type { Field } from '#ui/components/record.ts';
import { type RecordList, RecordTable, type RowChange, SaveWarning } from '#ui/components/record-list.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { CheckResult } from './check-result.tsx';
import { describeEffects, describeMatch } from './describe-rule.ts';
import { findInsertPosition, shadows } from './rule-order.ts';
import { YamlEditorDialog } from './yaml-editor-dialog.tsx';

const PER_MINUTE_MAX = 1_000_000;

const TONES = { accept: 'good', later: 'warn', refuse: 'bad' } as const;

const advancedField = (path: string, kind: Field['kind'], options: Partial<Field> = {}): Field => ({
  path,
  kind,
  isAdvanced: true,
  ...options,
});

const FIELDS: readonly Field[] = [
  { path: 'name', kind: 'text', required: true },
  { path: 'connect', kind: 'choice', choices: ['', 'refuse', 'later'] },
  { path: 'peers', kind: 'list', syntax: 'range' },
  { path: 'listeners', kind: 'lines' },
  { path: 'senders.refused', kind: 'lines' },
  { path: 'senders.allowed', kind: 'lines' },
  advancedField('recipients.refused', 'lines'),
  advancedField('recipients.allowed', 'lines'),
  advancedField('tls', 'choice', { choices: ['', 'required'] }),
  ...['connections', 'mails', 'recipients'].map((counter) =>
    advancedField(`perMinute.${counter}`, 'number', { max: PER_MINUTE_MAX }),
  ),
];

async function saveRules(
  { rows, reason, isConfirmed }: RowChange<ConnectionRule>,
  version: number,
  t: TFunction,
): Promise<void> {
  // `door` is the API's name for the connection rules. `anyway` saves in spite of warnings (legacy name).
  const result = await api.door.setRules // legacy name
    .mutate({ source: JSON.stringify(rows), version, anyway: isConfirmed, reason })
    .finally(() => invalidate(trpc.door.state)); // legacy name
  if (result.done) return toast(t('record.saved'));
  if (result.problems.length > 0) {
    const cause = result.problems.map(({ path, message }) => `${path}: ${message}`).join('\n');
    throw new TextError('connectionRules.invalid', { cause });
  }
  throw new SaveWarning((checked, setChecked) => (
    <>
      <CheckResult result={result} />
      <Checkbox
        label={t('connectionRules.anyway')}
        checked={checked}
        onChange={(event) => setChecked(event.currentTarget.checked)}
      />
    </>
  ));
}

interface RuleContext {
  readonly others: readonly ConnectionRule[];
  readonly isNew: boolean;
  readonly listeners: readonly string[];
}

function validateRule(rule: ConnectionRule, { others, isNew, listeners }: RuleContext, t: TFunction) {
  const duplicate = isNew && others.find((other) => shadows(other, rule) && shadows(rule, other));
  return {
    name: others.some(({ name }) => name === rule.name) && t('record.problem.nameTaken'),
    peers: duplicate && t('connectionRules.sameClients', { name: duplicate.name }),
    listeners:
      rule.listeners?.some((name) => !listeners.includes(name)) &&
      t('connectionRules.unknownListener', { names: listeners.join(', ') }),
  };
}

export function RulesCard({ state }: { state: ConnectionRulesState }) {
  const { t } = useTranslation();
  const canEdit = useCan()('door.setRules');
  const [editing, setEditing] = useState<ConnectionRulesState | null>(null);
  const { rules, version } = state;
  const listeners = state.listeners.map(({ name }) => name);
  const list: RecordList<ConnectionRule> = {
    topic: 'connectionRules.form',
    rows: rules,
    fields: FIELDS,
    blank: {},
    canEdit,
    isOrdered: true,
    findPosition: findInsertPosition,
    getLabel: ({ name }) => name,
    validate: (rule, others, _texts, previous) =>
      validateRule(rule, { others, isNew: !previous, listeners }, t),
    save: (change) => saveRules(change, version, t),
  };
  const isShadowed = (rule: ConnectionRule): boolean =>
    rules.slice(0, rules.indexOf(rule)).some((earlier) => shadows(earlier, rule));
  const actionLabel = (rule: ConnectionRule): string =>
    t(`connectionRules.form.choice.connect.${rule.connect ?? 'unset'}`);
  return (
    <>
      <RecordTable
        list={list}
        aside={
          canEdit && (
            <SubtleButton onClick={() => setEditing(state)}>{t('connectionRules.edit')}</SubtleButton>
          )
        }
        columns={[
          {
            label: t('list.name'),
            value: list.getLabel,
            render: (rule) => (
              <>
                {rule.name}{' '}
                {isShadowed(rule) && (
                  <StatusBadge tone="bad" wraps>
                    {t('connectionRules.unused')}
                  </StatusBadge>
                )}
              </>
            ),
          },
          { label: t('connectionRules.matches'), value: (rule) => describeMatch(rule, t) },
          {
            label: t('connectionRules.form.field.connect'),
            value: actionLabel,
            filter: true,
            render: (rule) => (
              <StatusBadge tone={TONES[rule.connect ?? 'accept']}>{actionLabel(rule)}</StatusBadge>
            ),
          },
          { label: t('connectionRules.restrictions'), value: (rule) => describeEffects(rule, t).join(' · ') },
        ]}
      />
      {editing && <YamlEditorDialog state={editing} onClose={() => setEditing(null)} />}
    </>
  );
}
