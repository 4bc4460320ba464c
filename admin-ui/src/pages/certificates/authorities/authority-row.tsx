/** One authority of our own: what it issues now, until when, and how its revocation list is. */
import { Group } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import type { AuthorityRow } from '../../../api/types.ts';
import { certificateLink } from '../../../components/links.tsx';
import { StatusBadge } from '../../../components/mark.tsx';
import { Caption, RowTitle } from '../../../components/text.tsx';
import { formatDate } from '../../../components/time.tsx';

export function AuthorityItem({ row }: { row: AuthorityRow }) {
  const { t } = useTranslation();
  const facts = [
    row.purpose === 'root' ? t('authorities.root') : t('authorities.below', { name: row.issuer }),
    t('certificates.until', { day: formatDate(row.notAfterMs) }),
    t('authorities.inUse', { count: row.inUse }),
    row.list === null
      ? t('authorities.noList')
      : t('authorities.list', { count: row.list.lines, day: formatDate(row.list.nextUpdateMs) }),
  ];
  return (
    <Link {...certificateLink(row.certificate)} className="sg-row-link">
      <Group justify="space-between" gap="xs">
        <RowTitle long>{row.name}</RowTitle>
        <AuthorityState row={row} />
      </Group>
      <Caption long>{facts.join(' · ')}</Caption>
    </Link>
  );
}

function AuthorityState({ row }: { row: AuthorityRow }) {
  const { t } = useTranslation();
  if (row.revoked) return <StatusBadge tone="bad">{t('authorities.state.revoked')}</StatusBadge>;
  if (row.key === 'away') return <StatusBadge tone="good">{t('authorities.state.away')}</StatusBadge>;
  if (row.issues.length === 0) return <StatusBadge tone="none">{t('authorities.state.rests')}</StatusBadge>;
  const what = row.issues.length > 1 ? 'all' : (row.issues[0] ?? 'people');
  return <StatusBadge tone="good">{t(`authorities.state.${what}`)}</StatusBadge>;
}
