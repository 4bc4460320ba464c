/** PDF mail statistics: active passwords, open invitations, locked accounts and passwords per day. */

import { SimpleGrid, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { PdfStatistics } from '#ui/api/types.ts';
import { formatDate } from '#ui/components/format.tsx';
import { Figure } from '#ui/components/layout.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Hint } from '#ui/components/text.tsx';

export function PdfFigures() {
  const { t } = useTranslation();
  const query = useQuery(trpc.pdf.statistics.queryOptions());
  return (
    <QueryResult query={query}>
      {(statistics) => (
        <SimpleGrid cols={{ base: 2, lg: 4 }} spacing={{ base: 'sm', sm: 'lg' }}>
          <Figure name={t('pdf.figure.inForce')} value={statistics.byState['in-force']} />
          <Figure name={t('pdf.figure.invited')} value={statistics.openInvitations} />
          <Figure name={t('pdf.figure.locked')} value={statistics.lockedAccounts} />
          <PasswordsPerDay days={statistics.perDay} />
        </SimpleGrid>
      )}
    </QueryResult>
  );
}

const BAR_HEIGHT = 36;
const BAR_SPACING = 6;
const BAR_WIDTH = 4;
const BAR_HEIGHT_MIN = 3; // Distinguishes a quiet day from an empty one.
const EMPTY_BAR_HEIGHT = 1;

function PasswordsPerDay({ days }: { days: PdfStatistics['perDay'] }) {
  const { t } = useTranslation();
  const maxPerDay = Math.max(1, ...days.map((day) => day.passwords));
  const total = days.reduce((sum, day) => sum + day.passwords, 0);
  const name = t('pdf.figure.perDay', { count: total });
  return (
    <Stack className="sg-surface sg-figure" p="md" gap={4}>
      <Hint>{name}</Hint>
      <svg
        viewBox={`0 0 ${days.length * BAR_SPACING} ${BAR_HEIGHT}`}
        height={BAR_HEIGHT}
        role="img"
        aria-label={name}
      >
        {days.map((day, index) => {
          const isEmpty = day.passwords === 0;
          const scaledHeight = (day.passwords / maxPerDay) * BAR_HEIGHT;
          const height = isEmpty ? EMPTY_BAR_HEIGHT : Math.max(BAR_HEIGHT_MIN, scaledHeight);
          return (
            <rect
              key={day.dayMs}
              x={index * BAR_SPACING}
              y={BAR_HEIGHT - height}
              width={BAR_WIDTH}
              height={height}
              fill="currentColor"
              opacity={isEmpty ? 0.25 : 0.8}
            >
              <title>{`${formatDate(day.dayMs)}: ${day.passwords}`}</title>
            </rect>
          );
        })}
      </svg>
    </Stack>
  );
}
