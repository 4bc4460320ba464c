/** The connection rules as text: checked first, with the mails of the last days that they would have refused; then set. */
import { Checkbox, Textarea } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { ConnectionRulesState, RulesCheck } from '../../../api/types.ts';
import { ActionButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';

interface DialogProps {
  readonly state: ConnectionRulesState;
  onClose(): void;
}

const EXAMPLE = `- name: Scanner in the hall
  peers: 192.0.2.17
  senders: { allowed: scanner@example.org }
- name: Blocked network
  peers: [203.0.113.0/24]
  connect: refuse
`;

export function RulesDialog({ state, onClose }: DialogProps) {
  const { t } = useTranslation();
  const [source, setSource] = useState(state.source);
  const form = useForm({ anyway: false });
  const check = useAction(() => api.door.setRules.mutate({ source, dryRun: true, reason: 'dry run' }));
  const found = check.data;
  const isGood =
    found !== undefined && found.problems.length === 0 && (found.missed.length === 0 || form.values.anyway);
  return (
    <ReasonDialog
      title={t('door.editTitle')}
      explanation={t('door.editText')}
      action={t('door.save')}
      blocked={!isGood}
      onClose={onClose}
      onConfirm={(reason) =>
        api.door.setRules.mutate({ source, version: state.version, anyway: true, reason })
      }
      invalidates={[['door']]}
    >
      <Textarea
        label={t('door.source')}
        placeholder={EXAMPLE}
        value={source}
        onChange={(event) => {
          setSource(event.currentTarget.value);
          form.setValues({ anyway: false });
          check.reset(); // It was about another text.
        }}
        autosize
        minRows={8}
        maxRows={20}
        spellCheck={false}
        styles={{ input: { fontFamily: 'var(--mantine-font-family-monospace)' } }}
      />
      <ActionButton action={check}>{t('door.checkNow')}</ActionButton>
      {found && <Found found={found} />}
      {found && found.missed.length > 0 && <Checkbox label={t('door.anyway')} {...form.checkbox('anyway')} />}
    </ReasonDialog>
  );
}

function Found({ found: { problems, missed } }: { found: RulesCheck }) {
  const { t } = useTranslation();
  if (problems.length > 0)
    return (
      <Notice tone="bad" title={t('door.wrong')}>
        {problems.map(({ line, message }) => (
          <div key={`${line} ${message}`}>
            {line === null ? message : t('door.inLine', { line, message })}
          </div>
        ))}
      </Notice>
    );
  if (missed.length === 0) return <Notice tone="good">{t('door.good')}</Notice>;
  return (
    <Notice tone="warn" title={t('door.missed')}>
      {missed.map(({ peer, listener, rule, refusal, mails }) => (
        <div key={`${peer} ${listener} ${refusal}`}>
          {t('door.missedLine', { count: mails, peer, listener, rule, refusal })}
        </div>
      ))}
    </Notice>
  );
}
