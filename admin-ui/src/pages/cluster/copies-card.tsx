/** The second copies of accepted mails: of ours elsewhere, of others' here. */
import { DataList } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { overviewQuery } from '../../api/queries.ts';
import { Surface } from '../../components/surface.tsx';
import { Fact } from '../../components/text.tsx';
import { formatNumber } from '../../components/time.tsx';

const REFRESH_MS = 5_000;
const COUNTS = ['mirrored', 'unmirrored', 'held', 'adopted', 'possibleDoubles'] as const;

/** Nothing while nothing is told. */
export function CopiesCard() {
  const { t } = useTranslation();
  const query = useQuery({ ...overviewQuery, refetchInterval: REFRESH_MS });
  const copies = query.data?.status.copies;
  if (!copies) return null;
  return (
    <Surface title={t('copies.title')}>
      <DataList labelWidth={240}>
        {COUNTS.map((name) => (
          <Fact key={name} label={t(`copies.${name}`)}>
            {formatNumber(copies[name])}
          </Fact>
        ))}
      </DataList>
    </Surface>
  );
}
