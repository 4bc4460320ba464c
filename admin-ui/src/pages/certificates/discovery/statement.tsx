/** What both lists of domain key discovery show: a domain's keys, and the result of looking it up. */
import { useTranslation } from 'react-i18next';
import type { DiscoveryFindings, DiscoveryState } from '../../../api/types.ts';
import { formatDate } from '../../../components/format.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { BodyText, Caption, LongText, StatusBadge } from '../../../components/text.tsx';
import { formatFingerprint } from '../certificate-text.ts';

export const DISCOVERY = ['discovery'];

type Statement = NonNullable<DiscoveryState['discovered'][number]['pending']>;

export function StatementKeys({ statement: { keys, signingKey } }: { statement: Statement }) {
  const { t } = useTranslation();
  return (
    <div>
      {keys.length === 0 && <BodyText>{t('discovery.withdrawn')}</BodyText>}
      {keys.map(({ id, technology, expiresAtMs, problem }) => (
        <BodyText key={id}>
          {t(expiresAtMs === null ? 'domainKeys.noEnd' : 'domainKeys.until', {
            technology: t(`technology.${technology}`),
            day: formatDate(expiresAtMs ?? 0),
          })}{' '}
          {problem && <StatusBadge tone="bad">{t(`discovery.problem.${problem}`)}</StatusBadge>}
        </BodyText>
      ))}
      <SigningKey value={signingKey} />
    </div>
  );
}

/** Shown in groups, because partners compare it over the telephone. */
export function SigningKey({ value }: { value: string }) {
  const { t } = useTranslation();
  return <Caption long>{t('discovery.signingKey', { signingKey: formatFingerprint(value) })}</Caption>;
}

export function Findings({ action }: { action: { data?: DiscoveryFindings | undefined; error: unknown } }) {
  const { t } = useTranslation();
  return (
    <>
      {action.data?.map(({ via, status, detail }) => (
        <LongText key={via} role="status">
          {via.toUpperCase()}: {t(`discovery.finding.${status}`, { detail })}
        </LongText>
      ))}
      <ErrorNotice error={action.error} />
    </>
  );
}
