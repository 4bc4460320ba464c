/** Who may connect and what they may say: rules, limits for all, a dry run, and what was refused. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { PageHead } from '../../../components/page-head.tsx';
import { Waiting } from '../../../components/query-result.tsx';
import { FlowPages } from '../mail-flow-tabs.tsx';
import { DoorLimitsCard } from './limits-card.tsx';
import { DoorRefusedCard } from './rejections-card.tsx';
import { DoorRulesCard } from './rules-card.tsx';
import { DoorTryCard } from './test-card.tsx';

export function DoorPage() {
  const { t } = useTranslation();
  const query = useQuery({ queryKey: ['door'], queryFn: () => api.door.state.query() });
  return (
    <>
      <PageHead title={t('door.title')} lead={t('door.lead')} />
      <FlowPages />
      <Waiting query={query}>
        {(state) => (
          <>
            <DoorRulesCard state={state} />
            <DoorTryCard listeners={state.listeners.map(({ name }) => name)} />
            <DoorLimitsCard limits={state.limits} />
          </>
        )}
      </Waiting>
      <DoorRefusedCard />
    </>
  );
}
