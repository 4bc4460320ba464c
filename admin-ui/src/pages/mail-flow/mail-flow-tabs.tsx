/** The tabs of the mail flow pages. */
import { FirstTab, type PageTab, PageTabs } from '../../auth/page-tabs.tsx';

const TABS: readonly PageTab[] = [
  { to: '/mail-flow/queue', name: 'queue', needs: 'queue.queuedEverywhere' },
  { to: '/mail-flow/door', name: 'door', needs: 'door.state' },
  { to: '/mail-flow/cloud', name: 'cloud', needs: 'cloud.list' },
  { to: '/mail-flow/devices', name: 'devices', needs: 'devices.list' },
  { to: '/mail-flow/tls', name: 'tls', needs: 'tlsOut.statistics' },
  { to: '/mail-flow/dkim', name: 'dkim', needs: 'dkim.state' },
];

export const MailFlowTabs = () => <PageTabs topic="mailFlow" tabs={TABS} />;

export const FirstMailFlowPage = () => <FirstTab tabs={TABS} />;
