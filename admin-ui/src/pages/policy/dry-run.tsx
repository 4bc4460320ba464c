/** A message that is never sent: what would the rules do with it, and why. */
import { Button, Group, SegmentedControl, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { StackForm } from '../../components/forms.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { Surface } from '../../components/surface.tsx';
import { useAction } from '../../components/use-action.ts';
import { useForm } from '../../components/use-form.ts';
import { DryRunFields } from './dry-run-form.tsx';
import { EMPTY_MESSAGE, explain } from './dry-run-mail.ts';
import { DryRunResult } from './dry-run-result.tsx';
import { usePolicyScope } from './editor/policy-scope.ts';

const ZONES = ['inside', 'outside'] as const;
const RULE_SETS = ['published', 'draft'] as const;

export function DryRun({ hasDraft }: { hasDraft: boolean }) {
  const { t } = useTranslation();
  const [book, setBook] = useState<(typeof RULE_SETS)[number]>(hasDraft ? 'draft' : 'published');
  const whose = usePolicyScope();
  const form = useForm(EMPTY_MESSAGE);
  const answer = useAction(() => explain(form.values, { ...whose, book }));
  return (
    <Stack gap="md">
      <Surface title={t('dryRun.title')}>
        <StackForm onSubmit={form.onSubmit(() => answer.mutate())} gap="sm">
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
                onChange={(value) => setBook(value as (typeof RULE_SETS)[number])}
                data={RULE_SETS.map((value) => ({ value, label: t(`rules.${value}`) }))}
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
        </StackForm>
      </Surface>
      <Stack gap="md" aria-live="polite">
        {answer.data?.map((decision) => (
          <DryRunResult key={decision.recipient} decision={decision} />
        ))}
      </Stack>
    </Stack>
  );
}
