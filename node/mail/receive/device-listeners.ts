/** The listeners for `receive.submission`: one with STARTTLS and one with implicit TLS. */
import type { Settings } from '#node/platform/config/settings.ts';
import type { ListenerSettings } from './server.ts';

export function buildDeviceListeners({ receive: { submission } }: Settings): ListenerSettings[] {
  if (!submission) return [];
  const { address, peers, proxyProtocol, port, tlsPort } = submission;
  const toListeners = (
    name: string,
    listenPort: number | 'none',
    { isTls }: { isTls: boolean },
  ): ListenerSettings[] =>
    listenPort === 'none'
      ? []
      : [{ name, address, port: listenPort, peers, proxyProtocol, zone: 'outside', forDevices: true, isTls }];
  return [
    ...toListeners('submission', port, { isTls: false }),
    ...toListeners('submission-tls', tlsPort, { isTls: true }),
  ];
}
