/** PDF mail statistics: active passwords, open invitations, locked accounts and passwords per day. */
import { SimpleGrid, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PdfStatistics } from '../../api/types.ts';
import { formatDate } from '../../components/format.tsx';
import { Figure } from '../../components/layout.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Hint } from '../../components/text.tsx';

export function PdfFigures() {
  const { t } = useTranslation();
  const query = useQuery({ queryKey: ['pdf', 'statistics'], queryFn: () => api.pdf.statistics.query() });
  return (
    <QueryResult query={query}>
      {(s) => (
        <SimpleGrid cols={{ base: 2, lg: 4 }} spacing={{ base: 'sm', sm: 'lg' }}>
          <Figure name={t('pdf.figure.inForce')} value={s.byState['in-force']} />
          <Figure name={t('pdf.figure.invited')} value={s.openInvitations} />
          <Figure name={t('pdf.figure.locked')} value={s.lockedAccounts} />
          <Days days={s.perDay} />
        </SimpleGrid>
      )}
    </QueryResult>
  );
}

const HEIGHT = 36;
const STEP = 6;

function Days({ days }: { days: PdfStatistics['perDay'] }) {
  const { t } = useTranslation();
  const most = Math.max(1, ...days.map((d) => d.passwords));
  const total = days.reduce((sum, d) => sum + d.passwords, 0);
  const name = t('pdf.figure.perDay', { count: total });
  return (
    <Stack className="sg-surface sg-figure" p="md" gap={4}>
      <Hint>{name}</Hint>
      <svg viewBox={`0 0 ${days.length * STEP} ${HEIGHT}`} height={HEIGHT} role="img" aria-label={name}>
        {days.map((d, i) => {
          const height = d.passwords === 0 ? 1 : Math.max(3, (d.passwords / most) * HEIGHT);
          return (
            <rect
              key={d.dayMs}
              x={i * STEP}
              y={HEIGHT - height}
              width={STEP - 2}
              height={height}
              fill="currentColor"
              opacity={d.passwords === 0 ? 0.25 : 0.8}
            >
              <title>{`${formatDate(d.dayMs)}: ${d.passwords}`}</title>
            </rect>
          );
        })}
      </svg>
    </Stack>
  );
}
