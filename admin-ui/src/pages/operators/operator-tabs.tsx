/** The pages about who may run the gateway. */
import { type PageTab, PageTabs } from '../../auth/page-tabs.tsx';

const TABS: readonly PageTab[] = [
  // One line for each page.
  { to: '/operators', name: 'operators', needs: 'operators.list' },
  { to: '/operators/sign-in', name: 'signIn', needs: 'signIn.state' },
  { to: '/operators/roles', name: 'roles', needs: 'roles.list' },
  { to: '/operators/tokens', name: 'tokens', needs: 'tokens.list' },
  // Everybody may list them, for the choice of rules.
  { to: '/operators/organisations', name: 'organisations', needs: 'operators.list' },
];

export const OperatorTabs = () => <PageTabs topic="operators" tabs={TABS} />;
