/** `sealgate network`: this machine's network settings. Changes are rolled back unless they are confirmed. */
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import {
  type Commands,
  command,
  option,
  optionalReason,
  required,
  UsageError,
  type Values,
} from '../core/command.ts';
import { formatTime, indent } from '../core/output.ts';
import { number, splitList, valueType, yesNo } from '../core/values.ts';

type View = Output<'network.view'>;

const READ_ONLY_NOTES = {
  'no-appliance': 'read only: changes require an installation from the Debian package',
  'not-running': 'read only: systemctl enable --now sealgate-network',
};

const listOrNone = (item: string) =>
  valueType(`${item},…`, (text) => splitList(text, /[\s,]+/).filter((value) => value !== 'none'));

const interfaceOptions = {
  interface: option('NAME', 'Interface to change'),
  dhcp: option(yesNo, 'Use DHCP on that interface'),
  addresses: option(listOrNone('ADDRESS'), 'Its addresses, with prefix lengths'),
  routes: option(listOrNone('RANGE=ROUTER'), 'Its routes; RANGE may be `default`'),
};

function mergeInterface(
  { state }: View,
  { interface: name, dhcp, addresses, routes }: Values<typeof interfaceOptions>,
) {
  if ([name, dhcp, addresses, routes].every((value) => value === undefined)) return undefined;
  const current = state.interfaces.find((link) => link.name === name);
  if (!current)
    throw new UsageError(
      `--interface must be one of ${state.interfaces.map((link) => link.name).join(', ')}`,
    );
  return {
    name: current.name,
    dhcp: dhcp ?? current.dhcp,
    addresses: addresses ?? [...current.addresses],
    routes: routes?.map((route) => route.split('=')).map(([to = '', via = '']) => ({ to, via })) ?? [
      ...current.routes,
    ],
  };
}

function describeLatestChange({ trial: pendingChange, last }: View): string | null {
  if (pendingChange) {
    const seconds = Math.round(pendingChange.leftMs / 1000);
    return `a change is being tried (${pendingChange.stage}), and is rolled back in ${seconds} s: sealgate network confirm`;
  }
  if (!last) return null;
  const outcome = last.end === 'kept' ? 'confirmed' : `rolled back (${last.problem || last.end})`;
  return `last change, ${formatTime(last.atMs)}: ${outcome}`;
}

const endTrialCommand = (procedure: 'keep' | 'undo', summary: string, successMessage: string) =>
  command({
    summary,
    options: { reason: optionalReason },
    async run({ api, print }, { reason }) {
      const { trial: pendingChange } = await api.network.view.query();
      if (!pendingChange)
        throw new CommandFailed(
          'No change is awaiting confirmation. `sealgate network` shows the result of the last one.',
        );
      await (procedure === 'keep' ? api.network.keep : api.network.undo).mutate({
        id: pendingChange.id,
        reason,
      });
      print({ done: true }, successMessage);
    },
  });

export const commands: Commands = {
  'network show': command({
    summary: 'Show the host name, addresses, routes, DNS and time servers',
    async run({ api, print }) {
      const view = await api.network.view.query();
      const { state, readOnly } = view;
      print(
        view,
        `host name     ${state.hostname}`,
        `DNS           ${state.dns.servers.join(', ')}${state.dns.search.map((domain) => `, search ${domain}`).join('')}`,
        `time servers  ${state.timeServers.join(', ') || 'system default'}`,
        state.interfaces.map(({ name, mac, isUp, dhcp, addresses, routes, given: assignedAddresses }) => [
          `${name}  ${mac}  ${isUp ? 'up' : 'down'}${dhcp ? '  DHCP' : ''}`,
          indent('    ', [addresses, routes.map(({ to, via }) => `${to} via ${via}`), assignedAddresses]),
        ]),
        readOnly && READ_ONLY_NOTES[readOnly],
        describeLatestChange(view),
      );
    },
  }),

  'network try': command({
    summary: 'Change the given settings, subject to confirmation',
    details: 'Write `none` for an empty list.',
    options: {
      hostname: option('NAME', 'Host name'),
      ...interfaceOptions,
      dns: option(listOrNone('ADDRESS'), 'DNS servers'),
      search: option(listOrNone('DOMAIN'), 'DNS search domains'),
      timeServers: option(listOrNone('HOST'), 'NTP servers'),
      seconds: option(number, 'Time until the change is rolled back (default: 300)'),
      reason: optionalReason,
    },
    async run({ api, print }, input) {
      const { hostname, dns: servers, search, timeServers, seconds, reason } = input;
      const view = await api.network.view.query();
      const link = mergeInterface(view, input);
      const current = view.state.dns;
      const dns = (servers ?? search) && {
        servers: servers ?? [...current.servers],
        search: search ?? [...current.search],
      };
      const result = await api.network.try.mutate({
        change: { hostname, interfaces: link && [link], dns, timeServers },
        seconds,
        reason,
      });
      print(result, 'the change takes effect in a moment; reconnect, then: sealgate network confirm');
    },
  }),

  'network confirm': endTrialCommand('keep', 'Keep the change that is being tried', 'confirmed'),
  'network rollback': endTrialCommand(
    'undo',
    'Roll back the change that is being tried',
    'it is rolled back in a moment',
  ),

  'network serve': command({
    summary: "Run the service that changes an appliance's network settings, as root",
    options: {
      root: required('DIR', 'Root of the file system, normally /'),
      socket: required('PATH', 'Socket to listen on'),
    },
  }),
};
