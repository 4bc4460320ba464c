/** The roots of a public root store, with the buttons that trust or distrust them. */

import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import type { PublicRootStore } from '#ui/api/types.ts';
import { dateColumn } from '#ui/components/columns.tsx';
import { formatDate } from '#ui/components/format.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Caption } from '#ui/components/text.tsx';
import { shortName } from '../certificate-text.ts';
import { BulkTrustButton, TrustButton } from '../trust-button.tsx';
import { trustColumn } from './trust-column.tsx';

type Root = PublicRootStore['roots'][number];

const DECISIONS = ['trusted', 'distrusted'] as const;

const canChangeTrust = ({ state }: Root, trust: (typeof DECISIONS)[number]): boolean =>
  state !== trust && ['pending', 'trusted', 'distrusted'].includes(state);

/** Roots that need a decision come first, then the exceptions. */
const STATE_ORDER: readonly Root['state'][] = ['pending', 'distrusted', 'trusted', 'off', 'expired'];

export function RootsTable({ roots, canDecide }: { roots: readonly Root[]; canDecide: boolean }) {
  const { t } = useTranslation();
  const procedure = api.publicRoots.decide;
  const rows = roots.toSorted(
    (a, b) =>
      STATE_ORDER.indexOf(a.state) - STATE_ORDER.indexOf(b.state) ||
      shortName(a.subject).localeCompare(shortName(b.subject)),
  );
  return (
    <DataTable<Root>
      bare
      name={t('publicRoots.title')}
      rows={rows}
      columns={rootColumns(t)}
      rowKey={(row) => row.id}
      rowActions={(row) =>
        DECISIONS.map(
          (trust) =>
            canDecide &&
            canChangeTrust(row, trust) && (
              <TrustButton
                key={trust}
                id={row.id}
                name={row.subject}
                trust={trust}
                procedure={procedure}
                note={t(`publicRoots.decision.${trust}`)}
              />
            ),
        )
      }
      bulkActions={
        canDecide &&
        ((selected, onDone) =>
          DECISIONS.map((trust) => (
            <BulkTrustButton
              key={trust}
              items={selected
                .filter((row) => canChangeTrust(row, trust))
                .map(({ id, subject }) => ({ id, name: subject }))}
              trust={trust}
              procedure={procedure}
              note={t(`publicRoots.decision.${trust}`)}
              onDone={onDone}
            />
          )))
      }
    />
  );
}

const rootColumns = (t: TFunction): Column<Root>[] => [
  {
    label: t('list.name'),
    value: (row) => shortName(row.subject),
    render: ({ subject, distrustAfterMs }) => (
      <>
        {shortName(subject)}
        {distrustAfterMs !== null && (
          <Caption>{t('publicRoots.distrustAfter', { day: formatDate(distrustAfterMs) })}</Caption>
        )}
      </>
    ),
  },
  { label: t('certificate.subject'), value: (row) => row.subject, fit: 'truncate' },
  dateColumn(t('certificate.until'), (row) => row.notAfterMs),
  trustColumn(t),
  { label: t('list.id'), value: (row) => row.id, hidden: true },
];
