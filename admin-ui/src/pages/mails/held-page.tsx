/** All held mails of all gateways: found by why, by whom and since when; acted on together. */

import { Anchor, Checkbox, Group, Select, SimpleGrid, Stack, Text, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconMailCheck } from '@tabler/icons-react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { HeldList, HeldRow } from '../../api/types.ts';
import { FromTo } from '../../parts/from-to.tsx';
import { Notice } from '../../parts/notice.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { RowList } from '../../parts/row-list.tsx';
import { SearchField } from '../../parts/search-field.tsx';
import { Surface } from '../../parts/surface.tsx';
import { Teaching } from '../../parts/teaching.tsx';
import { Waiting } from '../../parts/waiting.tsx';
import { useMay } from '../../session/use-session.ts';
import { DigestCard } from './digest-card.tsx';
import { HeldActions } from './held-act.tsx';
import { mailColumns } from './mail-columns.ts';
import './mail.css';

const TYPING_MS = 250;
const REFRESH_MS = 10_000;
const ROWS = 100;
const SAVED_ROWS = 500; // The gateways give no more.
const AGES_HOURS = ['1', '24', '72', '168'] as const;
const HOUR_MS = 3_600_000;

const NOTHING = { search: '', rule: '', sender: '', recipient: '', kind: '', age: '' };

export function HeldPage() {
  const { t } = useTranslation();
  const may = useMay();
  const [typed, setTyped] = useState(NOTHING);
  const [asked] = useDebouncedValue(typed, TYPING_MS);
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const ask = (limit: number) => {
    const { kind, age, ...texts } = asked;
    return api.queue.heldEverywhere.query({
      ...texts,
      kind: (kind || null) as HeldRow['kind'] | null,
      beforeMs: age === '' ? null : Date.now() - Number(age) * HOUR_MS,
      limit,
    });
  };
  const all = () => ask(SAVED_ROWS).then(({ rows, total }) => ({ rows, isCut: total > rows.length }));
  const query = useQuery({
    queryKey: ['held', asked],
    queryFn: () => ask(ROWS),
    placeholderData: keepPreviousData,
    refetchInterval: REFRESH_MS,
  });
  const change = (what: Partial<typeof NOTHING>): void => setTyped({ ...typed, ...what });
  const mark = (ids: readonly string[], isMarked: boolean): void => {
    const next = new Set(chosen);
    for (const id of ids) isMarked ? next.add(id) : next.delete(id);
    setChosen(next);
  };
  return (
    <>
      <PageHead
        title={t('held.page')}
        lead={<Anchor renderRoot={(props) => <Link to="/mails" {...props} />}>← {t('mail.back')}</Anchor>}
      />
      <Stack gap="md">
        <Filters typed={typed} kinds={query.data?.kinds ?? []} change={change} />
        <Waiting query={query}>
          {(list) => {
            // What is not shown is not acted on.
            const marked = list.rows.filter(({ holdId }) => chosen.has(holdId));
            return (
              <Stack gap="md">
                {list.silent.map((name) => (
                  <Notice key={name} tone="warn" title={t('mails.silent.title', { name })}>
                    {t('mails.silent.missing')}
                  </Notice>
                ))}
                {list.rows.length > 0 && may('queue.actOnHeld') && (
                  <Group gap="md">
                    <Checkbox
                      label={t('held.all', { count: marked.length, total: list.total })}
                      checked={marked.length === list.rows.length}
                      indeterminate={marked.length > 0 && marked.length < list.rows.length}
                      onChange={(event) =>
                        mark(
                          list.rows.map(({ holdId }) => holdId),
                          event.currentTarget.checked,
                        )
                      }
                    />
                    <HeldActions mails={marked} onDone={() => setChosen(new Set())} />
                  </Group>
                )}
                <Surface flush>
                  <RowList
                    name={t('held.page')}
                    rows={list.rows}
                    all={all}
                    columns={[
                      ...mailColumns<(typeof list.rows)[number]>(t, (row) => row.heldAtMs),
                      { label: t('reason.label'), value: (row) => row.rule ?? row.reason },
                    ]}
                    line={(row) => (
                      <HeldLine
                        key={row.holdId}
                        row={row}
                        isMarked={chosen.has(row.holdId)}
                        mark={may('queue.actOnHeld') ? (isMarked) => mark([row.holdId], isMarked) : null}
                      />
                    )}
                  />
                  {list.rows.length === 0 && (
                    <Teaching
                      icon={<IconMailCheck />}
                      title={t(list.kinds.length > 0 ? 'mails.notFound.title' : 'held.none')}
                    >
                      {t(list.kinds.length > 0 ? 'held.notFound' : 'held.noneText')}
                    </Teaching>
                  )}
                </Surface>
                {list.total > list.rows.length && (
                  <Text size="sm" c="dimmed">
                    {t('held.oldest', { count: list.rows.length, total: list.total })}
                  </Text>
                )}
              </Stack>
            );
          }}
        </Waiting>
        {may('queue.digest') && <DigestCard />}
      </Stack>
    </>
  );
}

