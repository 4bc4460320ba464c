/** The quarantine of all gateways, with filters and bulk actions. */

import { Button, Checkbox, Group, Select, SimpleGrid, Stack, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconMailCheck } from '@tabler/icons-react';
import { useMutation, useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { invalidate } from '../../api/query-client.ts';
import type { QuarantineList, QuarantineRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { SearchField, SortSelect } from '../../components/fields.tsx';
import { StackForm } from '../../components/forms.tsx';
import { EmptyState, PageHeader, Surface } from '../../components/layout.tsx';
import { TextLink } from '../../components/links.tsx';
import type { Column } from '../../components/list-view.ts';
import { ErrorNotice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText, Caption } from '../../components/text.tsx';
import { toast } from '../../components/toast.tsx';
import { type Form, splitList, useForm } from '../../components/use-form.ts';
import { CursorList, GapNotices, useCursorPages } from './cursor-list.tsx';
import { EnvelopeLines, messageColumns } from './message-row.tsx';
import { QuarantineActions } from './quarantine-actions.tsx';
import './messages.css';

const DEBOUNCE_MS = 250;
const AGES_HOURS = ['1', '24', '72', '168'] as const;
const HOUR_MS = 3_600_000;

const NO_FILTERS = { search: '', rule: '', sender: '', recipient: '', kind: '', age: '', order: '' };

type Order = Parameters<typeof api.queue.heldEverywhere.query>[0]['order'];

export function QuarantinePage() {
  const { t } = useTranslation();
  const can = useCan();
  const form = useForm(NO_FILTERS);
  const [filters] = useDebouncedValue(form.values, DEBOUNCE_MS);
  const [selectedIds, setSelectedIds] = useState<ReadonlySet<string>>(new Set());
  const { kind, age, order, ...texts } = filters;
  const { query, pages } = useCursorPages(['held', filters], (page) =>
    api.queue.heldEverywhere.query({
      ...texts,
      ...page,
      kind: (kind || null) as QuarantineRow['kind'] | null,
      beforeMs: age === '' ? null : Date.now() - Number(age) * HOUR_MS,
      order: (order || undefined) as Order,
    }),
  );
  const columns: Column<QuarantineRow>[] = [
    ...messageColumns(t, 'heldAtMs'),
    { label: t('held.why'), value: (row) => row.rule ?? row.reason, order: 'reason' },
  ];
  const setSelected = (ids: readonly string[], isSelected: boolean): void => {
    const next = new Set(selectedIds);
    for (const id of ids) isSelected ? next.add(id) : next.delete(id);
    setSelectedIds(next);
  };
  return (
    <>
      <PageHeader title={t('held.page')} lead={<TextLink to="/mails">← {t('mail.back')}</TextLink>} />
      <Stack gap="md">
        <Filters form={form} kinds={query.data?.kinds ?? []} columns={columns} />
        <QueryResult query={query}>
          {(list) => {
            // Actions apply only to visible rows.
            const selectedRows = list.rows.filter(({ holdId }) => selectedIds.has(holdId));
            return (
              <Stack gap="md">
                <GapNotices list={list} />
                {list.rows.length > 0 && can('queue.actOnHeld') && (
                  <Group gap="md">
                    <Checkbox
                      label={t('held.all', { count: selectedRows.length, total: list.total })}
                      checked={selectedRows.length === list.rows.length}
                      indeterminate={selectedRows.length > 0 && selectedRows.length < list.rows.length}
                      onChange={(event) =>
                        setSelected(
                          list.rows.map(({ holdId }) => holdId),
                          event.currentTarget.checked,
                        )
                      }
                    />
                    <QuarantineActions mails={selectedRows} onDone={() => setSelectedIds(new Set())} />
                  </Group>
                )}
                <Surface flush>
                  <CursorList
                    name={t('held.page')}
                    {...{ list, pages, columns }}
                    renderRow={(row) => (
                      <QuarantineItem
                        key={row.holdId}
                        row={row}
                        isSelected={selectedIds.has(row.holdId)}
                        setSelected={can('queue.actOnHeld') ? (on) => setSelected([row.holdId], on) : null}
                      />
                    )}
                  />
                  {list.rows.length === 0 && (
                    <EmptyState
                      icon={<IconMailCheck />}
                      title={t(list.kinds.length > 0 ? 'mails.notFound.title' : 'held.none')}
                    >
                      {t(list.kinds.length > 0 ? 'held.notFound' : 'held.noneText')}
                    </EmptyState>
                  )}
                </Surface>
              </Stack>
            );
          }}
        </QueryResult>
        {can('queue.digest') && <DigestCard />}
      </Stack>
    </>
  );
}

interface FiltersProps {
  readonly form: Form<typeof NO_FILTERS>;
  readonly kinds: QuarantineList['kinds'];
  readonly columns: readonly Column<QuarantineRow>[];
}

function Filters({ form, kinds, columns }: FiltersProps) {
  const { t } = useTranslation();
  const field = (name: 'sender' | 'recipient' | 'rule') => (
    <TextInput label={t(`mailFilter.${name}`)} {...form.field(name)} />
  );
  return (
    <SimpleGrid cols={{ base: 2, sm: 4 }} spacing="md">
      <SearchField placeholder={t('held.placeholder')} {...form.field('search')} />
      <Select
        allowDeselect
        label={t('held.why')}
        value={form.values.kind}
        onChange={(kind) => form.setValues({ kind: kind ?? '' })}
        data={[
          { value: '', label: t('mails.every') },
          ...kinds.map(({ kind, mails }) => ({ value: kind, label: `${t(`heldKind.${kind}`)} (${mails})` })),
        ]}
      />
      <Select
        allowDeselect
        label={t('held.since')}
        value={form.values.age}
        onChange={(age) => form.setValues({ age: age ?? '' })}
        data={[
          { value: '', label: t('held.anyAge') },
          ...AGES_HOURS.map((hours) => ({ value: hours, label: t(`held.age.${hours}`) })),
        ]}
      />
      <SortSelect columns={columns} {...form.field('order')} />
      {field('sender')}
      {field('recipient')}
      {field('rule')}
    </SimpleGrid>
  );
}

interface QuarantineItemProps {
  readonly row: QuarantineRow;
  readonly isSelected: boolean;
  /** Null if the operator may not act on messages. */
  readonly setSelected: ((isSelected: boolean) => void) | null;
}

function QuarantineItem({ row, isSelected, setSelected }: QuarantineItemProps) {
  const { t } = useTranslation();
  const [first = ''] = row.recipients;
  const why =
    row.rule === null ? t(`failure.${row.reason}`, row.reason) : t('held.byRule', { rule: row.rule });
  return (
    <div className="sg-held-line">
      {setSelected && (
        <Checkbox
          aria-label={t('held.choose', { sender: row.sender || t('mails.nullSender'), recipient: first })}
          checked={isSelected}
          onChange={(event) => setSelected(event.currentTarget.checked)}
        />
      )}
      <Link to="/mails/$spoolId" params={{ spoolId: row.spoolId }} className="sg-row-link">
        <EnvelopeLines sender={row.sender} recipients={row.recipients} atMs={row.heldAtMs} />
        <Caption long>{row.gateway === '' ? why : `${why} · ${row.gateway}`}</Caption>
      </Link>
    </div>
  );
}

const DIGEST_KEY = ['held', 'digest'];
type Digest = Awaited<ReturnType<typeof api.queue.digest.query>>;

/** The settings of the daily quarantine digest: its time and recipients. */
function DigestCard() {
  const { t } = useTranslation();
  const query = useQuery({ queryKey: DIGEST_KEY, queryFn: () => api.queue.digest.query() });
  if (query.data === undefined) return null;
  return (
    <Surface title={t('digest.title')}>
      <DigestForm key={JSON.stringify(query.data)} digest={query.data} />
    </Surface>
  );
}

function DigestForm({ digest }: { digest: Digest }) {
  const { t } = useTranslation();
  const can = useCan();
  const form = useForm({ time: digest?.time ?? '08:00', to: digest?.to.join(', ') ?? '' });
  const { time, to } = form.values;
  const zone = digest?.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
  const save = useMutation({
    mutationFn: (settings: Digest) =>
      api.queue.setDigest.mutate({ settings: settings && { ...settings, to: [...settings.to] } }),
    onSuccess: async (_, settings) => {
      toast(t(settings === null ? 'digest.ended' : 'digest.saved'));
      await invalidate(DIGEST_KEY);
    },
  });
  const addresses = splitList(to);
  const isReadOnly = !can('queue.setDigest');
  return (
    <StackForm onSubmit={form.onSubmit(() => save.mutate({ time, zone, to: addresses }))} gap="sm">
      <BodyText>{t(digest === null ? 'digest.off' : 'digest.lead')}</BodyText>
      <Group gap="md" align="flex-end">
        <TextInput
          type="time"
          label={t('digest.time', { zone })}
          {...form.field('time')}
          readOnly={isReadOnly}
          required
        />
        <TextInput
          flex="1 1 260px"
          label={t('digest.to')}
          placeholder="postmaster@example.org"
          {...form.field('to')}
          readOnly={isReadOnly}
        />
      </Group>
      <ErrorNotice error={save.error} />
      {!isReadOnly && (
        <Group gap="sm">
          <Button type="submit" size="xs" disabled={addresses.length === 0} loading={save.isPending}>
            {t('digest.save')}
          </Button>
          {digest !== null && (
            <SecondaryButton size="xs" disabled={save.isPending} onClick={() => save.mutate(null)}>
              {t('digest.end')}
            </SecondaryButton>
          )}
        </Group>
      )}
    </StackForm>
  );
}
