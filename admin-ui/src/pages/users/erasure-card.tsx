/** Erasure of what is held about an address: the way to its preview, and the erasures so far with their statements. */
import { Group, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { InlineForm } from '../../components/forms.tsx';
import { StatusBadge } from '../../components/mark.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { RowList } from '../../components/row-list.tsx';
import { saveFile } from '../../components/save-file.ts';
import { Card, Surface } from '../../components/surface.tsx';
import { Caption, Hint, RowTitle } from '../../components/text.tsx';
import { formatDate } from '../../components/time.tsx';
import { useAction } from '../../components/use-action.ts';
import type { Form } from '../../components/use-form.ts';
import { useForm } from '../../components/use-form.ts';
import { ErasurePreview } from './erasure-preview.tsx';

type ErasureRow = Awaited<ReturnType<typeof api.erasure.list.query>>[number];

const UNDER_WAY_MS = 2000;

export function ErasureCard() {
  const can = useCan();
  return (
    <>
      {can('erasure.preview') && <ErasureLookup />}
      <Erasures />
    </>
  );
}

function ErasureLookup() {
  const { t } = useTranslation();
  // A preview must never be shown below a different address.
  const form: Form<{ address: string }> = useForm({ address: '' }, () => preview.reset());
  const preview = useAction(() => api.erasure.preview.query(form.values));
  return (
    <Card title={t('erasure.title')}>
      <Hint>{t('erasure.text')}</Hint>
      <InlineForm onSubmit={form.onSubmit(() => preview.mutate())}>
        <TextInput
          label={t('erasure.address')}
          {...form.field('address')}
          autoComplete="off"
          flex="1 1 220px"
          required
        />
        <SecondaryButton type="submit" loading={preview.isPending}>
          {t('erasure.look')}
        </SecondaryButton>
      </InlineForm>
      <ErrorNotice error={preview.error} />
      <div aria-live="polite">
        {preview.data && <ErasurePreview preview={preview.data} onDone={form.reset} />}
      </div>
    </Card>
  );
}

function Erasures() {
  const { t } = useTranslation();
  const { data: rows = [], error } = useQuery({
    queryKey: ['erasures'],
    queryFn: () => api.erasure.list.query(),
    refetchInterval: ({ state }) =>
      state.data?.some(({ position }) => position === null) ? UNDER_WAY_MS : false,
  });
  if (rows.length === 0) return <ErrorNotice error={error} />;
  return (
    <Surface title={t('erasure.list')} flush>
      <RowList
        name={t('erasure.list')}
        rows={rows}
        columns={[
          { label: t('approvals.about.address'), value: (row) => row.address },
          { label: t('erasure.when'), value: (row) => row.atMs, isTime: true },
          { label: t('erasure.who'), value: (row) => row.actor, filter: true },
          { label: t('erasure.why'), value: (row) => row.reason },
        ]}
        line={(row) => <ErasureItem key={`${row.address} ${row.position}`} row={row} />}
      />
    </Surface>
  );
}

function ErasureItem({ row: { address, position, atMs, actor, reason } }: { row: ErasureRow }) {
  const { t } = useTranslation();
  const can = useCan();
  const save = useAction(() => api.erasure.proof.query({ address, position }).then(saveFile));
  return (
    <Group className="sg-row" justify="space-between" gap="sm">
      <div style={{ minWidth: 0, flex: '1 1 200px', overflowWrap: 'anywhere' }}>
        <RowTitle>{address}</RowTitle>
        <Caption>{[formatDate(atMs), actor, reason].join(' · ')}</Caption>
        <ErrorNotice error={save.error} />
      </div>
      {position === null && <StatusBadge tone="warn">{t('erasure.underWay')}</StatusBadge>}
      {position !== null && can('erasure.proof') && (
        <SecondaryButton
          size="xs"
          aria-label={t('erasure.proofOf', { address })}
          onClick={() => save.mutate()}
        >
          {t('erasure.proof')}
        </SecondaryButton>
      )}
    </Group>
  );
}