interface FiltersProps {
  readonly typed: typeof NOTHING;
  readonly kinds: HeldList['kinds'];
  change(what: Partial<typeof NOTHING>): void;
}

function Filters({ typed, kinds, change }: FiltersProps) {
  const { t } = useTranslation();
  const field = (name: 'sender' | 'recipient' | 'rule') => (
    <TextInput
      label={t(`mailFilter.${name}`)}
      value={typed[name]}
      onChange={(event) => change({ [name]: event.currentTarget.value })}
    />
  );
  return (
    <SimpleGrid cols={{ base: 2, sm: 3 }} spacing="md">
      <SearchField
        placeholder={t('held.placeholder')}
        value={typed.search}
        onType={(search) => change({ search })}
      />
      <Select
        label={t('held.why')}
        value={typed.kind}
        onChange={(kind) => change({ kind: kind ?? '' })}
        data={[
          { value: '', label: t('mails.every') },
          ...kinds.map(({ kind, mails }) => ({ value: kind, label: `${t(`heldKind.${kind}`)} (${mails})` })),
        ]}
      />
      <Select
        label={t('held.since')}
        value={typed.age}
        onChange={(age) => change({ age: age ?? '' })}
        data={[
          { value: '', label: t('held.anyAge') },
          ...AGES_HOURS.map((hours) => ({ value: hours, label: t(`held.age.${hours}`) })),
        ]}
      />
      {field('sender')}
      {field('recipient')}
      {field('rule')}
    </SimpleGrid>
  );
}

interface HeldLineProps {
  readonly row: HeldRow;
  readonly isMarked: boolean;
  /** Null: who looks may not act. */
  readonly mark: ((isMarked: boolean) => void) | null;
}

function HeldLine({ row, isMarked, mark }: HeldLineProps) {
  const { t } = useTranslation();
  const [first = ''] = row.recipients;
  const why =
    row.rule === null ? t(`failure.${row.reason}`, row.reason) : t('held.byRule', { rule: row.rule });
  return (
    <div className="sg-held-line">
      {mark && (
        <Checkbox
          aria-label={t('held.choose', { sender: row.sender || t('mails.nullSender'), recipient: first })}
          checked={isMarked}
          onChange={(event) => mark(event.currentTarget.checked)}
        />
      )}
      <Link to="/mails/$spoolId" params={{ spoolId: row.spoolId }} className="sg-row-link">
        <FromTo sender={row.sender} recipients={row.recipients} atMs={row.heldAtMs} />
        <Text size="xs" c="dimmed" className="sg-long">
          {row.gateway === '' ? why : `${why} · ${row.gateway}`}
        </Text>
      </Link>
    </div>
  );
}
