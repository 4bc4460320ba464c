/** Message tracking: one table, whose views are all messages, the quarantine, the queue and the SMTP rejections. */

import { SegmentedControl } from '@mantine/core';
import { type UseQueryResult, useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatNumber } from '#ui/components/format.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { MessageDetails } from './message-details.tsx';
import { QuarantineView } from './quarantine-view.tsx';
import { QueueView } from './queue-view.tsx';
import { isRejectionId, RejectionDetails } from './rejection-details.tsx';
import { SearchView } from './search-view.tsx';
import { findChoice, useTrackingUrl } from './tracking-url.ts';

const REFRESH_MS = 10_000;
const VIEWS = ['all', 'quarantine', 'queue', 'rejected'] as const;
type View = (typeof VIEWS)[number];

const VIEW_PROCEDURES = {
  all: 'mails.list',
  quarantine: 'queue.heldEverywhere',
  queue: 'queue.queuedEverywhere',
  rejected: 'mails.list',
};

export function MessagesPage() {
  const { t } = useTranslation();
  const { view: urlView, open, change } = useTrackingUrl();
  const view = findChoice(VIEWS, urlView) ?? 'all';
  return (
    <>
      <PageHeader
        title={t(view === 'all' ? 'mails.title' : `nav.page.${view}`)}
        lead={t(`tracking.lead.${view}`)}
        actions={<ViewSwitch view={view} />}
        view={view}
      />
      {view === 'quarantine' && <QuarantineView />}
      {view === 'queue' && <QueueView />}
      {(view === 'all' || view === 'rejected') && <SearchView key={view} view={view} />}
      <SidePanel
        opened={open !== undefined}
        title={t(open && isRejectionId(open) ? 'tracking.rejection' : 'mail.title')}
        onClose={() => change({ open: undefined })}
      >
        {open &&
          (isRejectionId(open) ? (
            <RejectionDetails id={open} />
          ) : (
            <MessageDetails key={open} spoolId={open} />
          ))}
      </SidePanel>
    </>
  );
}

/** Returns an empty string while loading. A trailing `+` means that a gateway did not respond. */
function formatCount({
  data,
  isError,
}: UseQueryResult<{ total: number; silent: readonly string[] }, unknown>): string {
  return data && !isError ? `${formatNumber(data.total)}${data.silent.length > 0 ? '+' : ''}` : '';
}

/** The search text is kept, since it means the same in every view. */
function ViewSwitch({ view }: { view: View }) {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = useNavigate();
  const { filters } = useTrackingUrl();
  const polling = (procedure: string) => ({ enabled: can(procedure), refetchInterval: REFRESH_MS });
  const quarantine = useQuery(
    trpc.queue.heldEverywhere.queryOptions({ limit: 1 }, polling(VIEW_PROCEDURES.quarantine)),
  );
  const queue = useQuery(
    trpc.queue.queuedEverywhere.queryOptions({ limit: 1 }, polling(VIEW_PROCEDURES.queue)),
  );
  const flow = useQuery({
    ...trpc.mails.flow.queryOptions({ range: '24h' }),
    ...polling('mails.flow'),
    select: ({ rows, silent }) => ({ total: rows.reduce((sum, { refused }) => sum + refused, 0), silent }),
  });
  const rejected = formatCount(flow);
  const counts = {
    all: '',
    quarantine: formatCount(quarantine),
    queue: formatCount(queue),
    rejected: rejected && t('tracking.perDay', { number: rejected }),
  };
  const availableViews = VIEWS.filter((name) => can(VIEW_PROCEDURES[name]));
  if (availableViews.length < 2) return null;
  return (
    <div className="sg-scroll-x">
      <SegmentedControl
        size="xs"
        style={{ flexWrap: 'wrap' }}
        withItemsBorders={false}
        aria-label={t('tracking.view')}
        value={view}
        onChange={(selected) =>
          void navigate({
            to: '/mails',
            search: { view: selected === 'all' ? undefined : selected, search: filters.search },
          })
        }
        data={availableViews.map((name) => ({
          value: name,
          label: `${t(name === 'all' ? 'list.all' : `nav.page.${name}`)}${counts[name] && ` (${counts[name]})`}`,
        }))}
      />
    </div>
  );
}
