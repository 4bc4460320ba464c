/** Shows and changes the service address. In a cluster it is a shared setting, and otherwise part of `sealgate.yaml`. */

import type { settingsService } from '#node/admin/features/system/settings/settings-service.ts';
import type {
  RequestedEntry,
  SettingsOutcome,
  SettingsState,
} from '#node/admin/features/system/settings/settings-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { standaloneConfig } from '#node/host/address/keepalived-config.ts';
import { placeAddresses } from '#node/host/address/placement.ts';
import { serviceSettings } from '#node/platform/config/service-settings.ts';
import { localAddresses } from '#node/platform/service-address/local-addresses.ts';
import type { AddressMonitor } from './address-monitor.ts';
import { toAddressState } from './address-report.ts';
import type { AddressRequest } from './address-router.ts';
import type { AddressWarning, ServiceAddressStatus } from './address-types.ts';
import { gatewayWarnings, nameWarnings } from './address-warnings.ts';

const PER_GATEWAY_KEYS = ['interface', 'priority'];

const providedEntries = ({ gateway: _, ...values }: AddressRequest): [string, unknown][] =>
  Object.entries(values).filter(([, value]) => value !== undefined);

function parseRequest(request: AddressRequest) {
  const provided = providedEntries(request);
  const parsed = serviceSettings.safeParse(
    Object.fromEntries(provided.filter(([, value]) => value !== null)),
  );
  if (!parsed.success) {
    const problems = parsed.error.issues.map(({ path, message }) => `service.${String(path[0])}: ${message}`);
    throw new AdminRefusal('malformed', quotedText([...new Set(problems)].join('\n')));
  }
  if (request.gateway !== undefined && provided.some(([key]) => !PER_GATEWAY_KEYS.includes(key)))
    throw new AdminRefusal('not-allowed', 'virtualAddress.notPerGateway');
  return parsed.data;
}

export function serviceAddressService(
  { settings, models, addressMonitor: monitor }: ServiceDeps & { readonly addressMonitor: AddressMonitor },
  settingsApi: Pick<ReturnType<typeof settingsService>, 'state' | 'change'>,
) {
  /** Rejects a request that cannot work. */
  async function check(request: AddressRequest): Promise<readonly AddressWarning[]> {
    const { name, addresses, interface: device } = parseRequest(request);
    const { gateway } = request;
    const rows = (await monitor.pollGateways()).filter(
      ({ name }) => gateway === undefined || name === gateway,
    );
    if (rows.length === 0) throw new AdminRefusal('unknown', 'cluster.noGateway', { gateway: gateway ?? '' });
    const proposal = {
      ...(request.addresses !== undefined && { addresses }),
      ...(request.interface !== undefined && { interface: device }),
    };
    return [
      ...rows.flatMap((row) => gatewayWarnings(row, proposal)),
      ...(name === undefined ? [] : nameWarnings(models, name, settings.hostname)),
    ];
  }

  return {
    async status(): Promise<ServiceAddressStatus> {
      const { name = null, addresses, routerId = null } = settings.service;
      const gateways = (await monitor.pollGateways()).map(({ name, isThis, report }) => {
        return { name, isThis, state: report && toAddressState(report) };
      });
      return { name, addresses, routerId, gateways };
    },
    check,
    /** This gateway's keepalived.conf, for an administrator who runs keepalived. */
    async keepalived(): Promise<{ readonly config: string }> {
      const plan = monitor.plan();
      if (plan === null) throw new AdminRefusal('not-allowed', 'virtualAddress.notSet');
      const placement = placeAddresses(plan, localAddresses());
      if ('unplaced' in placement)
        throw new AdminRefusal('not-allowed', 'virtualAddress.noInterface', { address: placement.unplaced });
      return { config: standaloneConfig(plan, placement) };
    },
    async set(request: AddressRequest, actor: Actor): Promise<SettingsOutcome> {
      await check(request);
      const changes = toSettingsChanges(request, await settingsApi.state(), settings.node);
      return settingsApi.change({ role: 'network', entries: changes }, actor);
    },
    /** Also removes the overrides for sites and gateways. */
    async remove(actor: Actor): Promise<SettingsOutcome> {
      const changes = toRemovals(await settingsApi.state());
      return settingsApi.change({ role: 'network', entries: changes }, actor);
    },
  };
}

function toSettingsChanges(
  request: AddressRequest,
  state: SettingsState,
  localGateway: string,
): RequestedEntry[] {
  const { gateway } = request;
  const sharedScope = gateway === undefined ? 'cluster' : `gateway:${gateway}`;
  const scope = state.isMember ? sharedScope : 'file';
  return providedEntries(request).flatMap(([key, value]): RequestedEntry[] => {
    const name = `service.${key}`;
    const appliesLocally = gateway === undefined ? !PER_GATEWAY_KEYS.includes(key) : gateway === localGateway;
    // An entry from before the cluster was created would override the shared one.
    const isInFile = state.entries.some((entry) => entry.name === name && entry.source === 'file');
    return [
      { name, scope, value: value === null ? null : JSON.stringify(value) },
      ...(scope !== 'file' && appliesLocally && isInFile ? [{ name, scope: 'file', value: null }] : []),
    ];
  });
}

function toRemovals({ entries }: SettingsState): RequestedEntry[] {
  return entries
    .filter(({ name }) => name.startsWith('service.'))
    .flatMap(({ name, source, shared }) => {
      const scopes: string[] = shared.map(({ scope }) => scope);
      if (source === 'file') scopes.push('file');
      return scopes.map((scope) => ({ name, scope, value: null }));
    });
}
