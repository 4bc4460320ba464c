/** Components shared by both domain key discovery lists: a domain's keys and its lookup result. */
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { DiscoveryFindings, DiscoveryState } from '#ui/api/types.ts';
import { formatDate } from '#ui/components/format.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { Caption, LongText, StatusBadge } from '#ui/components/text.tsx';
import { formatFingerprint } from '../certificate-text.ts';

type Statement = NonNullable<DiscoveryState['discovered'][number]['pending']>;

export function StatementKeys({ statement: { keys } }: { statement: Pick<Statement, 'keys'> }) {
  const { t } = useTranslation();
  return (
    <div>
      {keys.length === 0 && t('discovery.withdrawn')}
      {keys.map(({ id, technology, expiresAtMs, problem }) => (
        <div key={id}>
          {t(expiresAtMs === null ? 'domainKeys.noEnd' : 'domainKeys.until', {
            technology: t(`technology.${technology}`),
            day: formatDate(expiresAtMs ?? 0),
          })}{' '}
          {problem && <StatusBadge tone="bad">{t(`discovery.problem.${problem}`)}</StatusBadge>}
        </div>
      ))}
    </div>
  );
}

/** The column of a domain's keys. */
export function keysColumn<Row>(
  t: TFunction,
  getStatement: (row: Row) => Pick<Statement, 'keys'> | undefined,
): Column<Row> {
  return {
    label: t('discovery.keys'),
    value: (row) =>
      getStatement(row)
        ?.keys.map(({ technology }) => t(`technology.${technology}`))
        .join(', ') ?? null,
    render(row) {
      const statement = getStatement(row);
      return statement && <StatementKeys statement={statement} />;
    },
  };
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
