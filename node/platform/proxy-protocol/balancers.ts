/** The load balancers that the settings name. */
import type { Settings } from '#node/platform/config/settings.ts';

/** The ranges of all listeners. A balancer of one listener can forward untrusted clients to any other. */
export const listLoadBalancers = ({ receive, web, portal, publish, webmail, validate }: Settings): string[] =>
  [...receive.listeners, receive.submission, web, web.crl, portal, publish, webmail, validate.ocsp].flatMap(
    (listener) => listener?.proxyProtocol ?? [],
  );
