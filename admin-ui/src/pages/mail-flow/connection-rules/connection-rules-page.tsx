/** Who may connect and what they may say: rules, limits for all, a dry run, and what was refused. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { PageHeader } from '../../../components/page-head.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { MailFlowTabs } from '../mail-flow-tabs.tsx';
import { LimitsCard } from './limits-card.tsx';
import { RejectionsCard } from './rejections-card.tsx';
import { RulesCard } from './rules-card.tsx';
import { TestCard } from './test-card.tsx';

export function ConnectionRulesPage() {
  const { t } = useTranslation();
  const query = useQuery({ queryKey: ['door'], queryFn: () => api.door.state.query() });
  return (
    <>
      <PageHeader title={t('door.title')} lead={t('door.lead')} />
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
