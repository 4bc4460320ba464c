/** The mail domains' DKIM keys, and the authentication checks for incoming mail. */
import { IconSignature } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { EmptyState, PageHeader, Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { MailFlowTabs } from '../mail-flow-tabs.tsx';
import { DkimDomainCard, type DkimStep } from './dkim-domain-card.tsx';
import { MailChecksCard } from './mail-checks-card.tsx';

export function DkimPage() {
  const { t } = useTranslation();
  const [step, setStep] = useState<DkimStep | null>(null);
  const query = useQuery({ queryKey: ['dkim'], queryFn: () => api.dkim.state.query() });
  const confirm = async (reason: string): Promise<void> => {
    const { action = 'stop', domain = '', name = '' } = step ?? {};
    if (action === 'make') await api.dkim.make.mutate({ domain, reason });
    if (action === 'use') await api.dkim.use.mutate({ domain, name, reason });
    if (action === 'useUnchecked') await api.dkim.use.mutate({ domain, name, unchecked: true, reason });
    if (action === 'stop') await api.dkim.stop.mutate({ domain, reason });
    if (action === 'revoke') await api.dkim.revoke.mutate({ domain, name, reason });
  };
  const action = step?.action ?? 'stop';
  return (
    <>
      <PageHeader title={t('dkim.title')} lead={t('dkim.lead')} />
      <MailFlowTabs />
      <QueryResult query={query}>
        {(state) => (
          <>
            {state.domains.length === 0 && (
              <Surface flush>
                <EmptyState icon={<IconSignature />} title={t('dkim.none.title')}>
                  {t('dkim.none.text')}
                </EmptyState>
              </Surface>
            )}
            <RowList
              name={t('dkim.title')}
              rows={state.domains}
              columns={[
                { label: t('list.domain'), value: (row) => row.domain },
                {
                  label: t('list.state'),
                  value: ({ keys }) =>
                    t(keys.some(({ status }) => status === 'signing') ? 'dkim.isSigned' : 'dkim.isNotSigned'),
                  filter: true,
                },
                { label: t('list.name'), value: ({ keys }) => keys.map(({ name }) => name).join(', ') },
              ]}
              renderRow={(one) => <DkimDomainCard key={one.domain} row={one} onStep={setStep} />}
            />
            <MailChecksCard state={state} />
          </>
        )}
      </QueryResult>
      <ReasonDialog
        opened={step !== null}
        title={t(`dkim.${action}.title`, { domain: step?.domain ?? '' })}
        explanation={t(`dkim.${action}.text`, { name: step?.name ?? '' })}
        action={t(`dkim.${action}.action`)}
        dangerous={action === 'revoke' || action === 'stop'}
        onClose={() => setStep(null)}
        onConfirm={confirm}
        invalidates={[['dkim']]}
      />
    </>
  );
}
