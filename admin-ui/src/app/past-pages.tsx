/** Shows the pages at a past moment, with a banner and only those permissions that apply to the past. */

import { Anchor, Stack } from '@mantine/core';
import { IconHistory } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { Outlet, useLocation } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { buildPointInTimeUrl, freezeClockAt } from '#ui/api/past.ts';
import { SessionContext, useSession } from '#ui/auth/use-session.ts';
import { formatTime } from '#ui/components/format.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { ReplayProgress } from '#ui/components/point-in-time.tsx';
import { Shell } from './shell.tsx';
import './past.css';
import { trpc } from '#ui/api/query-client.ts';
import { Caption, RowTitle } from '#ui/components/text.tsx';

const RETRY_MS = 100; // The server already waits a second before it reports that it is still reading.

export default function PointInTimeView({ at }: { at: string }) {
  const { t } = useTranslation();
  const session = useSession();
  const page = useLocation({ select: ({ href }) => href });
  const { data, error } = useQuery({
    queryKey: trpc.audit.moment.queryKey({ at }),
    async queryFn() {
      const moment = await api.audit.moment.query({ at });
      if (moment.state === 'ready') freezeClockAt(moment.atMs);
      return moment;
    },
    staleTime: Infinity,
    refetchInterval: ({ state }) => (state.data?.state === 'reading' && !state.error ? RETRY_MS : false),
  });
  const backLink = (
    <Anchor href={buildPointInTimeUrl(null, page)} size="sm" fw={600} c="inherit" underline="always">
      {t('past.back')}
    </Anchor>
  );
  if (data?.state !== 'ready') {
    return (
      <Stack component="main" maw={480} mx="auto" p="xl">
        {error ? (
          <ErrorNotice error={error} />
        ) : (
          <ReplayProgress done={data?.done ?? 0} total={data?.total ?? 0} />
        )}
        {backLink}
      </Stack>
    );
  }
  const time = formatTime(data.atMs, { dateStyle: 'medium', timeStyle: 'long' });
  return (
    <SessionContext
      value={{ ...session, allowed: session.allowed.filter((procedure) => data.answers.includes(procedure)) }}
    >
      <Shell>
        <section className="sg-past" aria-label={t('past.mark')}>
          <IconHistory size={20} aria-hidden />
          <RowTitle flex="1 1 12rem">{t('past.banner', { time, position: data.position })}</RowTitle>
          {backLink}
        </section>
        <Outlet />
        <Caption>{t('past.limits')}</Caption>
      </Shell>
    </SessionContext>
  );
}
