/** The connection rules, global limits, a rule test and recent rejections. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { RelativeTime } from '../../../components/format.tsx';
import { PageHeader, Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Hint, LongText } from '../../../components/text.tsx';
import { MailFlowTabs } from '../mail-flow-tabs.tsx';
import { LimitsCard } from './limits-card.tsx';
import { RulesCard } from './rules-card.tsx';
import { TestCard } from './test-card.tsx';

export function ConnectionRulesPage() {
  const { t } = useTranslation();
  const query = useQuery({ queryKey: ['connection-rules'], queryFn: () => api.door.state.query() }); // legacy name
  return (
    <>
      <PageHeader title={t('connectionRules.title')} lead={t('connectionRules.lead')} />
      <MailFlowTabs />
      <QueryResult query={query}>
        {(state) => (
          <>
            <RulesCard state={state} />
            <TestCard listeners={state.listeners.map(({ name }) => name)} />
            <LimitsCard limits={state.limits} />
          </>
        )}
      </QueryResult>
      <RejectionsCard />
    </>
  );
}

/** This gateway's most recent rejections, each with the rule that caused it. */
function RejectionsCard() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['connection-rules', 'refused'],
    queryFn: () => api.door.refused.query(), // legacy name
  });
  return (
    <QueryResult query={query}>
      {(rows) => (
        <Surface title={t('connectionRules.refused')} flush>
          {rows.length === 0 && <BodyText p="md">{t('connectionRules.nothingRefused')}</BodyText>}
          <RowList
            name={t('connectionRules.refused')}
            rows={rows}
            cut={t('connectionRules.onlyLast')}
            columns={[
              { label: t('list.time'), value: (row) => row.atMs, isTime: true },
              { label: t('list.address'), value: (row) => row.peer },
              { label: t('list.sender'), value: (row) => row.sender },
              { label: t('list.recipient'), value: (row) => row.recipient },
              { label: t('list.answer'), value: (row) => row.reply },
              { label: t('list.rule'), value: (row) => row.rule, filter: true },
            ]}
            renderRow={(row) => (
              <div key={Object.values(row).join(' ')} className="sg-row">
                <LongText>{row.reply}</LongText>
                <Hint long>
                  <RelativeTime atMs={row.atMs} /> ·{' '}
                  {[row.peer, row.listener, row.sender, row.recipient].filter(Boolean).join(' · ')}
                  {row.rule !== null && ` · ${t('connectionRules.byRule', { rule: row.rule })}`}
                </Hint>
              </div>
            )}
          />
        </Surface>
      )}
    </QueryResult>
  );
}
