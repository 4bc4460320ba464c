/** One expiring item: its owner, its expiry date and what happens then. */

import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { viewedNowMs } from '../../../api/past.ts';
import type { ExpiringRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { formatDate } from '../../../components/format.tsx';
import { certificateLink, TextLink } from '../../../components/links.tsx';
import { BodyText, Caption, RowTitle, StatusBadge, type Tone } from '../../../components/text.tsx';

const DAY_MS = 86_400_000;
const SOON_DAYS = 30;

function toneOf(endsAtMs: number): Tone {
  if (endsAtMs < viewedNowMs()) return 'bad';
  return endsAtMs < viewedNowMs() + SOON_DAYS * DAY_MS ? 'warn' : 'none';
}

/** A link for replacing a certificate that the gateway cannot renew itself. */
function ReplaceLink({ row: { what } }: { row: ExpiringRow }) {
  const { t } = useTranslation();
  const can = useCan();
  if (what !== 'server-file' || !can('serverCertificates.list')) return null;
  return (
    <TextLink size="sm" underline="always" to="/system/certificates">
      {t('ending.replace')}
    </TextLink>
  );
}

export function ExpiringItem({ row }: { row: ExpiringRow }) {
  const { t } = useTranslation();
  return (
    <div className="sg-row">
      <Group justify="space-between" gap="xs">
        <RowTitle long>
          {row.id === null ? (
            row.name
          ) : (
            <TextLink inherit {...certificateLink(row.id)}>
              {row.name}
            </TextLink>
          )}
        </RowTitle>
        <StatusBadge tone={toneOf(row.endsAtMs)}>{formatDate(row.endsAtMs)}</StatusBadge>
      </Group>
      <Caption>{t(`ending.what.${row.what}.name`)}</Caption>
      <BodyText>{t(`ending.what.${row.what}.next`)}</BodyText>
      <ReplaceLink row={row} />
    </div>
  );
}
