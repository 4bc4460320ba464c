/** The pages about keys and certificates, as tabs above each of them. */
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { useMay } from '../../session/use-session.ts';

const PAGES = [
  { to: '/certificates', name: 'all', needs: 'certificates.list' },
  { to: '/certificates/conflicts', name: 'conflicts', needs: 'certificates.conflicts' },
  { to: '/certificates/ending', name: 'ending', needs: 'certificates.endings' },
  { to: '/certificates/servers', name: 'servers', needs: 'keySearch.state' },
  { to: '/certificates/authorities', name: 'authorities', needs: 'authorities.list' },
  { to: '/certificates/time-stamps', name: 'timeStamps', needs: 'timeStamps.servers' },
] as const;

export function KeyPages() {
  const { t } = useTranslation();
  const may = useMay();
  const pages = PAGES.filter(({ needs }) => may(needs));
  if (pages.length < 2) return null;
  return (
    <nav className="sg-tabs" aria-label={t('certificates.title')}>
      {pages.map(({ to, name }) => (
        <Link
          key={to}
          to={to}
          search={{ search: undefined, kind: undefined }}
          className="sg-tab"
          activeOptions={{ exact: true, includeSearch: false }}
        >
          {t(`certificates.tab.${name}`)}
        </Link>
      ))}
    </nav>
  );
}
