/** Translates an alert and links to the page where it can be resolved. */

import { Stack } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { Alert } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatDateTime, formatTime } from '#ui/components/format.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';

/** The procedure that each page requires, by URL prefix. The first match wins. */
const REQUIRED_PROCEDURES: Readonly<Record<string, string>> = {
  '/mails/held': 'queue.heldEverywhere',
  '/mail-flow': 'cloud.list',
  '/certificates': 'certificates.list',
  '/people/directories': 'directories.list',
  '/people': 'people.search',
  '/domains': 'people.domains',
  '/webmail': 'webmail.servers',
  '/pdf': 'pdf.policy',
  '/rules': 'policy.state',
  '/cluster': 'cluster.status',
  '/approvals': 'approvals.list',
  '/log': 'audit.events',
  '/operators': 'operators.list',
  '/system/machines': 'system.machines',
  '/system/certificates': 'serverCertificates.list',
  '/system/network': 'network.view',
  '/system': 'alarms.channels',
};

export function alertText(
  { code, facts }: Pick<Alert, 'code' | 'facts'>,
  t: TFunction,
): { what: string; todo: string } {
  const { day, time, act } = facts;
  const all = {
    ...facts,
    process: t(`process.${facts.name}`, ''),
    ...(act && { action: t(`guardedAct.${act}`, `${act}`) }),
    ...(day && { day: formatTime(Date.parse(`${day}`), { dateStyle: 'medium', timeZone: 'UTC' }) }),
    ...(time && { time: formatDateTime(Date.parse(`${time}`.replace(' UTC', 'Z').replace(' ', 'T'))) }),
  };
  return { what: t(`alarm.${code}.what`, all), todo: t(`alarm.${code}.do`, all) };
}

/** Renders nothing if the operator may not view the page. */
export function AlertLink({ page }: Pick<Alert, 'page'>) {
  const { t } = useTranslation();
  const can = useCan();
  const needs = Object.entries(REQUIRED_PROCEDURES).find(([start]) => page.startsWith(start))?.[1];
  if (page === '/' || (needs !== undefined && !can(needs))) return null;
  const { pathname, searchParams } = new URL(page, location.origin);
  return (
    <TextLink inherit underline="always" c="inherit" to={pathname} search={Object.fromEntries(searchParams)}>
      {t('alarms.open')}
    </TextLink>
  );
}

interface AlertListProps {
  readonly alarms: readonly Alert[];
  /** The current page, which needs no link. */
  readonly onPage?: string;
  /** Folds away the remedy of each warning, but not that of a critical alert. */
  readonly folded?: boolean;
}

/** The active alerts, each with its remedy. */
export function AlertList({ alarms, onPage, folded }: AlertListProps) {
  const { t } = useTranslation();
  if (alarms.length === 0) return null;
  return (
    <Stack gap={4}>
      {alarms.map((alert) => {
        const { what, todo } = alertText(alert, t);
        const link = alert.page !== onPage && <AlertLink page={alert.page} />;
        return (
          <Notice
            key={`${alert.code} ${alert.facts.name ?? alert.facts.place ?? ''}`}
            tone={alert.severity === 'red' ? 'bad' : 'warn'}
            title={what}
            compact
          >
            {folded && alert.severity !== 'red' ? (
              <div className="sg-remedy">
                {link}
                <details>
                  <summary>{t('alarms.remedy')}</summary>
                  {todo}
                </details>
              </div>
            ) : (
              <>
                {todo} {link}
              </>
            )}
          </Notice>
        );
      })}
    </Stack>
  );
}
