/** The notices above the rules that show the state of the draft and why it could not be saved. */

import { Button, Group, List, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { problemText } from '#ui/api/reasons.ts';
import type { PolicyState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { toast } from '#ui/components/toast.tsx';
import type { Draft } from './editor/use-draft.ts';
import type { DraftAction } from './publishing.tsx';

interface DraftNoticeProps {
  readonly state: PolicyState;
  readonly draft: Draft;
  onAction(name: DraftAction['name']): void;
}

/** Shows whether there are unsaved or unpublished changes, and offers the next steps. */
export function DraftNotice({ state, draft, onAction }: DraftNoticeProps) {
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
