/** The YAML editor for all connection rules. */

import { Checkbox, Textarea } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ConnectionRulesState } from '#ui/api/types.ts';
import { ActionButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { CheckResult } from './check-result.tsx';

const EXAMPLE = `- name: Scanner in the hall
  peers: 192.0.2.17
  senders: { allowed: scanner@example.org }
- name: Blocked network
  peers: [203.0.113.0/24]
  connect: refuse
`;

/** Edits the connection rules as text. Before saving, a dry run shows which recent messages they would have rejected. */
export function YamlEditorDialog({ state, onClose }: { state: ConnectionRulesState; onClose(): void }) {
  const { t } = useTranslation();
  const [source, setSource] = useState(state.source);
  const form = useForm({ anyway: false });
  const check = useAction(() => api.door.setRules.mutate({ source, dryRun: true, reason: 'dry run' })); // legacy name
  const result = check.data;
  const canSave =
    result !== undefined &&
    result.problems.length === 0 &&
    (result.missed.length === 0 || form.values.anyway);
  const save = (reason: string) =>
    api.door.setRules.mutate({ source, version: state.version, anyway: true, reason }); // legacy name
  return (
    <ReasonDialog
      size="lg"
      needsReason={false}
      title={t('connectionRules.editTitle')}
      explanation={t('connectionRules.editText')}
      action={t('record.save')}
      blocked={!canSave}
      onClose={onClose}
      onConfirm={save}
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
