/** `sealgate cluster init`: turns this gateway into the first member of a cluster. */

import { isIP } from 'node:net';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api } from '#node/admin/client/api.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { stripCidrPrefix } from '#node/platform/service-address/local-addresses.ts';
import {
  type CommandContext,
  command,
  dryRun,
  flag,
  option,
  optionalReason,
  optionName,
  UsageError,
} from '../core/command.ts';
import { joinCommandLine } from '../core/join-token.ts';
import { formatTime, type Lines } from '../core/output.ts';
import { dnsName, list, passwordFile, valueType } from '../core/values.ts';
import { awaitRestart, formatSharePlan } from './config-outcome.ts';

const NO_DOWNGRADE_NOTE =
  'Gateways of an older release can then no longer join, and this one cannot be downgraded.';

const ipAddress = valueType('ADDRESS', (text, label) => {
  if (isIP(stripCidrPrefix(text)) === 0) throw new UsageError(`${label} must be an IP address`);
  if (!/^[^/]+(?:\/\d{1,3})?$/.test(text))
    throw new UsageError(`${label} takes a prefix length, such as ${stripCidrPrefix(text)}/24, or none`);
  return text;
});

export const initCommand = command({
  summary: 'Make this gateway the first member of a cluster, keeping its log',
  details: `It edits sealgate.yaml: the settings move into the event log, so that gateways that join have them too. Pass --keep-settings if the file is under configuration management. Either way, it records the failover defaults of a new cluster. ${NO_DOWNGRADE_NOTE} With --address, it also sets this machine's cluster addresses and the service address, opens the admin UI to the network with TLS, shares the certificate, and prints the command for the second gateway. If the command is interrupted, repeat it.`,
  options: {
    address: option(ipAddress, 'Service address: an unused IP address in the subnet of the gateways'),
    name: option(dnsName, 'DNS name of the service address (default: the host name from the setup)'),
    hostname: option(dnsName, "This gateway's own DNS name (default: the machine's)"),
    certificate: option(
      list('FILE', /,/),
      'TLS certificate for that name, with its chain and key, as PEM or PKCS#12',
    ),
    passwordFile: option(passwordFile, 'File that contains the password of the key'),
    keepSettings: flag('Leave the settings in sealgate.yaml, and do not share changes by default'),
    external: flag('Use your own etcd, as set in cluster.external'),
    dryRun,
    reason: optionalReason,
  },
  async run(context, { address, external, keepSettings, dryRun, reason, ...service }) {
    const { print, settings } = context;
    checkExternalFlag({ hasFlag: external, isExternal: settings.cluster.external !== undefined });
    if (address !== undefined) {
      if (keepSettings) throw new UsageError('--address and --keep-settings are mutually exclusive');
      return initWithAddress(context, { ...service, address, dryRun, reason });
    }
    const [strayOption] = Object.entries(service).find(([, value]) => value !== undefined) ?? [];
    if (strayOption !== undefined) throw new UsageError(`--${optionName(strayOption)} requires --address`);
    const shouldShare = !keepSettings && !settings.tryOut;
    if (dryRun) return showPlan(context, { shouldShare });
    const { result, isMember, problemLines } = await createCluster(context, { keepSettings, reason });
    print(
      result,
      `this gateway is ${isMember ? 'already a cluster' : 'a cluster now'}; add members with: sealgate cluster token`,
      result.plan,
      result.shared && formatSharePlan(result.shared),
      shouldShare &&
        !result.shared &&
        'the settings stay in sealgate.yaml; to share them: sealgate config share',
      problemLines,
    );
    return result.done;
  },
});

async function createCluster(
  { api, settings }: CommandContext,
  request: { keepSettings: boolean; reason: string },
) {
  const { isMember, isRestarting } = await api.settings.state.query();
  if (isRestarting) await awaitSettings(api);
  const plan = isMember ? [] : await api.cluster.plan.query();
  console.error(
    isMember
      ? 'the cluster already exists; checking its settings'
      : `creating the cluster's certificates${settings.cluster.external ? '' : ' and starting etcd'}`,
  );
  const shared = await api.cluster.init.mutate(request).catch(adviseRepeating);
  if (!isMember) console.error('the cluster and its failover settings are recorded; applying them');
  const problem = await awaitSettings(api);
  const isFileRestored = shared?.outcome.kind === 'put-back';
  const done = problem === '' && !isFileRestored;
  const problemLines: Lines = [
    shared?.outcome.problem || null,
    isFileRestored &&
      `The settings are shared, but ${shared.file} was restored and overrides them. Correct the problem, then repeat the command.`,
    problem !== '' && [
      'The failover settings are recorded, but not in effect:',
      problem,
      'Correct the problem, then restart the gateway.',
    ],
  ];
  return {
    result: { plan, shared, done, problem: problem || (shared?.outcome.problem ?? '') },
    isMember,
    problemLines,
  };
}

