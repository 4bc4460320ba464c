/** The addresses of the pages about the machine itself. */
import { type AnyRootRoute, createRoute, lazyRouteComponent } from '@tanstack/react-router';

export const machineRoutes = <Root extends AnyRootRoute>(root: Root) =>
  [
    createRoute({
      getParentRoute: () => root,
      path: '/system/machines',
      component: lazyRouteComponent(() => import('./machines-page.tsx'), 'MachinesPage'),
    }),
    createRoute({
      getParentRoute: () => root,
      path: '/system/certificates',
      component: lazyRouteComponent(() => import('./server-certificates-page.tsx'), 'ServerCertificatesPage'),
    }),
    createRoute({
      getParentRoute: () => root,
      path: '/system/network',
      component: lazyRouteComponent(() => import('./network-page.tsx'), 'NetworkPage'),
    }),
  ] as const;
