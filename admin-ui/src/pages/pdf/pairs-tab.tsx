/** Pairs of sender and partner: the state of their password, and what an operator can do about it. */
import { IconFileText } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PdfPairRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { EmptyState } from '../../components/empty-state.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { PagedList } from '../../components/searched-list.tsx';
import { type PairAction, PairItem } from './pair-row.tsx';
import { PdfFigures } from './pdf-figures.tsx';
import { ShowDialog } from './show-dialog.tsx';

export function PairsTab() {
  const { t } = useTranslation();
  const can = useCan();
  const [chosen, setChosen] = useState<{ row: PdfPairRow; action: PairAction } | null>(null);
  return (
    <>
      {can('pdf.statistics') && <PdfFigures />}
      <PagedList
        title={t('pdf.pairs')}
        placeholder={t('pdf.placeholder')}
        queryKey={['pdf', 'pairs']}
        fetchPage={(request) => api.pdf.pairs.query(request)}
        columns={[
          { label: t('list.sender'), value: (row) => row.sender, order: 'sender' },
          { label: t('list.recipient'), value: (row) => row.recipient, order: 'recipient' },
          { label: t('list.state'), value: (row) => t(`pdf.state.${row.state}`), order: 'state' },
          { label: t('list.since'), value: (row) => row.sinceMs, isTime: true, order: 'sinceMs' },
        ]}
        line={(row) => (
          <PairItem
            key={`${row.sender} ${row.recipient}`}
            row={row}
            onAction={(action) => setChosen({ row, action })}
          />
        )}
        empty={
          <EmptyState icon={<IconFileText />} title={t('pdf.none.title')}>
            {t('pdf.none.text')}
          </EmptyState>
        }
      />
      <ActionDialog chosen={chosen} onClose={() => setChosen(null)} />
      <ShowDialog row={chosen?.action === 'show' ? chosen.row : null} onClose={() => setChosen(null)} />
    </>
  );
}

interface ActionDialogProps {
  readonly chosen: { readonly row: PdfPairRow; readonly action: PairAction } | null;
  onClose(): void;
}

function ActionDialog({ chosen, onClose }: ActionDialogProps) {
  const { t } = useTranslation();
  const action = chosen?.action ?? 'reset';
  const { sender = '', recipient = '' } = chosen?.row ?? {};
  const perform = async (reason: string): Promise<void> => {
    const request = { sender, recipient, reason };
    if (action === 'reset') await api.pdf.reset.mutate(request);
    else if (action === 'resend') await api.pdf.resendNotice.mutate(request);
    else await api.pdf.unlock.mutate(request);
  };
  return (
    <ReasonDialog
      opened={chosen !== null && action !== 'show'}
      title={t(`pdf.action.${action}`)}
      explanation={t(`pdf.explain.${action}`, { sender, recipient })}
      dangerous={action === 'reset'}
      needed={action !== 'resend'}
      onClose={onClose}
      onConfirm={perform}
      success={t(`pdf.done.${action}`, { recipient })}
      invalidates={[['pdf']]}
    />
  );
}
