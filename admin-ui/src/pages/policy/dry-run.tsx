/** A message that is never sent: what would the rules do with it, and why. */
import { Button, Group, SegmentedControl, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { ErrorNotice } from '../../components/notice.tsx';
import { Surface } from '../../components/surface.tsx';
import { useAction } from '../../components/use-action.ts';
import { useForm } from '../../components/use-form.ts';
import { DryRunFields } from './dry-run-form.tsx';
import { EMPTY_SKETCH, explain } from './dry-run-mail.ts';
import { DryRunResult } from './dry-run-result.tsx';
import { useWhoseRules } from './editor/policy-scope.ts';

const ZONES = ['inside', 'outside'] as const;
const BOOKS = ['published', 'draft'] as const;

export function DryRun({ hasDraft }: { hasDraft: boolean }) {
  const { t } = useTranslation();
  const [book, setBook] = useState<(typeof BOOKS)[number]>(hasDraft ? 'draft' : 'published');
  const whose = useWhoseRules();
  const form = useForm(EMPTY_SKETCH);
  const answer = useAction(() => explain(form.values, { ...whose, book }));
  return (
    <Stack gap="md">
      <Surface title={t('dryRun.title')}>
        <form onSubmit={form.onSubmit(() => answer.mutate())}>
          <Stack gap="sm">
            <Group gap="sm">
              <SegmentedControl
                aria-label={t('dryRun.zone')}
                {...form.field('zone')}
                data={ZONES.map((value) => ({ value, label: t(`dryRun.from.${value}`) }))}
              />
              {hasDraft && (
                <SegmentedControl
                  aria-label={t('dryRun.book')}
                  value={book}
                  onChange={(value) => setBook(value as (typeof BOOKS)[number])}
                  data={BOOKS.map((value) => ({ value, label: t(`rules.${value}`) }))}
                />
              )}
            </Group>
            <DryRunFields form={form} />
            <ErrorNotice error={answer.error} />
            <Group>
              <Button type="submit" loading={answer.isPending}>
                {t('dryRun.action')}
              </Button>
            </Group>
          </Stack>
        </form>
      </Surface>
      <Stack gap="md" aria-live="polite">
        {answer.data?.map((decision) => (
          <DryRunResult key={decision.recipient} decision={decision} />
        ))}
      </Stack>
    </Stack>
  );
}
