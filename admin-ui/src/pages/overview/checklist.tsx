/** The go-live checklist: one line with its progress, which expands to the items. */
import { Group, Progress } from '@mantine/core';
import { IconCircle, IconCircleCheckFilled, IconCircleMinus } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useLocation } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, SubtleButton } from '#ui/components/buttons.tsx';
import { locale } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { ButtonLink, TextLink } from '#ui/components/links.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { Caption, Hint, RowTitle } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { AlertLink, alertText } from '#ui/pages/system/alerts/alert-text.tsx';

type Row = Awaited<ReturnType<typeof api.checklist.list.query>>[number];

const REFRESH_MS = 60_000;
const ICONS = {
  open: IconCircle,
  done: IconCircleCheckFilled,
  dismissed: IconCircleMinus,
  notNeeded: IconCircleMinus,
};

/** The page for each item, and the procedure that it requires. */
const PAGES = {
  'ca-name': ['/system/setup', 'setup.state'],
  configuration: ['/rules', 'policy.state'],
  'public-links': ['/webmail', 'webmail.policy'],
  signatures: ['/rules', 'policy.state'],
  'trust-store': ['/certificates/trusted', 'publicRoots.list'],
  dkim: ['/mail-flow/dkim', 'dkim.state'],
  'inbound-checks': ['/mail-flow/dkim', 'dkim.state'],
  'recipient-checks': ['/rules', 'policy.state'],
  backup: ['/system/backup', 'backups.state'],
  alerts: ['/system/alarms', 'alarms.channels'],
  '2fa': ['/operators/sign-in', 'signIn.state'],
  'content-protection': ['/approvals', 'approvals.policy'],
  https: ['/system/certificates', 'serverCertificates.list'],
  roles: ['/operators', 'roles.review'],
  isolation: ['/operators/organisations', 'operators.list'],
  failover: ['/cluster', 'cluster.status'],
} as const satisfies Record<Row['item'], unknown>;

const useChecklist = () =>
  useQuery(
    trpc.checklist.list.queryOptions(undefined, {
      refetchInterval: REFRESH_MS,
      staleTime: 0, // The operator may just have completed an item on another page.
    }),
  );

/** The first open item, as the overview's next step. */
export function NextChecklistItem() {
  const { t } = useTranslation();
  const can = useCan();
  const next = useChecklist().data?.find(({ state }) => state === 'open');
  if (!next?.problem) return null;
  const [to, procedure] = PAGES[next.item];
  const title = t(`checklist.item.${next.item}`);
  return (
    <section className="sg-surface sg-next-step" aria-label={t('checklist.next')}>
      <div>
        <RowTitle>
          {t('checklist.next')}: {title}
        </RowTitle>
        <Problem problem={next.problem} />
      </div>
      {can(procedure) && (
        <ButtonLink to={to} aria-label={`${t('checklist.begin')}: ${title}`}>
          {t('checklist.begin')}
        </ButtonLink>
      )}
    </section>
  );
}

/** The URL's fragment `#checklist` opens it. */
export function Checklist() {
  const { t } = useTranslation();
  const { data: rows, error } = useChecklist();
  const isLinked = useLocation({ select: ({ hash }) => hash === 'checklist' });
  const [isExpanded, setExpanded] = useState(isLinked);
  if (error)
    return (
      <Surface title={t('checklist.title')}>
        <ErrorNotice error={error} />
      </Surface>
    );
  if (!rows) return null;
  const needed = rows.filter(({ notNeeded }) => notNeeded === null);
  const countByState = (state: Row['state']): number => needed.filter((row) => row.state === state).length;
  const dismissedCount = countByState('dismissed');
  const progress = [
    t('checklist.progress', { done: countByState('done'), total: needed.length }),
    ...(dismissedCount > 0 ? [t('checklist.dismissedCount', { number: dismissedCount })] : []),
  ].join(', ');
  return (
    <section
      className="sg-surface sg-checklist"
      aria-label={t('checklist.title')}
      ref={isLinked ? scrollIntoView : undefined}
    >
      <Group gap="sm">
        <RowTitle>{t('checklist.title')}</RowTitle>
        <Progress value={(100 * countByState('done')) / needed.length} w={120} aria-label={progress} />
        <Hint role="status">{progress}</Hint>
        <SubtleButton ms="auto" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
          {t(isExpanded ? 'checklist.hide' : 'checklist.show')}
        </SubtleButton>
      </Group>
      {isExpanded && (
        <ul>
          {rows.map((row) => (
            <ChecklistItem key={row.item} row={row} />
          ))}
        </ul>
      )}
    </section>
  );
}

const scrollIntoView = (element: HTMLElement | null): void => element?.scrollIntoView();

function ChecklistItem({ row }: { row: Row }) {
  const { item, problem, notNeeded } = row;
  const state = notNeeded === null ? row.state : 'notNeeded';
  const { t } = useTranslation();
  const can = useCan();
  const verb = state === 'dismissed' ? 'restore' : 'dismiss';
  const toggle = useAction(
    () => (verb === 'restore' ? api.checklist.restore : api.checklist.dismiss).mutate({ item }),
    { invalidates: [trpc.checklist, trpc.status.overview] },
  );
  const [to, procedure] = PAGES[item];
  const title = t(`checklist.item.${item}`);
  const Icon = ICONS[state];
  return (
    <li data-state={state}>
      <Icon size={20} role="img" aria-label={t(`checklist.state.${state}`)} />
      <div>
        {can(procedure) ? (
          <TextLink size="sm" fw={600} to={to}>
            {title}
          </TextLink>
        ) : (
          <RowTitle>{title}</RowTitle>
        )}
        {problem && state === 'open' ? (
          <Problem problem={problem} />
        ) : (
          <Caption long>
            {t(notNeeded ? `checklist.notNeeded.${notNeeded}` : `checklist.state.${state}`)}
          </Caption>
        )}
        <ErrorNotice error={toggle.error} />
      </div>
      {row.state !== 'done' && can(`checklist.${verb}`) && (
        <SubtleButton aria-label={`${t(`checklist.${verb}`)}: ${title}`} {...actionProps(toggle)}>
          {t(`checklist.${verb}`)}
        </SubtleButton>
      )}
    </li>
  );
}

function Problem({ problem: { code, names, findings } }: { problem: NonNullable<Row['problem']> }) {
  const { t } = useTranslation();
  if (findings)
    return findings.map((finding) => {
      const { summary, advice } = alertText(finding, t);
      return (
        <Caption long key={`${finding.code} ${finding.facts.name}`}>
          {summary}. {advice} <AlertLink page={finding.page} />
        </Caption>
      );
    });
  const labels = names.map((name) => (code === 'noHttps' ? t(`checklist.server.${name}`) : name));
  return (
    <Caption long>
      {t(`checklist.problem.${code}`, { names: new Intl.ListFormat(locale()).format(labels) })}
    </Caption>
  );
}
