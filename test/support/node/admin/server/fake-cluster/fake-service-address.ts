/** A pair with a service address. */
import type { GatewayAddressState } from '#node/admin/features/system/service-address/address-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';

export function fakeServiceAddress(done: (name: string, by: Actor) => void): AdminServices['serviceAddress'] {
  let service: { name: string | null; addresses: readonly string[] } = {
    name: 'mail.example.org',
    addresses: ['192.0.2.10/24', '2001:db8::10/64'],
  };
  const getState = (isHolder: boolean): GatewayAddressState => ({
    addresses: service.addresses,
    held: isHolder ? service.addresses : [],
    interface: 'eth0',
    namedInterface: null,
    priority: 100,
    isManaged: true,
    standing: 'ready',
    problem: null,
    unreachable: isHolder ? [] : [{ setting: 'web', address: '127.0.0.1', port: 8080 }],
    withoutSmtp: [],
  });
  return {
    status: async () => ({
      ...service,
      routerId: null,
      gateways: [
        { name: 'gw-1', isThis: true, state: getState(true) },
        { name: 'gw-2', isThis: false, state: getState(false) },
      ],
    }),
    check: async () => [{ code: 'unreachable', gateway: 'gw-2', detail: 'web 127.0.0.1:8080' }],
    keepalived: async () => ({ config: 'vrrp_instance sealgate {\n}\n' }),
    async set({ name = service.name, addresses = [...service.addresses] }, by) {
      service = { name, addresses };
      done(`address set ${name} ${addresses.join()}`, by);
      return { kind: 'in-force', problem: '' };
    },
    async remove(by) {
      service = { name: null, addresses: [] };
      done('address remove', by);
      return { kind: 'in-force', problem: '' };
    },
  };
}
