/** Certificates and keys when their list is sorted or saved. */
import type { TFunction } from 'i18next';
import type { CertificateRow } from '../../../api/types.ts';
import type { Column } from '../../../components/list-view.ts';
import { stateOf } from './certificate-state.tsx';

export const certificateColumns = (t: TFunction): Column<CertificateRow>[] => [
  { label: t('list.address'), value: (row) => row.addresses.join(' '), order: 'address' },
  { label: t('list.name'), value: (row) => row.name },
  {
    label: t('list.what'),
    value: (row) =>
      `${t(`certificateKind.${row.kind}`)}, ${t(`technology.${row.technology}`)}, ${row.algorithm}`,
  },
  { label: t('list.issuer'), value: (row) => row.issuer },
  { label: t('list.until'), value: (row) => row.notAfterMs, isTime: true, order: 'notAfterMs' },
  { label: t('list.state'), value: (row) => t(`certificateState.${stateOf(row, Date.now())}`) },
  { label: t('list.id'), value: (row) => row.id },
];
