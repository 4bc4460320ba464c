/** Saving, publishing, scheduling and discarding a draft, and reverting to the previous rule set. The API calls a rule set `book`. */
import { Button, Group, List, Stack, TextInput, Title } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { POLICY_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { problemText } from '#ui/api/reasons.ts';
import type { PolicyState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { FormDialog, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { fromWallTime, timeZone } from '#ui/components/time-zone.ts';
import { toast } from '#ui/components/toast.tsx';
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

interface DraftProps {
  readonly state: PolicyState;
  readonly draft: Draft;
}

/** Shows whether there are unsaved or unpublished changes, and offers the next steps. */
export function DraftNotice({
  state,
  draft,
  onAction,
}: DraftProps & { onAction(name: DraftAction['name']): void }) {
  const { t } = useTranslation();
  const canPublish = useCan()('policy.publish');
  const saved = state.draft;
  const renderButton = (name: DraftAction['name']) => (
    <Button
      size="xs"
      variant={name === 'publish' ? 'filled' : 'default'}
      loading={name === 'publish' && draft.save.isPending}
      onClick={() => onAction(name)}
    >
      {t(`rules.${name}`)}
    </Button>
  );
  const savedBy = saved && t('rules.draftBy', { time: formatDateTime(saved.savedAtMs), by: saved.by });
  if (draft.isOutdated) {
    return (
      <Notice tone="warn" title={t('rules.outdated')}>
        <Stack gap="xs">
          <span>
            {savedBy} {t('rules.outdatedText')}
          </span>
          <Group gap="sm">
            {draft.isEditable && renderButton('overwrite')}
            {renderButton('discardEdits')}
          </Group>
        </Stack>
      </Notice>
    );
  }
  if (!draft.isEdited && !saved) return null;
  const schedule = saved?.schedule;
  const title = schedule
    ? t('rules.scheduled', { time: formatDateTime(schedule.fromMs), by: schedule.by })
    : t(draft.isEdited ? 'rules.unsaved' : 'rules.draftTitle');
  const save = (): void =>
    draft.save.mutate(undefined, { onSuccess: (version) => version !== null && toast(t('rules.saved')) });
  return (
    <Notice tone="calm" title={title}>
      <Stack gap="xs">
        <span>{draft.isEdited ? t('rules.unsavedText') : savedBy}</span>
        <Group gap="sm">
          {canPublish && renderButton('publish')}
          {draft.isEdited && (
            <SecondaryButton size="xs" disabled={draft.save.isPending} onClick={save}>
              {t('rules.save')}
            </SecondaryButton>
          )}
          {canPublish && renderButton(schedule ? 'unschedule' : 'schedule')}
          {draft.isEdited ? renderButton('discardEdits') : canPublish && renderButton('discard')}
        </Group>
      </Stack>
    </Notice>
  );
}

const scrollIntoView = (element: HTMLElement | null): void =>
  void element?.scrollIntoView({ block: 'nearest' });

/** Why the edits could not be saved. */
export function DraftErrors({ draft }: { draft: Draft }) {
  const { t } = useTranslation();
  const error = draft.isOutdated ? null : (draft.save.error ?? draft.parseSource.error);
  if (!error && draft.problems.length === 0) return null;
  return (
    <Stack gap="sm" ref={scrollIntoView}>
      <ErrorNotice error={error} />
      {draft.problems.length > 0 && (
        <Notice tone="bad" title={t('rules.problems', { count: draft.problems.length })}>
          {draft.source === undefined && (
            <List size="sm">
              {draft.problems.map((problem) => (
                <List.Item key={`${problem.path} ${problem.message}`}>
                  <strong>{draft.findRule(problem)?.name ?? t('rules.settings')}</strong>:{' '}
                  {problemText(problem, t)}
                </List.Item>
              ))}
            </List>
          )}
        </Notice>
      )}
    </Stack>
  );
}

interface DraftDialogProps extends DraftProps {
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
    return (
      <FormDialog {...dialog} size="lg" dangerous onSubmit={() => draft.overwrite(version)}>
        {draft.source === undefined ? (
          <RuleChanges
            before={(state.draft ?? state.published)?.book ?? EMPTY_RULE_SET}
            after={draft.ruleSet}
          />
        ) : (
          <DraftDiff before={(state.draft ?? state.published)?.source ?? ''} after={draft.source} />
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

/** Reverts to the previous rule set, after showing what changes. */
export function UndoButton({ state: { canUndo, version, published } }: { state: PolicyState }) {
  const { t } = useTranslation();
  const can = useCan();
  const scope = usePolicyScope();
  const [opened, setOpened] = useState(false);
  const previous = useQuery({
    queryKey: [...trpc.policy.before.pathKey(), scope, version],
    queryFn: () => api.policy.before.query(scope),
    enabled: opened,
  });
  const check = useConfigurationCheck(opened ? previous.data?.book : undefined);
  if (!canUndo || !can('policy.undo')) return null;
  return (
    <>
      <SecondaryButton onClick={() => setOpened(true)}>{t('rules.undo')}</SecondaryButton>
      <ReasonDialog
        opened={opened}
        size="lg"
        title={t('rules.undo')}
        explanation={t('rules.undoText')}
        blocked={!previous.data || check.isLoading}
        onClose={() => setOpened(false)}
        onConfirm={(reason) => api.policy.undo.mutate({ ...scope, version, reason })}
        success={t('rules.undoDone')}
        invalidates={POLICY_QUERIES}
      >
        <QueryResult query={previous}>
          {(ruleSet) =>
            ruleSet && (
              <>
                <ConfigurationFindings check={check} />
                <RuleSetNotes ruleSet={ruleSet} />
                {ruleSet.lacksConversationRule && <MissingConversationRule draft={null} />}
                <RuleChanges before={published?.book ?? EMPTY_RULE_SET} after={ruleSet.book} />
              </>
            )
          }
        </QueryResult>
      </ReasonDialog>
    </>
  );
}
