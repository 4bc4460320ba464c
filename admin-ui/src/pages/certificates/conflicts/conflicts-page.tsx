/** Keys that came for an address, each beside the one in use: compared and decided here. */
import { Button, Group, SimpleGrid } from '@mantine/core';
import { IconCircleCheck } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { Conflict } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { EmptyState } from '../../../components/empty-state.tsx';
import { PageHeader } from '../../../components/page-head.tsx';
import { PagedList } from '../../../components/searched-list.tsx';
import { ItemTitle } from '../../../components/text.tsx';
import { CertificateTabs } from '../certificate-tabs.tsx';
import { type Decision, DecisionDialog } from '../decision-dialog.tsx';
import { ComparedKey } from './compared-key.tsx';

interface Deciding {
  readonly conflict: Conflict;
  readonly decision: Decision;
}

export function ConflictsPage() {
  const { t } = useTranslation();
  const [deciding, setDeciding] = useState<Deciding | null>(null);
  return (
    <>
      <PageHeader title={t('conflicts.title')} lead={t('conflicts.lead')} />
      <CertificateTabs />
      <PagedList
        title={t('conflicts.list')}
        placeholder={t('conflicts.placeholder')}
        queryKey={['certificates', 'conflicts']}
        fetchPage={(request) => api.certificates.conflicts.query(request)}
        columns={[
          { label: t('list.address'), value: (row) => row.address, order: 'address' },
          { label: t('conflicts.inUse'), value: (row) => row.inUse?.fingerprint ?? null },
          { label: t('conflicts.came'), value: (row) => row.came.fingerprint },
        ]}
        line={(conflict: Conflict) => (
          <ConflictItem key={conflict.came.id} conflict={conflict} onDecide={setDeciding} />
        )}
        empty={
          <EmptyState icon={<IconCircleCheck />} title={t('conflicts.none.title')}>
            {t('conflicts.none.text')}
          </EmptyState>
        }
      />
      {deciding && (
        <DecisionDialog
          certificate={deciding.conflict.came}
          decision={deciding.decision}
          onClose={() => setDeciding(null)}
        />
      )}
    </>
  );
}

function ConflictItem({ conflict, onDecide }: { conflict: Conflict; onDecide(one: Deciding): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { address, came, inUse } = conflict;
  return (
    <section className="sg-row" aria-label={address}>
      <ItemTitle>{address}</ItemTitle>
      <SimpleGrid cols={{ base: 1, sm: 2 }} my="sm">
        <ComparedKey title={t('conflicts.inUse')} row={inUse} />
        <ComparedKey title={t('conflicts.came')} row={came} />
      </SimpleGrid>
      {can('certificates.setTrust') && (
        <Group gap="xs">
          <Button size="compact-sm" onClick={() => onDecide({ conflict, decision: 'trusted' })}>
            {t('conflicts.use')}
          </Button>
          <RowButton onClick={() => onDecide({ conflict, decision: 'distrusted' })}>
            {t('conflicts.refuse')}
          </RowButton>
        </Group>
      )}
    </section>
  );
}
