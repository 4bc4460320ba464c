/** `sealgate cluster address`: the name and the virtual IP addresses at which clients reach whichever gateway is ready. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createFormatter } from '#domain/kernel/text/message.ts';
import catalogue from '#locales/en/admin/system.json' with { type: 'json' };
import type { Api, Output } from '#node/admin/client/api.ts';
import {
  type CommandContext,
  type Commands,
  command,
  dryRun,
  option,
  optionalArg,
  optionalReason,
  optionName,
  UsageError,
  type Values,
} from '../core/command.ts';
import { type Lines, table } from '../core/output.ts';
import { digits, list, omitUndefined, oneOf, orNull, valueType } from '../core/values.ts';
import {
  awaitGateways,
  awaitRestart,
  describeGateway,
  describeOverride,
  describeSettingsOutcome,
} from './config-outcome.ts';

type Status = Output<'serviceAddress.status'>;
type State = Status['gateways'][number]['state'];

const POLL_MS = 500;
const ELECTION_TIMEOUT_MS = 20_000;

const translate = createFormatter(catalogue.serviceAddress);
const stringType = (placeholder: string) => valueType(placeholder, (value) => value);

const addressOptions = {
  name: option(orNull(stringType('NAME')), 'DNS name that mail servers and browsers use'),
  addresses: option(orNull(list('ADDRESS')), 'Virtual IP addresses, with prefix lengths'),
  interface: option(orNull(stringType('NAME'), 'auto'), 'Network interface for the addresses'),
  routerId: option(orNull(digits, 'auto'), 'VRRP router ID'),
  priority: option(orNull(digits, 'default'), 'Preference among ready gateways, from 1 to 200'),
  gateway: option('NAME', 'Set --interface or --priority for this gateway only'),
};

export const addressCommands: Commands = {
  'cluster address': command({
    summary: 'Show, set or remove the service address',
    details:
      '`set` changes only the given options. `keepalived` prints the configuration for your own keepalived on this machine. `show` exits with 1 unless exactly one gateway holds the virtual IP addresses and every gateway can take them over.',
    args: { action: optionalArg(oneOf(['show', 'set', 'remove', 'keepalived'])) },
    options: {
      ...addressOptions,
      dryRun,
      reason: optionalReason,
    },
    async run(context, { action = 'show', dryRun, reason, ...values }) {
      if (action === 'set') return setAddress(context, values, { dryRun, reason });
      const { api, print } = context;
      const [firstOption] = Object.keys(omitUndefined({ ...values, dryRun: dryRun || undefined }));
      if (firstOption !== undefined) throw new UsageError(`--${optionName(firstOption)} requires set`);
      if (action === 'keepalived') {
        const result = await api.serviceAddress.keepalived.query();
        print(result, result.config.trimEnd());
        return true;
      }
      if (action === 'remove')
        return reportOutcome(context, await api.serviceAddress.remove.mutate({ reason }), []);
      const status = await api.serviceAddress.status.query();
      print(status, formatStatus(status));
      return isHealthy(status);
    },
  }),

  'cluster serve-address': command({
    summary: 'Run keepalived for the service address, as root',
    details: 'The Debian package runs this as sealgate-address.service.',
    options: {
      folder: option('DIR', 'Folder for its socket and files (default: /run/sealgate-address)'),
      user: option('NAME', "The gateway's user, who may use the socket"),
    },
  }),
};

async function setAddress(
  context: CommandContext,
  values: Values<typeof addressOptions>,
  { dryRun, reason }: { dryRun: boolean; reason: string },
): Promise<boolean> {
  const { api, print } = context;
  if (Object.keys(omitUndefined(values)).every((key) => key === 'gateway'))
    throw new UsageError('--name, --addresses, --interface, --router-id or --priority is required');
  const request = { ...values, addresses: values.addresses === null ? [] : values.addresses };
  const warnings = await api.serviceAddress.check.mutate(request);
  if (!dryRun)
    return reportOutcome(context, await api.serviceAddress.set.mutate({ ...request, reason }), warnings);
  print({ warnings }, warnings.length === 0 ? 'no problems found' : formatWarnings(warnings));
  return true;
}

const formatWarnings = (warnings: Output<'serviceAddress.check'>): Lines =>
  warnings.map(
    ({ code, gateway, detail }) => `warning: ${translate(`warning.${code}`, { gateway, detail })}`,
  );

async function reportOutcome(
  { api, print }: CommandContext,
  started: Output<'serviceAddress.set'>,
  warnings: Output<'serviceAddress.check'>,
): Promise<boolean> {
  // The outcome is `in-force` if the change is in effect, and `put-back` if it was rolled back.
  const outcome = await awaitRestart(api, started);
  const { kind, overridden } = outcome;
  const gateways = overridden && kind !== 'put-back' ? (await awaitGateways(api)).gateways : [];
  const laggingGateways = gateways.filter(({ state }) => state !== 'applied');
  const status = kind === 'in-force' ? await awaitElection(api) : null;
  const isEffective =
    kind !== 'put-back' && laggingGateways.every(({ state }) => state === 'down') && !overridden?.length;
  print(
    { ...outcome, gateways, warnings, status },
    (isEffective || kind !== 'in-force') && describeSettingsOutcome(outcome),
    laggingGateways.map(describeGateway),
    overridden?.map(describeOverride),
    status && formatStatus(status),
    formatWarnings(warnings),
  );
  // An administrator who runs their own keepalived has yet to configure it, so health is not checked.
  return isEffective && (!status?.gateways.some(({ state }) => state?.isManaged) || isHealthy(status));
}

/** Waits until a gateway holds the addresses. Returns at once if no gateway is eligible. */
async function awaitElection(api: Api): Promise<Status> {
  const deadline = performance.now() + ELECTION_TIMEOUT_MS;
  for (; ; await sleep(POLL_MS)) {
    const status = await api.serviceAddress.status.query();
    const canHoldAddresses = status.gateways.some(({ state }) => state?.isManaged && !state.problem);
    if (
      status.addresses.length === 0 ||
      !canHoldAddresses ||
      isHealthy(status) ||
      performance.now() > deadline
    )
      return status;
  }
}

