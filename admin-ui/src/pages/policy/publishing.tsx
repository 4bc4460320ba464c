/** Publishing, scheduling and discarding a draft, and reverting to the previous rule set. The API calls a rule set `book`. */
import { Button, Group, List, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PolicyState } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { formatDateTime } from '../../components/format.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { useForm } from '../../components/use-form.ts';
import { DraftDiff } from './draft-diff.tsx';
import { usePolicyScope } from './editor/policy-context.ts';

type ActionName = 'publish' | 'schedule' | 'unschedule' | 'discard';

/** Says that the draft is unpublished and who saved it, and offers to publish, schedule or discard it. */
export function DraftNotice({ state: { draft, version } }: { state: PolicyState }) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<ActionName | null>(null);
  const form = useForm({ from: '' });
  const { from } = form.values;
  const scope = usePolicyScope();
  if (draft === null) return null;
  const { schedule } = draft;
  const perform = async (reason: string): Promise<void> => {
    const request = { ...scope, version, reason };
    if (action === 'publish') await api.policy.publish.mutate(request);
    else if (action === 'discard') await api.policy.discardDraft.mutate(request);
    else
      await api.policy.schedule.mutate({
        ...request,
        fromMs: action === 'schedule' ? Date.parse(from) : null,
      });
  };
  const actions: readonly ActionName[] = ['publish', schedule ? 'unschedule' : 'schedule', 'discard'];
  const dialogAction = action ?? 'publish';
  const publishes = dialogAction === 'publish' || dialogAction === 'schedule';
  const title = schedule
    ? t('rules.scheduled', { time: formatDateTime(schedule.fromMs), by: schedule.by })
    : t('rules.draftTitle');
  return (
    <Notice tone="calm" title={title}>
      <Stack gap="sm">
        <span>{t('rules.draftBy', { time: formatDateTime(draft.savedAtMs), by: draft.by })}</span>
        <RuleSetNotes ruleSet={draft} />
        {can('policy.publish') && (
          <Group gap="sm">
            {actions.map((one) => (
              <Button
                key={one}
                size="xs"
                variant={one === 'publish' ? 'filled' : 'default'}
                onClick={() => setAction(one)}
              >
                {t(`rules.${one}`)}
              </Button>
            ))}
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={action !== null}
        title={t(`rules.${dialogAction}`)}
        explanation={t(`rules.${dialogAction}Text`)}
        needsReason={dialogAction !== 'discard'}
        dangerous={dialogAction === 'discard'}
        blocked={dialogAction === 'schedule' && from === ''}
        onClose={() => setAction(null)}
        onConfirm={perform}
        success={t(`rules.${action}Done`)}
        invalidates={[['policy']]}
      >
        {dialogAction === 'schedule' && (
          <TextInput
            type="datetime-local"
            label={t('rules.scheduleFrom', { zone: Intl.DateTimeFormat().resolvedOptions().timeZone })}
            {...form.field('from')}
            required
          />
        )}
        {publishes && <RuleSetNotes ruleSet={draft} />}
      </ReasonDialog>
    </Notice>
  );
}

/** Reverts to the previous rule set, after showing the diff. */
export function UndoButton({ state: { canUndo, version, published } }: { state: PolicyState }) {
  const { t } = useTranslation();
  const can = useCan();
  const scope = usePolicyScope();
  const [opened, setOpened] = useState(false);
  const before = useQuery({
    queryKey: ['policy', 'before', scope, version],
    queryFn: () => api.policy.before.query(scope),
    enabled: opened,
  });
  if (!canUndo || !can('policy.undo')) return null;
  return (
    <>
      <SecondaryButton onClick={() => setOpened(true)}>{t('rules.undo')}</SecondaryButton>
      <ReasonDialog
        opened={opened}
        title={t('rules.undo')}
        explanation={t('rules.undoText')}
        blocked={!before.data}
        onClose={() => setOpened(false)}
        onConfirm={(reason) => api.policy.undo.mutate({ ...scope, version, reason })}
        success={t('rules.undoDone')}
        invalidates={[['policy']]}
      >
        <QueryResult query={before}>
          {(ruleSet) =>
            ruleSet && (
              <>
                <RuleSetNotes ruleSet={ruleSet} />
                <DraftDiff before={published?.source ?? ''} after={ruleSet.source} />
              </>
            )
          }
        </QueryResult>
      </ReasonDialog>
    </>
  );
}

type AnalysedRuleSet = Pick<NonNullable<PolicyState['draft']>, 'book' | 'problems' | 'gaps'>;

/** Warns of likely mistakes in a rule set: rules that can never match, and mail that no rule covers. */
export function RuleSetNotes({ ruleSet: { book, problems, gaps } }: { ruleSet: AnalysedRuleSet }) {
  const { t } = useTranslation();
  return (
    <>
      {problems.length > 0 && (
        <Notice tone="bad" title={t('rules.neverHold')}>
          <List size="sm">
            {problems.map(({ path, message }) => (
              <List.Item key={`${path} ${message}`}>
                <strong>{book.rules[Number(path.split('.')[1])]?.name}</strong>: {message}
              </List.Item>
            ))}
          </List>
        </Notice>
      )}
      {gaps.map(({ direction, covered }) => (
        <Notice key={direction} tone="warn" title={t(`rules.gap.${direction}.${covered}`)} />
      ))}
    </>
  );
}
