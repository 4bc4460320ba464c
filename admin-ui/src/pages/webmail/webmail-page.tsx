/** Webmail: the accounts of partners, the servers that have their mailboxes, and what holds for all. */
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { PanelTabs } from '../../auth/page-tabs.tsx';
import { useCan } from '../../auth/use-session.ts';
import { PageHeader } from '../../components/page-head.tsx';
import { AccountsTab } from './accounts-tab.tsx';
import { PolicyTab } from './policy-tab.tsx';
import { ServersTab } from './servers-tab.tsx';
import { SetupNotice } from './setup-notice.tsx';

const TABS = [
  { name: 'accounts', needs: 'webmail.accounts', content: AccountsTab },
  { name: 'servers', needs: 'webmail.servers', content: ServersTab },
  { name: 'policy', needs: 'webmail.policy', content: PolicyTab },
] as const;

export function WebmailPage() {
  const { t } = useTranslation();
  const can = useCan();
  const tabs = TABS.filter(({ needs }) => can(needs));
  const [tab, setTab] = useState<string | null>(tabs[0]?.name ?? null);
  return (
    <>
      <PageHeader title={t('webmail.title')} lead={t('webmail.lead')} />
      <SetupNotice tab={tab} onTab={setTab} />
      <PanelTabs topic="webmail" tabs={tabs} value={tab} onChange={setTab} />
    </>
  );
}
