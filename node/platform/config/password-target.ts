import type { Settings } from './settings.ts';

type Route = Settings['send']['routes'][number];
type Credentials = NonNullable<Settings['send']['credentials']>[number];

/** Where a route's password is sent, and how it is protected in transit. */
export function passwordTarget(route: Route | Credentials): Omit<Credentials, 'passwordFile'> {
  const { user = '', host, otherHosts = [], port, tls, domain, oauth } = route;
  const usesMx = [host, ...otherHosts].some((item) => /^\s*mx:/i.test(item));
  return {
    host,
    ...(otherHosts.length > 0 && { otherHosts }),
    port,
    tls,
    user,
    ...(usesMx && { domain: domain || undefined }),
    ...(oauth && { oauth }),
  };
}
