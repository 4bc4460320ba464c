/** The dialogs that publish, schedule, discard or overwrite a draft. The API calls a rule set `book`. */

import { TextInput, Title } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { POLICY_QUERIES } from '#ui/api/queries.ts';
import type { PolicyState } from '#ui/api/types.ts';
import { FormDialog, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { fromWallTime, timeZone } from '#ui/components/time-zone.ts';
import { useForm } from '#ui/components/use-form.ts';
import { ComparisonResult, losesProtection, useComparison } from './draft-comparison.tsx';
import { DraftDiff } from './draft-diff.tsx';
import { MissingConversationRule } from './editor/conversations.tsx';
import { usePolicyScope } from './editor/policy-context.ts';
import { type Draft, EMPTY_RULE_SET } from './editor/use-draft.ts';
import { RuleChanges } from './rule-changes.tsx';
import { ConfigurationFindings, RuleSetNotes, useConfigurationCheck } from './rule-set-findings.tsx';

/** An open dialog. It acts on the version that the operator saw, so the server rejects it if someone else has saved since. */
export interface DraftAction {
  readonly name: 'publish' | 'schedule' | 'unschedule' | 'discard' | 'discardEdits' | 'overwrite';
  readonly version: number;
}

interface DraftDialogProps {
  readonly state: PolicyState;
  readonly draft: Draft;
  readonly action: DraftAction;
  onClose(): void;
}

export function DraftDialog(props: DraftDialogProps) {
  const { state, draft, action, onClose } = props;
  const { name, version } = action;
  const { t } = useTranslation();
  const scope = usePolicyScope();
  if (name === 'publish' || name === 'schedule') return <PublishDialog {...props} />;
  const dialog = { title: t(`rules.${name}`), explanation: t(`rules.${name}Text`), onClose };
  if (name === 'discardEdits') return <FormDialog {...dialog} dangerous onSubmit={draft.discard} />;
  if (name === 'overwrite') {
    const saved = state.draft ?? state.published;
    return (
      <FormDialog {...dialog} size="lg" dangerous onSubmit={() => draft.overwrite(version)}>
        {draft.source === undefined ? (
          <RuleChanges before={saved?.book ?? EMPTY_RULE_SET} after={draft.ruleSet} />
        ) : (
          <DraftDiff before={saved?.source ?? ''} after={draft.source} />
        )}
      </FormDialog>
    );
  }
  return (
    <ReasonDialog
      {...dialog}
      needsReason={name === 'unschedule'}
      dangerous={name === 'discard'}
      onConfirm={(reason) =>
        name === 'discard'
          ? api.policy.discardDraft.mutate({ ...scope, version, reason })
          : api.policy.schedule.mutate({ ...scope, version, reason, fromMs: null })
      }
      success={t(`rules.${name}Done`)}
      invalidates={POLICY_QUERIES}
    />
  );
}

/** Shows what the draft changes in the rules and for recent mail, and then publishes or schedules it. */
function PublishDialog({ state, action: { name, version }, onClose }: DraftDialogProps) {
  const { t } = useTranslation();
  const scope = usePolicyScope();
  // What is shown must not change while the dialog is open, but the draft that was just saved may load after it opens.
  const [snapshot, setSnapshot] = useState(state);
  if (snapshot.version < version && state.version > snapshot.version) setSnapshot(state);
  const { draft, published } = snapshot;
  const form = useForm({ from: '' });
  const { from } = form.values;
  const comparison = useComparison(version);
  const check = useConfigurationCheck(draft?.book);
  const isWeaker = comparison.data !== undefined && losesProtection(comparison.data);
  const hasProblems = check.data?.some(({ item }) => item !== undefined && item !== 'signatures') === true;
  return (
    <ReasonDialog
      size="lg"
      title={t(`rules.${name}`)}
      explanation={t(`rules.${name}Text`)}
      action={t(isWeaker || hasProblems ? `rules.${name}Anyway` : `rules.${name}`)}
      dangerous={isWeaker}
      blocked={comparison.isLoading || check.isLoading || (name === 'schedule' && from === '')}
      onClose={onClose}
      onConfirm={(reason) =>
        name === 'publish'
          ? api.policy.publish.mutate({ ...scope, version, reason })
          : api.policy.schedule.mutate({ ...scope, version, reason, fromMs: fromWallTime(from) })
      }
      success={t(`rules.${name}Done`)}
      invalidates={POLICY_QUERIES}
    >
      {name === 'schedule' && (
        <TextInput
          type="datetime-local"
          label={t('rules.scheduleFrom', { zone: timeZone() })}
          {...form.field('from')}
          required
        />
      )}
      <ConfigurationFindings check={check} />
      <Title order={3} size="h5">
        {t('ruleChanges.title')}
      </Title>
      {draft && <RuleChanges before={published?.book ?? EMPTY_RULE_SET} after={draft.book} />}
      {draft && <RuleSetNotes ruleSet={draft} />}
      {draft?.lacksConversationRule && <MissingConversationRule draft={null} />}
      <Title order={3} size="h5">
        {t('compare.title')}
      </Title>
      <ComparisonResult query={comparison} />
    </ReasonDialog>
  );
}
