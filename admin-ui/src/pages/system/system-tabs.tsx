/** The tabs of the system pages. The menu shows "System" to any operator who may view one of them. */
import { FirstTab, type PageTab, PageTabs } from '../../auth/page-tabs.tsx';

export const SYSTEM_TABS: readonly PageTab[] = [
  { to: '/system/machines', name: 'machines', needs: 'system.machines' },
  { to: '/system/certificates', name: 'certificates', needs: 'serverCertificates.list' },
  { to: '/system/network', name: 'network', needs: 'network.view' },
  { to: '/system/alarms', name: 'alarms', needs: 'alarms.channels' },
  { to: '/system/backup', name: 'backup', needs: 'backups.state' },
  { to: '/system/settings', name: 'settings', needs: 'settings.state' },
  { to: '/system/setup', name: 'setup', needs: 'setup.carryOut' },
];

export const SystemTabs = () => <PageTabs topic="system" tabs={SYSTEM_TABS} />;

export const FirstSystemPage = () => <FirstTab tabs={SYSTEM_TABS} />;
