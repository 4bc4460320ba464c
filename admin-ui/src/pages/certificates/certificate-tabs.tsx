/** The tabs of the certificate pages. */
import { type PageTab, PageTabs } from '../../auth/page-tabs.tsx';

const TABS: readonly PageTab[] = [
  { to: '/certificates', name: 'all', needs: 'certificates.list' },
  { to: '/certificates/conflicts', name: 'conflicts', needs: 'certificates.conflicts' },
  { to: '/certificates/trusted', name: 'trusted', needs: 'publicRoots.list' },
  { to: '/certificates/ending', name: 'ending', needs: 'certificates.endings' },
  { to: '/certificates/servers', name: 'servers', needs: 'keySearch.state' },
  { to: '/certificates/discovery', name: 'discovery', needs: 'discovery.state' },
  { to: '/certificates/authorities', name: 'authorities', needs: 'authorities.list' },
  { to: '/certificates/time-stamps', name: 'timeStamps', needs: 'timeStamps.servers' },
];

export const CertificateTabs = () => <PageTabs topic="certificates" tabs={TABS} />;