interface AddressInput {
  readonly address: string;
  readonly name: string | undefined;
  readonly hostname: string | undefined;
  readonly certificate: readonly string[] | undefined;
  readonly passwordFile: string | undefined;
  readonly dryRun: boolean;
  readonly reason: string;
}

async function initWithAddress(context: CommandContext, input: AddressInput): Promise<boolean> {
  const { api, print, settings } = context;
  const { certificate: files, passwordFile: password = '', reason } = input;
  // Loaded lazily, because the other cluster commands do not need the certificate code.
  const [addresses, certificates, preflight] = await Promise.all([
    import('./cluster-init-address.ts'),
    import('./cluster-init-certificates.ts'),
    import('./cluster-preflight.ts'),
  ]);
  const { members } = await api.cluster.status.query();
  if (members.length > 1)
    throw new CommandFailed('This gateway is already in a cluster. See: sealgate cluster address --help');
  const plan = await addresses.planServiceAddress(context, input);
  const { name, draft, findings } = plan;
  const given = files ? await certificates.readCertificate(files, password, name) : null;
  preflight.requireNoBlocker(findings, 'Nothing was changed. Correct this, then repeat the command.');
  const { node, hostname, service, web, cluster } = draft.settings;
  const summary = [
    `service address  ${name} (${service.addresses.join(', ')})`,
    `this gateway     ${node}: ${hostname} (${cluster.peer.address})`,
    !isLoopback(web.address) && `admin UI         https://${name}:${web.port}/`,
  ];
  if (input.dryRun) {
    print(
      { name, hostname, addresses: service.addresses, findings },
      summary,
      findings.length > 0 ? preflight.formatFindings(findings) : 'no problems found',
      NO_DOWNGRADE_NOTE,
    );
    return true;
  }
  await addresses.applyServiceAddress(context, plan);
  const { result, problemLines } = await createCluster(context, { keepSettings: false, reason });
  if (!result.done) {
    print(result, problemLines);
    return false;
  }
  const certificateLines = await certificates.shareCertificate(context, { name, given, reason });
  const links = await addresses.moveLinks(api, settings.hostname, name, reason);
  const join = await api.cluster.token.mutate({ reason });
  print(
    { ...result, name, hostname, addresses: service.addresses, findings, join },
    summary,
    certificateLines,
    links.map((url) => `new links lead to ${url}`),
    preflight.formatFindings(findings),
    result.plan.filter((line) => line.startsWith('warning:')),
    '',
    'next, run this on the second gateway:',
    joinCommandLine('auto', join),
    `valid once, until ${formatTime(join.expiresAtMs)}; anyone who has it can join, so do not send it unencrypted`,
  );
  return true;
}

/** A refusal says what was done. Without a response, the gateway may still be creating the cluster. */
function adviseRepeating(error: unknown): never {
  if (!(error instanceof CommandFailed) || error.refusal !== null || error.invalid.length > 0) throw error;
  throw new CommandFailed(`${error.message}\nRepeat the command: it completes whatever is missing.`);
}

function checkExternalFlag({ hasFlag, isExternal }: { hasFlag: boolean; isExternal: boolean }): void {
  if (isExternal && !hasFlag)
    throw new UsageError(
      'sealgate.yaml names an external etcd (cluster.external): pass --external, or remove the setting',
    );
  if (hasFlag && !isExternal)
    throw new UsageError(
      '--external needs cluster.external in sealgate.yaml (endpoints, ca, clientCertificate, key, prefix)',
    );
}

async function showPlan(
  { api, print }: CommandContext,
  { shouldShare }: { shouldShare: boolean },
): Promise<boolean> {
  const plan = await api.cluster.plan.query();
  const shared = shouldShare ? await api.settings.sharePlan.query({}) : null;
  const isEdited =
    shared?.isWritable && shared.rows.some(({ action }) => action === 'shared' || action === 'dropped');
  print(
    { plan, shared },
    plan,
    shared && formatSharePlan(shared),
    isEdited
      ? `This edits ${shared.file}. If the file is under configuration management, pass --keep-settings.`
      : null,
    `The failover defaults of a new cluster are recorded in the event log. ${NO_DOWNGRADE_NOTE}`,
  );
  return true;
}

/** Waits while processes restart. Returns why this gateway does not run with the shared settings, or an empty string. */
async function awaitSettings(api: Api): Promise<string> {
  await awaitRestart(api, { kind: 'restarting', problem: '' });
  const [self] = (await api.settings.compare.query()).gateways;
  return self?.problem ?? '';
}
