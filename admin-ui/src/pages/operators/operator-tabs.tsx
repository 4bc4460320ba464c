/** The tabs of the operator pages. */
import { type PageTab, PageTabs } from '../../auth/page-tabs.tsx';

const TABS: readonly PageTab[] = [
  { to: '/operators', name: 'operators', needs: 'operators.list' },
  { to: '/operators/sign-in', name: 'signIn', needs: 'signIn.state' },
  { to: '/operators/roles', name: 'roles', needs: 'roles.list' },
  { to: '/operators/tokens', name: 'tokens', needs: 'tokens.list' },
  // Not `organisations.list`, which every operator may call in order to select a rule set.
  { to: '/operators/organisations', name: 'organisations', needs: 'operators.list' },
];

export const OperatorTabs = () => <PageTabs topic="operators" tabs={TABS} />;
