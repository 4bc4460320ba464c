/** The connection rules, in evaluation order, with a form for one rule and a YAML editor for all of them. */
import { Checkbox, Textarea } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import type { ConnectionRule, ConnectionRulesState, RulesCheck } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ActionButton, SubtleButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import type { Field } from '#ui/components/record.ts';
import { type RecordList, RecordTable, type RowChange, SaveWarning } from '#ui/components/record-list.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { findInsertPosition, shadows } from './rule-order.ts';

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
    advancedField(`perMinute.${counter}`, 'number', { max: 1_000_000 }),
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

function validateRule(
  rule: ConnectionRule,
  {
    others,
    isNew,
    listeners,
  }: { others: readonly ConnectionRule[]; isNew: boolean; listeners: readonly string[] },
  t: TFunction,
) {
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

const TONES = { accept: 'good', later: 'warn', refuse: 'bad' } as const;

const EXAMPLE = `- name: Scanner in the hall
  peers: 192.0.2.17
  senders: { allowed: scanner@example.org }
- name: Blocked network
  peers: [203.0.113.0/24]
  connect: refuse
`;

/** Edits the connection rules as text. Before saving, a dry run shows which recent messages they would have rejected. */
function YamlEditorDialog({ state, onClose }: { state: ConnectionRulesState; onClose(): void }) {
  const { t } = useTranslation();
  const [source, setSource] = useState(state.source);
  const form = useForm({ anyway: false });
  const check = useAction(() => api.door.setRules.mutate({ source, dryRun: true, reason: 'dry run' })); // legacy name
  const result = check.data;
  const canSave =
    result !== undefined &&
    result.problems.length === 0 &&
    (result.missed.length === 0 || form.values.anyway);
  return (
    <ReasonDialog
      size="lg"
      needsReason={false}
      title={t('connectionRules.editTitle')}
      explanation={t('connectionRules.editText')}
      action={t('record.save')}
      blocked={!canSave}
      onClose={onClose}
      onConfirm={
        (reason) => api.door.setRules.mutate({ source, version: state.version, anyway: true, reason }) // legacy name
      }
      invalidates={[trpc.door.state]} // legacy name
    >
      <Textarea
        label={t('connectionRules.source')}
        placeholder={EXAMPLE}
        value={source}
        onChange={(event) => {
          setSource(event.currentTarget.value);
          form.setValues({ anyway: false });
          check.reset(); // The result applied to the previous text.
        }}
        autosize
        minRows={8}
        maxRows={20}
        spellCheck={false}
        styles={{ input: { fontFamily: 'var(--mantine-font-family-monospace)' } }}
      />
      <ActionButton action={check}>{t('connectionRules.checkNow')}</ActionButton>
      {result && <CheckResult result={result} />}
      {result && result.missed.length > 0 && (
        <Checkbox label={t('connectionRules.anyway')} {...form.checkbox('anyway')} />
      )}
    </ReasonDialog>
  );
}

function CheckResult({ result: { problems, missed: wouldReject } }: { result: RulesCheck }) {
  const { t } = useTranslation();
  if (problems.length > 0)
    return (
      <Notice tone="bad" title={t('connectionRules.wrong')}>
        {problems.map(({ line, message }) => (
          <div key={`${line} ${message}`}>
            {line === null ? message : t('connectionRules.inLine', { line, message })}
          </div>
        ))}
      </Notice>
    );
  if (wouldReject.length === 0) return <Notice tone="good">{t('connectionRules.good')}</Notice>;
  return (
    <Notice tone="warn" title={t('connectionRules.missed')}>
      {wouldReject.map(({ peer, listener, rule, refusal, mails: messageCount }) => (
        <div key={`${peer} ${listener} ${refusal}`}>
          {t('connectionRules.missedLine', { count: messageCount, peer, listener, rule, refusal })}
        </div>
      ))}
    </Notice>
  );
}

const joinList = (items: readonly (string | number)[]): string => items.join(', ');

function describeMatch(rule: ConnectionRule, t: TFunction): string {
  const parts = [
    rule.peers && t('connectionRules.whom.peers', { list: joinList(rule.peers) }),
    rule.listeners && t('connectionRules.whom.listeners', { list: joinList(rule.listeners) }),
    rule.localAddresses && t('connectionRules.whom.localAddresses', { list: joinList(rule.localAddresses) }),
    rule.localPorts && t('connectionRules.whom.localPorts', { list: joinList(rule.localPorts) }),
  ].filter((part) => part !== undefined);
  return parts.length === 0 ? t('connectionRules.whom.all') : parts.join(' · ');
}

function describeEffects(rule: ConnectionRule, t: TFunction): string[] {
  const { senders = {}, recipients = {}, received = {}, dns = {}, perMinute = {} } = rule;
  const lists = [
    ['sendersAllowed', senders.allowed],
    ['sendersRefused', senders.refused],
    ['recipientsAllowed', recipients.allowed],
    ['recipientsRefused', recipients.refused],
    ['hopsForbidden', received.forbidden],
    ['without', rule.without],
  ] as const;
  return [
    rule.tls && t('connectionRules.says.tls'),
    ...lists.map(([name, list]) => list && t(`connectionRules.says.${name}`, { list: joinList(list) })),
    received.most !== undefined && t('connectionRules.says.hops', { count: received.most }),
    ...Object.entries(dns).map(
      ([check, action]) =>
        `${t(`connectionRules.check.${check as keyof typeof dns}`)}: ${t(`connectionRules.then.${action}`)}`,
    ),
    ...Object.entries(perMinute).map(([counter, count]) =>
      t(`connectionRules.perMinute.${counter as keyof typeof perMinute}`, { count }),
    ),
    rule.xclient && t(`connectionRules.xclient.${rule.xclient}`),
  ].filter((part) => typeof part === 'string');
}
