/** Checks a proposed service address against the gateways, and against what is bound to their own names. */
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceSettings } from '#node/platform/config/service-settings.ts';
import { filterAssignedAddresses } from '#node/platform/service-address/local-addresses.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { describeListener, type ReportRow, toAddressState } from './address-report.ts';
import type { AddressWarning } from './address-types.ts';

type Proposal = Partial<Pick<ServiceSettings, 'addresses' | 'interface'>>;

/** Throws AdminRefusal for an address that is a gateway's own. */
export function gatewayWarnings({ name, report }: ReportRow, proposal: Proposal): AddressWarning[] {
  const warning = (code: AddressWarning['code'], detail = ''): AddressWarning => ({
    code,
    gateway: name,
    detail,
  });
  if (report === null) return proposal.addresses?.length === 0 ? [] : [warning('silent')];
  const service = { ...report.service, ...proposal };
  if (service.addresses.length === 0) return [];
  const virtualAddresses = report.problem?.code === 'own-address' ? [] : report.service.addresses;
  const local = report.local.filter(
    (address) => filterAssignedAddresses(virtualAddresses, [address]).length === 0,
  );
  const [conflictingAddress] = filterAssignedAddresses(service.addresses, local);
  // Where the administrator runs keepalived, it may have assigned the address already.
  if (conflictingAddress !== undefined && report.isManaged)
    throw new AdminRefusal('not-allowed', 'virtualAddress.taken', {
      address: conflictingAddress,
      gateway: name,
    });
  const { problem, unreachable, withoutSmtp } = toAddressState({ ...report, service, local, problem: null });
  if (problem) return [warning('no-interface', problem.detail)];
  return [
    ...(report.isManaged ? [] : [warning('unmanaged')]),
    ...(report.isManaged && !report.hasKeepalived ? [warning('keepalived-missing')] : []),
    ...withoutSmtp.map((address) => warning('no-smtp', address)),
    ...(unreachable.length > 0 ? [warning('unreachable', unreachable.map(describeListener).join(', '))] : []),
  ];
}

/** `hostname` is this gateway's own name. */
export function nameWarnings(
  { signIn, cas }: Pick<ReadModels, 'signIn' | 'cas'>,
  name: string,
  hostname: string,
): AddressWarning[] {
  const urlHostname = (url: string): string | undefined => URL.parse(url)?.hostname;
  const isServiceName = (url: string): boolean => urlHostname(url) === name;
  const signInUrls = signIn.settings.provider?.pages;
  const operatorWithoutPasskey = signIn.findOperator(
    ({ passkeys }) => passkeys.length > 0 && !passkeys.some(({ origin }) => isServiceName(origin)),
  );
  const crlUrl = [...cas.listActive()]
    .map(({ facts }) => facts.crlUrl)
    .find((url) => urlHostname(url) === hostname.toLowerCase() && !isServiceName(url));
  const warning = (code: AddressWarning['code'], detail: string): AddressWarning => ({
    code,
    gateway: '',
    detail,
  });
  return [
    ...(operatorWithoutPasskey === null ? [] : [warning('passkeys', name)]),
    ...(signInUrls && !signInUrls.some(isServiceName) ? [warning('sign-on', name)] : []),
    ...(crlUrl === undefined ? [] : [warning('crl', crlUrl)]),
  ];
}
