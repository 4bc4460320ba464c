/** Counts of messages replicated to and from other gateways. Hidden if the gateway reports none. */

import { DataList, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { formatNumber } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { DataListEntry } from '#ui/components/text.tsx';
import { useOverview } from './use-overview.ts';

const COUNTS = ['mirrored', 'unmirrored', 'held', 'adopted', 'possibleDoubles'] as const;

export function CopiesCard() {
  const { t } = useTranslation();
  const query = useOverview();
  const copies = query.data?.status.copies;
  if (!copies) return <LoadFailure title={t('copies.title')} error={query.error} />;
  return (
    <Surface title={t('copies.title')}>
      <DataList labelWidth={240}>
        {COUNTS.map((name) => (
          <DataListEntry key={name} label={t(`copies.${name}`)}>
            {formatNumber(copies[name])}
          </DataListEntry>
        ))}
      </DataList>
      <Stack gap={2} mah={240} style={{ overflowY: 'auto' }}>
        {copies.duplicates.ids.map((spoolId) => (
          <TextLink key={spoolId} size="sm" className="sg-long" to="/mails/$spoolId" params={{ spoolId }}>
            {spoolId}
          </TextLink>
        ))}
      </Stack>
    </Surface>
  );
}
