/** The connection rules, in evaluation order. */
import { Checkbox, Group, Textarea } from '@mantine/core';
import { IconPlugConnected } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { ConnectionRule, ConnectionRulesState, RulesCheck } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ActionButton, RowButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { EmptyList, Surface } from '../../../components/layout.tsx';
import { Notice } from '../../../components/notice.tsx';
import { Hint, LongText, RowTitle } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';

export function RulesCard({ state }: { state: ConnectionRulesState }) {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState(false);
  const edit = can('door.setRules') ? (
    <RowButton onClick={() => setEditing(true)}>{t('connectionRules.edit')}</RowButton>
  ) : undefined;
  return (
    <Surface title={t('connectionRules.rules')} aside={edit} flush>
      {state.rules.length === 0 && <EmptyList icon={IconPlugConnected} topic="connectionRules.none" />}
      {state.rules.map((rule, index) => (
        <div key={rule.name} className="sg-row">
          <Group gap="xs" wrap="nowrap" align="baseline">
            <Hint>{index + 1}</Hint>
            <RowTitle long>{rule.name}</RowTitle>
          </Group>
          <Hint long>{describeMatch(rule, t)}</Hint>
          {describeEffects(rule, t).map((effects) => (
            <LongText key={effects}>{effects}</LongText>
          ))}
        </div>
      ))}
      {editing && <RulesDialog state={state} onClose={() => setEditing(false)} />}
    </Surface>
  );
}

const EXAMPLE = `- name: Scanner in the hall
  peers: 192.0.2.17
  senders: { allowed: scanner@example.org }
- name: Blocked network
  peers: [203.0.113.0/24]
  connect: refuse
`;

/** Edits the connection rules as text. Before saving, a dry run shows which recent messages they would have rejected. */
function RulesDialog({ state, onClose }: { state: ConnectionRulesState; onClose(): void }) {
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
      title={t('connectionRules.editTitle')}
      explanation={t('connectionRules.editText')}
      action={t('connectionRules.save')}
      blocked={!canSave}
      onClose={onClose}
      onConfirm={
        (reason) => api.door.setRules.mutate({ source, version: state.version, anyway: true, reason }) // legacy name
      }
      invalidates={[['connection-rules']]}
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
      {wouldReject.map(({ peer, listener, rule, refusal, mails }) => (
        <div key={`${peer} ${listener} ${refusal}`}>
          {t('connectionRules.missedLine', { count: mails, peer, listener, rule, refusal })}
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
  const effects = [
    rule.connect && t(`connectionRules.says.${rule.connect}`),
    rule.tls && t('connectionRules.says.tls'),
    ...lists.map(([name, list]) => list && t(`connectionRules.says.${name}`, { list: joinList(list) })),
    received.most !== undefined && t('connectionRules.says.hops', { count: received.most }),
    ...Object.entries(dns).map(
      ([check, action]) =>
        `${t(`connectionRules.check.${check as keyof typeof dns}`)}: ${t(`connectionRules.then.${action}`)}`,
    ),
    ...Object.entries(perMinute).map(([what, count]) =>
      t(`connectionRules.perMinute.${what as keyof typeof perMinute}`, { count }),
    ),
    rule.xclient && t(`connectionRules.xclient.${rule.xclient}`),
  ].filter((part) => typeof part === 'string');
  return effects.length === 0 ? [t('connectionRules.says.nothing')] : effects;
}
