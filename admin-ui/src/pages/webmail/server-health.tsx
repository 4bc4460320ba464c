/** How a webmail server is, as this gateway finds it: in one word, then in figures. */
import { useTranslation } from 'react-i18next';
import type { WebmailServerRow } from '../../api/types.ts';
import { Mark } from '../../components/mark.tsx';
import { Caption } from '../../components/text.tsx';
import { Ago, bytesText } from '../../components/time.tsx';

export function ServerHealth({ server: { health } }: { server: WebmailServerRow }) {
  const { t, i18n } = useTranslation();
  if (health === null) return <Mark tone="calm">{t('webmail.health.new')}</Mark>;
  const { problem, seenAtMs, counts, behindSinceMs } = health;
  const facts = counts
    ? [
        t('webmail.health.items', { count: counts.items }),
        t('webmail.health.free', { size: bytesText(counts.freeBytes, i18n.language) }),
      ]
    : [];
  return (
    <>
      {problem === null ? (
        <Mark tone="good">{t('webmail.health.well')}</Mark>
      ) : (
        <Mark tone="bad" wraps>
          {t(`webmail.problem.${problem.kind}`, { text: problem.text })}
        </Mark>
      )}
      {behindSinceMs !== null && (
        <Mark tone="warn" wraps>
          {t('webmail.health.behind')} <Ago atMs={behindSinceMs} />
        </Mark>
      )}
      {problem !== null && (
        <Caption>
          {seenAtMs === null ? (
            t('webmail.health.never')
          ) : (
            <>
              {t('webmail.health.seen')} <Ago atMs={seenAtMs} />
            </>
          )}
        </Caption>
      )}
      {facts.length > 0 && <Caption>{facts.join(' · ')}</Caption>}
    </>
  );
}
