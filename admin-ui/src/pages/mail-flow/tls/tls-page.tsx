/** Outgoing TLS: requirements for partner domains, a check of one domain, and statistics for recent days. */

import { Stack, Text, TextInput } from '@mantine/core';
import { IconLock } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { reasonText } from '#ui/api/reasons.ts';
import type { HostTls, TlsCheck, TlsResults } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { formatNumber } from '#ui/components/format.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { Card, EmptyList, PageHeader, Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import {
  BodyText,
  Caption,
  Hint,
  ItemTitle,
  LongText,
  StatusBadge,
  type Tone,
} from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { OtherGatewaysNotice } from '#ui/pages/system/alerts/other-gateways.tsx';
import { WithSettings } from '#ui/pages/system/settings/settings-change.tsx';
import { PartnerTls } from './partner-tls.tsx';
import { TlsMethod } from './tls-method.tsx';

const STATISTICS_DAYS = 7;

export function TlsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.tlsOut.statistics.queryOptions({ days: STATISTICS_DAYS }));
  return (
    <>
      <PageHeader title={t('tlsOut.title')} lead={t('tlsOut.lead')} />
      {can('settings.state') && (
        <WithSettings>
          {(state) => (
            <>
              <PartnerTls state={state} />
              <TlsMethod state={state} />
            </>
          )}
        </WithSettings>
      )}
      <CheckCard />
      <OtherGatewaysNotice topic="tlsResults" days={STATISTICS_DAYS} />
      <QueryResult query={query}>
        {({ succeeded, failed, domains, isCut: isTruncated, reports }) => (
          <Surface title={t('tlsOut.lastDays', { count: STATISTICS_DAYS })} flush>
            {domains.length === 0 ? (
              <EmptyList icon={IconLock} topic="tlsOut.none" />
            ) : (
              <>
                <BodyText px="md" pb="xs">
                  {t('tlsOut.sum', { good: formatNumber(succeeded), bad: formatNumber(failed) })}
                </BodyText>
                <DataTable
                  bare
                  name={t('tlsOut.title')}
                  rows={domains}
                  rowKey={(row) => row.domain}
                  truncationNote={isTruncated && t('tlsOut.cut')}
                  columns={[
                    ...resultColumns<TlsResults>(t),
                    {
                      label: t('tlsOut.publishedPolicy'),
                      value: ({ policies }) =>
                        policies.map((policy) => t(`tlsOut.policy.${policy}`)).join(', ') ||
                        t('tlsOut.policy.none'),
                    },
                  ]}
                />
              </>
            )}
            <Caption p="md">{t(reports ? 'tlsOut.reportsOn' : 'tlsOut.reportsOff')}</Caption>
          </Surface>
        )}
      </QueryResult>
      <OtherGatewaysNotice topic="tlsReports" days={REPORTED_DAYS} />
      <ReceivedReportsCard />
    </>
  );
}

type Results = Pick<TlsResults, 'domain' | 'succeeded' | 'failed' | 'faults'>;

const resultColumns = <Row extends Results>(t: TFunction): Column<Row>[] => [
  { label: t('list.domain'), value: (row) => row.domain },
  { label: t('list.succeeded'), value: (row) => row.succeeded, fit: 'number' },
  {
    label: t('list.failed'),
    value: (row) => row.failed,
    fit: 'number',
    render: ({ failed }) => (failed > 0 ? <StatusBadge tone="bad">{formatNumber(failed)}</StatusBadge> : '0'),
  },
  {
    label: t('list.details'),
    value: ({ faults }) =>
      faults
        .map(({ type, host, sessions }) =>
          [t(`tlsOut.fault.${type}`, { defaultValue: type }), host, `${formatNumber(sessions)}×`]
            .filter(Boolean)
            .join(' · '),
        )
        .join('; '),
  },
];

const REPORTED_DAYS = 30;

