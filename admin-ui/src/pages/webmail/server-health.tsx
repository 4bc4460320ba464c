/** How a webmail server is, as this gateway finds it: in one word, then in figures. */
import { useTranslation } from 'react-i18next';
import type { WebmailServerRow } from '../../api/types.ts';
import { StatusBadge } from '../../components/mark.tsx';
import { Caption } from '../../components/text.tsx';
import { formatBytes, RelativeTime } from '../../components/time.tsx';

export function ServerHealth({ server: { health } }: { server: WebmailServerRow }) {
  const { t } = useTranslation();
  if (health === null) return <StatusBadge tone="calm">{t('webmail.health.new')}</StatusBadge>;
  const { problem, seenAtMs, counts, behindSinceMs } = health;
  const facts = counts
    ? [
        t('webmail.health.items', { count: counts.items }),
        t('webmail.health.free', { size: formatBytes(counts.freeBytes) }),
      ]
    : [];
  return (
    <>
      {problem === null ? (
        <StatusBadge tone="good">{t('webmail.health.well')}</StatusBadge>
      ) : (
        <StatusBadge tone="bad" wraps>
          {t(`webmail.problem.${problem.kind}`, { text: problem.text })}
        </StatusBadge>
      )}
      {behindSinceMs !== null && (
        <StatusBadge tone="warn" wraps>
          {t('webmail.health.behind')} <RelativeTime atMs={behindSinceMs} />
        </StatusBadge>
      )}
      {problem !== null && (
        <Caption>
          {seenAtMs === null ? (
            t('webmail.health.never')
          ) : (
            <>
              {t('webmail.health.seen')} <RelativeTime atMs={seenAtMs} />
            </>
          )}
        </Caption>
      )}
      {facts.length > 0 && <Caption>{facts.join(' · ')}</Caption>}
    </>
  );
}
