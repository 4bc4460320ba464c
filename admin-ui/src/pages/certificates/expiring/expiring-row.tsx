/** One thing that ends: whose it is, when, and what happens then. */

import { Anchor, Group, Text } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { shownNowMs } from '../../../api/past.ts';
import type { ExpiringRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { StatusBadge, type Tone } from '../../../components/mark.tsx';
import { Caption, RowTitle } from '../../../components/text.tsx';
import { formatDate } from '../../../components/time.tsx';

const DAY_MS = 86_400_000;
const SOON_DAYS = 30;

function toneOf(endsAtMs: number): Tone {
  if (endsAtMs < shownNowMs()) return 'bad';
  return endsAtMs < shownNowMs() + SOON_DAYS * DAY_MS ? 'warn' : 'none';
}

/** The way to the successor of what the gateway cannot renew. */
function Remedy({ row: { what } }: { row: ExpiringRow }) {
  const { t } = useTranslation();
  const can = useCan();
  if (what !== 'server-file' || !can('serverCertificates.list')) return null;
  return (
    <Anchor
      size="sm"
      underline="always"
      renderRoot={(props) => <Link to="/system/certificates" {...props} />}
    >
      {t('ending.replace')}
    </Anchor>
  );
}

export function ExpiringItem({ row }: { row: ExpiringRow }) {
  const { t, i18n } = useTranslation();
  const [technology = '', fingerprint = ''] = row.id?.split('/') ?? [];
  return (
    <div className="sg-row">
      <Group justify="space-between" gap="xs">
        <RowTitle long>
          {row.id === null ? (
            row.name
          ) : (
            <Anchor
              inherit
              renderRoot={(props) => (
                <Link
                  to="/certificates/$technology/$fingerprint"
                  params={{ technology, fingerprint }}
                  {...props}
                />
              )}
            >
              {row.name}
            </Anchor>
          )}
        </RowTitle>
        <StatusBadge tone={toneOf(row.endsAtMs)}>{formatDate(row.endsAtMs, i18n.language)}</StatusBadge>
      </Group>
      <Caption>{t(`ending.what.${row.what}.name`)}</Caption>
      <Text size="sm">{t(`ending.what.${row.what}.next`)}</Text>
      <Remedy row={row} />
    </div>
  );
}