/** `state.held` lists the virtual IP addresses that a gateway currently holds. */
function isHealthy({ addresses, gateways }: Status): boolean {
  const hasSingleHolder = (address: string): boolean =>
    gateways.filter(({ state }) => state?.held.includes(address)).length === 1;
  const canTakeOver = (state: State): boolean =>
    state !== null &&
    (state.addresses.length === 0 ||
      (!state.problem && state.withoutSmtp.length === 0 && (!state.isManaged || state.standing === 'ready')));
  return (
    addresses.length === 0 ||
    (addresses.every(hasSingleHolder) && gateways.every(({ state }) => canTakeOver(state)))
  );
}

function describeState(state: State): string {
  if (state === null) return translate('state.silent');
  if (state.addresses.length === 0) return translate('state.unset');
  if (state.problem) return translate(`problem.${state.problem.code}`, { detail: state.problem.detail });
  return translate(`state.${state.isManaged ? (state.standing ?? 'off') : 'unmanaged'}`);
}

function formatStatus({ name, addresses, gateways }: Status): Lines {
  if (name === null && addresses.length === 0)
    return 'no service address is set: sealgate cluster address set --name NAME --addresses ADDRESS/PREFIX';
  const header = [
    `name       ${name ?? '-'}`,
    `addresses  ${addresses.join(', ') || 'none (load balancer or DNS)'}`,
  ];
  if (addresses.length === 0) return header;
  const holders = gateways.filter(({ state }) => state?.held.some((address) => addresses.includes(address)));
  return [
    header,
    `held by    ${holders.map((row) => row.name).join(', ') || 'no gateway that responds'}`,
    '',
    table(gateways, {
      gateway: (row) => row.name,
      interface: ({ state }) => state?.interface,
      priority: ({ state }) => state?.priority,
      state: ({ state }) => describeState(state),
    }),
    gateways.map(({ name: gateway, state }) =>
      state?.unreachable.map(
        ({ setting, address, port }) => `${gateway}: ${setting} answers only on ${address}, port ${port}`,
      ),
    ),
  ];
}
