/** An alarm in the reader's language, and the way to the page where it is mended. */
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { Alarm } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { TextLink } from '../../../components/links.tsx';

/** What a page is empty without, by how its address begins; the first that fits counts. */
const NEEDS: Readonly<Record<string, string>> = {
  '/mails/held': 'queue.heldEverywhere',
  '/mail-flow': 'cloud.list',
  '/certificates': 'certificates.list',
  '/people': 'people.domains',
  '/webmail': 'webmail.servers',
  '/cluster': 'cluster.status',
  '/approvals': 'approvals.list',
  '/log': 'audit.events',
  '/operators': 'operators.list',
  '/system/machines': 'system.machines',
  '/system/certificates': 'serverCertificates.list',
  '/system/network': 'network.view',
  '/system': 'alarms.channels',
};

export function alarmWords(
  { code, facts }: Pick<Alarm, 'code' | 'facts'>,
  t: TFunction,
): { what: string; todo: string } {
  const all = { ...facts, process: t(`process.${facts.name}`, '') };
  return { what: t(`alarm.${code}.what`, all), todo: t(`alarm.${code}.do`, all) };
}

/** Nothing for an operator who could not see that page. */
export function AlarmLink({ page }: Pick<Alarm, 'page'>) {
  const { t } = useTranslation();
  const can = useCan();
  const needs = Object.entries(NEEDS).find(([start]) => page.startsWith(start))?.[1];
  if (page === '/' || (needs !== undefined && !can(needs))) return null;
  return (
    <TextLink inherit underline="always" c="inherit" to={page}>
      {t('alarms.open')}
    </TextLink>
  );
}
