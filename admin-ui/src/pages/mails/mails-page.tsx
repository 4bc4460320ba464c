/** Search in the mails that passed, by sender, recipient and id. */
import { Button, Group, SegmentedControl, Stack, Text } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconMail } from '@tabler/icons-react';
import { useInfiniteQuery } from '@tanstack/react-query';
import { getRouteApi, Link } from '@tanstack/react-router';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { MailRow } from '../../api/types.ts';
import { MoreButton } from '../../parts/more-button.tsx';
import { ErrorNotice } from '../../parts/notice.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { SearchField } from '../../parts/search-field.tsx';
import { Surface } from '../../parts/surface.tsx';
import { Teaching } from '../../parts/teaching.tsx';
import { WaitingLines } from '../../parts/waiting.tsx';
import { useMay } from '../../session/use-session.ts';
import { askedFilters, MailFilterFields, type MailFilters } from './mail-filters.tsx';
import { MailLine } from './mail-line.tsx';
import { SaveMails } from './save-mails.tsx';
import { SilentNotice } from './silent-notice.tsx';

const TYPING_MS = 250;
const REFRESH_MS = 10_000;
const PAGE_ROWS = 25;
const STATES = ['', 'in-line', 'held', 'returned', 'sending', 'sent', 'deleted'] as const;

const route = getRouteApi('/mails');

export function MailsPage() {
  const { t } = useTranslation();
  const may = useMay();
  const search = route.useSearch();
  const navigate = route.useNavigate();
  const { search: words = '', state: _, ...given } = search;
  const [typed, setTyped] = useState({ words, filters: given as MailFilters });
  const [isOpen, setOpen] = useState(Object.keys(given).length > 0);
  const [settled] = useDebouncedValue(typed, TYPING_MS);
  useEffect(() => {
    const filters = Object.entries(settled.filters).filter(([, text]) => text !== '');
    void navigate({
      search: ({ state: kept }) => ({
        search: settled.words || undefined,
        state: kept,
        ...Object.fromEntries(filters),
      }),
      replace: true,
    });
  }, [settled, navigate]);
  const state = STATES.find((s) => s !== '' && s === search.state) as MailRow['state'] | undefined;
  const ask = (before: string | null, limit: number) =>
    api.mails.list.query({
      ...askedFilters(settled.filters),
      search: settled.words,
      state: state ?? null,
      before,
      limit,
    });
  const query = useInfiniteQuery({
    queryKey: ['mails', 'search', settled, state],
    queryFn: ({ pageParam }) => ask(pageParam, PAGE_ROWS),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next,
    refetchInterval: REFRESH_MS,
  });
  const rows = query.data?.pages.flatMap((page) => page.rows) ?? [];
  const isFiltered = Object.values(settled.filters).some((text) => text !== '');
  const asked = settled.words !== '' || state !== undefined || isFiltered;
  return (
    <>
      <PageHead
        title={t('mails.title')}
        lead={t('mails.lead')}
        actions={
          may('queue.heldEverywhere') && (
            <Button variant="default" renderRoot={(props) => <Link to="/mails/held" {...props} />}>
              {t('held.page')}
            </Button>
          )
        }
      />
      <Stack gap="md">
        <Group gap="md" align="flex-end">
          <SearchField
            flex="1 1 260px"
            placeholder={t('mails.placeholder')}
            value={typed.words}
            onType={(next) => setTyped({ ...typed, words: next })}
          />
          <Button variant="default" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {t(isOpen ? 'mailFilter.less' : 'mailFilter.more')}
          </Button>
        </Group>
        {isOpen && (
          <MailFilterFields
            filters={typed.filters}
            change={(what) => setTyped({ ...typed, filters: { ...typed.filters, ...what } })}
          />
        )}
        <div className="sg-scroll-x">
          <SegmentedControl
            aria-label={t('mails.stateFilter')}
            value={state ?? ''}
            onChange={(value) =>
              void navigate({ search: (old) => ({ ...old, state: value || undefined }), replace: true })
            }
            data={STATES.map((s) => ({ value: s, label: s === '' ? t('mails.every') : t(`mailState.${s}`) }))}
          />
        </div>
        <ErrorNotice error={query.error} />
        <SilentNotice silent={query.data?.pages.at(-1)?.silent ?? []} />
        <Surface flush>
          {query.isLoading && <WaitingLines />}
          {rows.map((row) => (
            <MailLine key={row.spoolId} row={row} />
          ))}
          {rows.length === 0 && query.hasNextPage && (
            <Text size="sm" p="md">
              {t('mails.lookOn')}
            </Text>
          )}
          {rows.length === 0 && query.isSuccess && !query.hasNextPage && (
            <Teaching icon={<IconMail />} title={asked ? t('mails.notFound.title') : t('mails.none.title')}>
              {asked ? t('mails.notFound.text') : t('mails.none.text')}
            </Teaching>
          )}
        </Surface>
        <MoreButton label={t('more')} query={query} />
        {rows.length > 0 && <SaveMails ask={ask} />}
      </Stack>
    </>
  );
}
