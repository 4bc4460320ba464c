/** Current and upcoming delegates, who read the mail of absent colleagues. The API calls them `deputies`. */

import { Checkbox, Group, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { DelegateRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { FormDialog, ReasonDialog } from '../../components/form-dialog.tsx';
import { formatDate } from '../../components/format.tsx';
import { Card } from '../../components/layout.tsx';
import { RowList } from '../../components/lists.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Caption, Hint, RowTitle, StatusBadge } from '../../components/text.tsx';
import { useForm } from '../../components/use-form.ts';

const DELEGATES_KEY = ['deputies'];

export function DelegatesCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [appointing, setAppointing] = useState(false);
  const [ending, setEnding] = useState<string | null>(null);
  const query = useQuery({ queryKey: DELEGATES_KEY, queryFn: () => api.deputies.list.query() });
  return (
    <Card title={t('deputies.title')}>
      <QueryResult query={query}>
        {(rows) => (
          <RowList
            name={t('deputies.title')}
            rows={rows}
            columns={[
              { label: t('list.address'), value: (row) => row.address },
              { label: t('list.who'), value: (row) => row.deputy },
              { label: t('list.since'), value: (row) => row.fromMs, isTime: true },
              { label: t('list.until'), value: (row) => row.untilMs, isTime: true },
            ]}
            renderRow={(row) => (
              <DelegateItem
                key={row.address}
                row={row}
                onEnd={can('deputies.dismiss') ? () => setEnding(row.address) : null}
              />
            )}
            empty={<Hint>{t('deputies.none')}</Hint>}
          />
        )}
      </QueryResult>
      {can('deputies.appoint') && (
        <Group>
          <SecondaryButton onClick={() => setAppointing(true)}>{t('deputies.appoint')}</SecondaryButton>
        </Group>
      )}
      <DelegateDialog opened={appointing} onClose={() => setAppointing(false)} />
      <ReasonDialog
        opened={ending !== null}
        title={t('deputies.endTitle')}
        explanation={t('deputies.endText', { address: ending ?? '' })}
        action={t('deputies.end')}
        onClose={() => setEnding(null)}
        onConfirm={(reason) => api.deputies.dismiss.mutate({ address: ending ?? '', reason })}
        invalidates={[DELEGATES_KEY]}
      />
    </Card>
  );
}

function DelegateItem({ row, onEnd }: { row: DelegateRow; onEnd: (() => void) | null }) {
  const { t } = useTranslation();
  // The end is exclusive, but users expect to see the last day.
  const times = { from: formatDate(row.fromMs), until: formatDate(row.untilMs - 1) };
  const details = [
    t('deputies.time', times),
    ...(row.keepsMail ? [] : [t('deputies.alone')]),
    ...(row.withPrivate ? [t('deputies.withPrivate')] : []),
  ];
  return (
    <Group justify="space-between" gap="sm">
      <div style={{ minWidth: 0, flex: '1 1 200px' }}>
        <RowTitle style={{ overflowWrap: 'anywhere' }}>
          {t('deputies.line', { address: row.address, deputy: row.deputy })}
        </RowTitle>
        <Caption>{details.join(' · ')}</Caption>
      </div>
      <StatusBadge tone={row.isActive ? 'good' : 'none'}>
        {t(row.isActive ? 'deputies.now' : 'deputies.later')}
      </StatusBadge>
      {onEnd && (
        <SecondaryButton size="xs" aria-label={t('deputies.endOf', { address: row.address })} onClick={onEnd}>
          {t('deputies.end')}
        </SecondaryButton>
      )}
    </Group>
  );
}

const EMPTY = { address: '', deputy: '', from: '', until: '', reason: '', alone: false, withPrivate: false };

/** Midnight in the operator's time zone, `days` after the given date. */
function dayStart(text: string, days: number): number {
  const [year = 0, month = 1, day = 1] = text.split('-').map(Number);
  return new Date(year, month - 1, day + days).getTime();
}

/** Appoints a delegate for an absent colleague, from the start of the first day to the end of the last. */
function DelegateDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm(EMPTY);
  const { address, deputy, from, until, alone: delegateOnly, withPrivate, reason } = form.values;
  const appoint = () =>
    api.deputies.appoint.mutate({
      address: address.trim(),
      deputy: deputy.trim(),
      fromMs: dayStart(from, 0),
      untilMs: dayStart(until, 1),
      keepsMail: !delegateOnly,
      withPrivate,
      reason: reason.trim(),
    });
  const field = (name: 'address' | 'deputy' | 'from' | 'until' | 'reason', type: string) => (
    <TextInput
      type={type}
      label={t(`deputies.field.${name}`)}
      {...form.field(name)}
      required
      {...(type === 'date' && { flex: '1 1 150px' })}
      {...(name === 'address' && { 'data-autofocus': true })}
    />
  );
  return (
    <FormDialog
      opened={opened}
      title={t('deputies.appoint')}
      explanation={t('deputies.text')}
      form={form}
      onClose={onClose}
      onSubmit={appoint}
      invalidates={[['deputies']]}
    >
      {field('address', 'email')}
      {field('deputy', 'email')}
      <Group align="flex-end">
        {field('from', 'date')}
        {field('until', 'date')}
      </Group>
      <Checkbox label={t('deputies.field.alone')} {...form.checkbox('alone')} />
      <Checkbox label={t('deputies.field.withPrivate')} {...form.checkbox('withPrivate')} />
      {field('reason', 'text')}
    </FormDialog>
  );
}
