/** How mail was encrypted over time, and the domains that received unencrypted mail. */
import { Stack } from '@mantine/core';
import { linkOptions } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { useCan } from '#ui/auth/use-session.ts';
import { formatNumber } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { Plot, type Series } from '#ui/components/plot.tsx';
import { Hint } from '#ui/components/text.tsx';
import { type Counts, GapNotice, type Summary } from '#ui/pages/reports/report-notes.tsx';

const COLOURS = {
  smime: 'good',
  openpgp: 'calm',
  pdf: 'plum',
  webmail: 'teal',
  sender: 'olive',
  verifiedTls: 'indigo',
} as const;

/** The link to the outgoing messages of the period that were delivered unencrypted. */
export function unencryptedMessagesLink({ fromMs }: Summary, domain?: string) {
  const search = {
    direction: 'outbound',
    left: 'unencrypted',
    status: 'delivered',
    since: new Date(fromMs).toISOString(),
    ...(domain !== undefined && { to: `@${domain}` }),
  } as const;
  return linkOptions({ to: '/mails', search });
}

export function ProtectionCards({ summary }: { summary: Summary }) {
  const { t } = useTranslation();
  const { steps, stepMs } = summary;
  const renderPlot = (direction: 'outgoing' | 'incoming') => {
    const toSeries = (name: string, colour: Series['colour'], value: (counts: Counts) => number): Series => ({
      name: t(`counts.method.${name}`),
      colour,
      values: steps.map((step) => value(step[direction])),
    });
    const methods = (Object.keys(COLOURS) as (keyof typeof COLOURS)[])
      .filter((method) => summary[direction][method] > 0)
      .map((method) => toSeries(method, COLOURS[method], (counts) => counts[method]));
    // Unencrypted incoming mail is normal, so it gets no warning colour.
    const colour = direction === 'outgoing' ? 'amber' : 'grey';
    return (
      <Plot
        title={t(`overview.${direction}`)}
        aggregation="sum"
        times={steps.map(({ fromMs }) => fromMs)}
        stepMs={stepMs}
        series={[...methods, toSeries('none', colour, ({ total, encrypted }) => total - encrypted)]}
      />
    );
  };
  return (
    <>
      <GapNotice gaps={summary.gaps} />
      <div className="sg-protection">
        <Surface title={t('overview.encryption')}>
          <div className="sg-plots">
            {renderPlot('outgoing')}
            {renderPlot('incoming')}
          </div>
        </Surface>
        <UnencryptedDomains summary={summary} />
      </div>
    </>
  );
}

function UnencryptedDomains({ summary }: { summary: Summary }) {
  const { t } = useTranslation();
  const hasLinks = useCan()('mails.list');
  const { unencrypted, gaps } = summary;
  const allMessagesLink = hasLinks && unencrypted.length > 0 && (
    <TextLink size="sm" display="inline-block" mt="sm" {...unencryptedMessagesLink(summary)}>
      {t('overview.allMessages')}
    </TextLink>
  );
  return (
    <Surface title={t('overview.unencryptedTo')}>
      {unencrypted.length === 0 ? (
        <Hint>{t(gaps.length > 0 ? 'overview.noneCounted' : 'overview.noneUnencrypted')}</Hint>
      ) : (
        <Stack component="ol" className="sg-ranking" gap={6}>
          {unencrypted.map(({ domain, count }) => (
            <li key={domain} style={{ backgroundSize: `${(100 * count) / unencrypted[0]!.count}% 3px` }}>
              {hasLinks ? (
                <TextLink size="sm" {...unencryptedMessagesLink(summary, domain)}>
                  {domain}
                </TextLink>
              ) : (
                <span>{domain}</span>
              )}
              <b>{formatNumber(count)}</b>
            </li>
          ))}
        </Stack>
      )}
      {allMessagesLink}
    </Surface>
  );
}
