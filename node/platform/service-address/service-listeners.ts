/** The listeners that clients reach through the service address, and the virtual IP addresses on which each answers. */
import { isIPv4 } from 'node:net';
import type { Settings } from '#node/platform/config/settings.ts';
import { isInSubnet, isSameHost, type LocalAddress, stripCidrPrefix } from './local-addresses.ts';

export interface ServiceListener {
  /** Such as `portal` or `receive.listeners (inside)`. */
  readonly setting: string;
  readonly address: string;
  readonly port: number;
}

export function serviceListeners(settings: Settings): ServiceListener[] {
  const { receive, web, portal, webmail, publish, validate } = settings;
  const toListeners = (
    setting: string,
    address: string | undefined,
    ...ports: (number | 'none' | undefined)[]
  ) => ports.flatMap((port) => (address && typeof port === 'number' ? [{ setting, address, port }] : []));
  const { submission } = receive;
  return [
    ...receive.listeners.flatMap(({ name, address, port }) =>
      toListeners(`receive.listeners (${name})`, address, port),
    ),
    ...toListeners('receive.submission', submission?.address, submission?.port, submission?.tlsPort),
    ...toListeners('web', web.address, web.port),
    ...toListeners('web.crl', web.crl?.address, web.crl?.port),
    ...toListeners('portal', portal?.address, portal?.port),
    ...(webmail?.builtIn ? toListeners('webmail', webmail.address, webmail.port) : []),
    ...toListeners(
      'publish',
      publish?.address,
      publish?.port,
      publish?.httpPort,
      publish?.ldapPort,
      publish?.ldapsPort,
    ),
    ...toListeners('validate.ocsp', validate.ocsp?.address, validate.ocsp?.port),
  ];
}

/** What a process needs to answer on the virtual IP addresses. */
export interface VirtualListeners {
  readonly addresses: readonly string[];
  readonly listeners: readonly ServiceListener[];
}

export const getVirtualListeners = (settings: Settings): VirtualListeners => ({
  addresses: settings.service.addresses,
  listeners: serviceListeners(settings),
});

/**
 * A listener on one of the machine's own addresses also takes the virtual addresses in that subnet, unless another
 * listener could too: mail for an `outside` listener must never reach an `inside` one.
 */
export function addressesServedBy(
  listener: Pick<ServiceListener, 'address' | 'port'>,
  listeners: readonly ServiceListener[],
  virtual: readonly string[],
  local: readonly LocalAddress[],
): string[] {
  const covers = (address: string, cidr: string): boolean =>
    address === '::' ||
    (address === '0.0.0.0' && isIPv4(stripCidrPrefix(cidr))) ||
    local.some(
      (localAddress) => isSameHost(localAddress.cidr, address) && isInSubnet(cidr, localAddress.cidr),
    );
  const samePort = listeners.filter(
    ({ address, port }) => port === listener.port && address !== listener.address,
  );
  return virtual.filter(
    (cidr) => covers(listener.address, cidr) && !samePort.some(({ address }) => covers(address, cidr)),
  );
}
