/** The tabs of the audit log pages. */
import { type PageTab, PageTabs } from '../../auth/page-tabs.tsx';

const TABS: readonly PageTab[] = [
  { to: '/log', name: 'events', needs: 'audit.events' },
  { to: '/log/difference', name: 'difference', needs: 'audit.difference' },
  { to: '/log/history', name: 'history', needs: 'audit.history' },
];

export const AuditLogTabs = () => <PageTabs topic="log" tabs={TABS} />;
