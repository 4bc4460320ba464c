/** `sealgate network …`: this machine's network, seen and changed on trial. */

import type { NetworkView } from '#node/admin/features/system/network/network-service.ts';
import type { LinkSettings } from '#node/host/network/network-change.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, type CommandContext, needed, timeText, UsageError } from './command.ts';

const READ_ONLY = {
  'no-appliance': 'read only: it can be changed where Sealgate is installed from its Debian package',
  'not-running': 'read only: systemctl enable --now sealgate-network',
};

/** Undefined: it was not given. */
function listIn({ options }: CommandContext, option: string): string[] | undefined {
  const value = options[option];
  return typeof value === 'string'
    ? value.split(/[\s,]+/).filter((one) => one !== '' && one !== 'none')
    : undefined;
}

function linesOf({ state, readOnly, trial, last }: NetworkView): string[] {
  return [
    `host name     ${state.hostname}`,
    `DNS           ${state.dns.servers.join(', ')}${state.dns.search.map((one) => `, search ${one}`).join('')}`,
    `time servers  ${state.timeServers.join(', ') || 'those of the system'}`,
    ...state.interfaces.flatMap(({ name, mac, isUp, dhcp, addresses, routes, given }) => [
      `${name}  ${mac}  ${isUp ? 'up' : 'down'}${dhcp ? '  DHCP' : ''}`,
      ...[...addresses, ...routes.map(({ to, via }) => `${to} via ${via}`), ...given].map(
        (one) => `    ${one}`,
      ),
    ]),
    ...(readOnly ? [READ_ONLY[readOnly]] : []),
    ...(trial
      ? [
          `a change is being tried (${trial.stage}), and is undone in ${Math.round(trial.leftMs / 1000)} s: sealgate network keep`,
        ]
      : []),
    ...(last && !trial
      ? [
          `last change, ${timeText(last.atMs)}: ${last.end === 'kept' ? 'kept' : `undone (${last.problem || last.end})`}`,
        ]
      : []),
  ];
}

/** What is not given stays as it is. */
function linkIn(context: CommandContext, { state }: NetworkView): LinkSettings | undefined {
  const { interface: name, dhcp } = context.options;
  const [addresses, written] = [listIn(context, 'addresses'), listIn(context, 'routes')];
  if (name === undefined && (dhcp ?? addresses ?? written) === undefined) return undefined;
  const now = state.interfaces.find((link) => link.name === name);
  if (!now)
    throw new UsageError(`--interface: one of ${state.interfaces.map((link) => link.name).join(', ')}`);
  if (dhcp !== undefined && dhcp !== 'yes' && dhcp !== 'no') throw new UsageError('--dhcp: yes or no');
  const routes = written?.map((one) => one.split('=')).map(([to = '', via = '']) => ({ to, via }));
  return {
    name: now.name,
    dhcp: dhcp ? dhcp === 'yes' : now.dhcp,
    addresses: addresses ?? now.addresses,
    routes: routes ?? now.routes,
  };
}

const ending = (word: 'keep' | 'undo', procedure: string, does: string, done: string): Command => ({
  usage: `network ${word} [--reason TEXT]`,
  does,
  options: ['reason'],
  async run({ admin, options, print }) {
    const { trial } = await admin.query<NetworkView>('network.view');
    if (!trial)
      throw new CommandFailed(
        'No change is being tried. `sealgate network` says what became of the last one.',
      );
    await admin.change(procedure, { id: trial.id, reason: options.reason });
    print({ done: true }, [done]);
    return true;
  },
});

export const NETWORK_COMMANDS: Readonly<Record<string, Command>> = {
  network: {
    usage: 'network',
    does: 'host name, addresses, routes, DNS and time servers of this machine',
    async run({ admin, print }) {
      const view = await admin.query<NetworkView>('network.view');
      print(view, linesOf(view));
      return true;
    },
  },
  'network try': {
    usage:
      'network try [--hostname NAME] [--interface NAME [--dhcp yes|no] [--addresses LIST] [--routes RANGE=ROUTER,default=ROUTER]] [--dns LIST] [--search LIST] [--time-servers LIST] [--seconds NUMBER] --reason TEXT',
    does: 'changes what is given, and undoes it after five minutes unless it is kept; an empty list is "none"',
    options: [
      'hostname',
      'interface',
      'dhcp',
      'addresses',
      'routes',
      'dns',
      'search',
      'time-servers',
      'seconds',
      'reason',
    ],
    async run(context) {
      const { hostname, seconds } = context.options;
      const view = await context.admin.query<NetworkView>('network.view');
      const link = linkIn(context, view);
      const [servers, search] = [listIn(context, 'dns'), listIn(context, 'search')];
      const dns = (servers ?? search) && {
        servers: servers ?? view.state.dns.servers,
        search: search ?? view.state.dns.search,
      };
      const answer = await context.admin.change('network.try', {
        change: { hostname, interfaces: link && [link], dns, timeServers: listIn(context, 'time-servers') },
        ...(seconds !== undefined && { seconds: Number(seconds) }),
        reason: needed(context, 'reason'),
      });
      context.print(answer, ['it is tried in a moment; connect again, then: sealgate network keep']);
      return true;
    },
  },
  'network keep': ending('keep', 'network.keep', 'the change that is being tried stays', 'it stays'),
  'network undo': ending(
    'undo',
    'network.undo',
    'undoes the change that is being tried, at once',
    'it is undone in a moment',
  ),
};
