/** Message tracking: one table, whose views are all messages, the quarantine, the queue and the SMTP rejections. */
import { SegmentedControl } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatNumber } from '#ui/components/format.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { MessageDetails } from './message-details.tsx';
import { oneOf, useTrackingUrl } from './message-filters.tsx';
import { QuarantineView } from './quarantine-view.tsx';
import { QueueView } from './queue-view.tsx';
import { isRejectionId, RejectionDetails } from './rejection-details.tsx';
import { SearchView } from './search-view.tsx';

const REFRESH_MS = 10_000;
const VIEWS = ['all', 'quarantine', 'queue', 'rejected'] as const;
type View = (typeof VIEWS)[number];

const NEEDS = {
  all: 'mails.list',
  quarantine: 'queue.heldEverywhere',
  queue: 'queue.queuedEverywhere',
  rejected: 'mails.list',
};

export function MessagesPage() {
  const { t } = useTranslation();
  const { view: urlView, open, change } = useTrackingUrl();
  const view = oneOf(VIEWS, urlView) ?? 'all';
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
      {(view === 'all' || view === 'rejected') && (
        <SearchView key={view} isRejectedOnly={view === 'rejected'} />
      )}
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

/** Empty until it is known. A `+` says that a gateway did not respond. */
function useCount(
  topic: string,
  needs: string,
  fetch: () => Promise<{ total: number; silent: readonly string[] }>,
) {
  const { data, isError } = useQuery({
    queryKey: [topic, 'count'],
    queryFn: fetch,
    enabled: useCan()(needs),
    refetchInterval: REFRESH_MS,
  });
  return data && !isError ? `${formatNumber(data.total)}${data.silent.length > 0 ? '+' : ''}` : '';
}

/** The search text is kept, since it means the same in every view. */
function ViewSwitch({ view }: { view: View }) {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = useNavigate();
  const { filters } = useTrackingUrl();
  const rejected = useCount('mails', 'mails.flow', async () => {
    const { rows, silent } = await api.mails.flow.query({ range: '24h' });
    return { total: rows.reduce((sum, { refused }) => sum + refused, 0), silent };
  });
  const counts = {
    all: '',
    quarantine: useCount('held', NEEDS.quarantine, () => api.queue.heldEverywhere.query({ limit: 1 })),
    queue: useCount('queue', NEEDS.queue, () => api.queue.queuedEverywhere.query({ limit: 1 })),
    rejected: rejected && t('tracking.perDay', { number: rejected }),
  };
  const offered = VIEWS.filter((one) => can(NEEDS[one]));
  if (offered.length < 2) return null;
  return (
    <div className="sg-scroll-x">
      <SegmentedControl
        size="xs"
        style={{ flexWrap: 'wrap' }}
        withItemsBorders={false}
        aria-label={t('tracking.view')}
        value={view}
        onChange={(chosen) =>
          void navigate({
            to: '/mails',
            search: { view: chosen === 'all' ? undefined : chosen, search: filters.search },
          })
        }
        data={offered.map((one) => ({
          value: one,
          label: `${t(one === 'all' ? 'list.all' : `nav.page.${one}`)}${counts[one] && ` (${counts[one]})`}`,
        }))}
      />
    </div>
  );
}