/** The TLS reports that other mail systems have sent about our servers. */
function ReceivedReportsCard() {
  const { t } = useTranslation();
  const query = useQuery(trpc.tlsOut.reported.queryOptions({ days: REPORTED_DAYS }));
  return (
    <Surface title={t('tlsOut.reported')} flush>
      <QueryResult query={query}>
        {(reports) => (
          <>
            <BodyText px="md" pb="md">
              {reports.length === 0
                ? t('tlsOut.reportedNone')
                : t('tlsOut.reportedDays', { count: REPORTED_DAYS })}
            </BodyText>
            <DataTable
              bare
              name={t('tlsOut.reported')}
              rows={reports}
              rowKey={(row) => row.domain}
              columns={[
                ...resultColumns<(typeof reports)[number]>(t),
                {
                  label: t('tlsOut.reporter'),
                  value: ({ by, isUnproven: isUnverified }) =>
                    `${by.join(', ')}${isUnverified ? `. ${t('tlsOut.unproven')}` : ''}`,
                },
              ]}
            />
          </>
        )}
      </QueryResult>
    </Surface>
  );
}

const TONES: Readonly<Record<TlsCheck['safety'], Tone>> = {
  proven: 'good',
  named: 'calm',
  encrypted: 'calm',
  offered: 'warn',
  clear: 'bad',
  closed: 'bad',
};

/** Checks a domain: which servers accept its mail, and how the connection to each is protected. */
function CheckCard() {
  const { t } = useTranslation();
  const form = useForm({ domain: '' });
  const { domain } = form.values;
  const check = useAction(() => api.tlsOut.check.query({ domain: domain.trim() }));
  const submit = form.onSubmit(() => {
    if (domain.trim() !== '') check.mutate();
  });
  return (
    <Card title={t('tlsOut.check')} gap="md">
      <InlineForm onSubmit={submit}>
        <TextInput
          flex="1 1 220px"
          label={t('tlsOut.domain')}
          description={t('tlsOut.checkText')}
          placeholder="example.com"
          {...form.field('domain')}
        />
        <SecondaryButton type="submit" loading={check.isPending}>
          {t('tlsOut.checkNow')}
        </SecondaryButton>
      </InlineForm>
      <ErrorNotice error={check.error} />
      <div aria-live="polite">{check.data && <CheckResult result={check.data} />}</div>
    </Card>
  );
}

function dnssecState(isSigned: boolean | null): 'off' | 'signed' | 'unsigned' {
  if (isSigned === null) return 'off';
  return isSigned ? 'signed' : 'unsigned';
}

export function CheckResult({ result }: { result: TlsCheck }) {
  const { t } = useTranslation();
  const { domain, safety: securityLevel, problem, route, hosts, mtaSts, isSigned, reports, method } = result;
  return (
    <Stack gap="sm">
      <ItemTitle>{domain}</ItemTitle>
      <StatusBadge tone={TONES[securityLevel]} wraps>
        {t(`tlsOut.safety.${securityLevel}`)}
      </StatusBadge>
      {problem !== '' && <BodyText>{problem}</BodyText>}
      {method && (
        <BodyText>
          {method.level
            ? t(`tlsMethod.possible.${method.level}`)
            : t('tlsMethod.impossible', { cause: reasonText(method.causeCode, method.cause, t) })}
        </BodyText>
      )}
      {route && (
        <LongText>
          {t('tlsOut.route', { server: `${route.host}:${route.port}`, level: route.level })}
        </LongText>
      )}
      {hosts.map((host) => (
        <Host key={host.host} result={host} />
      ))}
      {route === null && (
        <Hint long>
          {t(`tlsOut.dane.${dnssecState(isSigned)}`)}{' '}
          {mtaSts
            ? t('tlsOut.mtaSts', { mode: mtaSts.mode, mx: mtaSts.mx.join(', ') })
            : t('tlsOut.noMtaSts')}{' '}
          {reports.length > 0 && t('tlsOut.wantsReports', { where: reports.join(', ') })}
        </Hint>
      )}
    </Stack>
  );
}

function Host({ result: { host, safety: securityLevel, by, tlsa, problem } }: { result: HostTls }) {
  const { t } = useTranslation();
  return (
    <div>
      <LongText>{host}</LongText>
      <StatusBadge tone={TONES[securityLevel]} wraps>
        {t(`tlsOut.safety.${securityLevel}`)}
        {by !== '' && ` (${t(`tlsOut.by.${by}`)})`}
      </StatusBadge>
      {problem !== '' && <Text size="xs">{problem}</Text>}
      {tlsa.map((record) => (
        <Caption key={record} ff="monospace" long>
          {record}
        </Caption>
      ))}
    </div>
  );
}
