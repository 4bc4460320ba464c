/** Prompts for the network configuration. An invalid answer prints an error and repeats the prompt. */
import { BlockList, isIPv4 } from 'node:net';
import { type NetworkChange, networkChangeSchema } from '#node/host/network/network-change.ts';
import type { LinkState } from '#node/host/network/read-network.ts';

export interface Dialog {
  /** Rejects if the user cancels. */
  prompt(query: string): Promise<string>;
  print(line: string): void;
}

type NetworkCard = Pick<LinkState, 'name' | 'mac' | 'isUp'>;

async function promptUntilValid(
  { prompt, print }: Dialog,
  query: string,
  validate: (response: string) => string | null,
): Promise<string> {
  for (;;) {
    const response = (await prompt(`${query}: `)).trim();
    const problem = validate(response);
    if (problem === null) return response;
    print(`  ${problem}`);
  }
}

async function chooseCard(dialog: Dialog, cards: readonly NetworkCard[]): Promise<string> {
  for (const { name, mac, isUp } of cards)
    dialog.print(`Network card ${name}, ${mac}, ${isUp ? 'connected' : 'no link'}`);
  const names = cards.map(({ name }) => name);
  const defaultName = (cards.find(({ isUp }) => isUp) ?? cards[0]!).name;
  if (cards.length === 1) return defaultName;
  const selected = await promptUntilValid(dialog, `Card (empty: ${defaultName})`, (response) =>
    response === '' || names.includes(response) ? null : `Type one of ${names.join(', ')}.`,
  );
  return selected || defaultName;
}

/** The first and last address of a subnet are not host addresses, except in /31 and /32 networks (RFC 3021). */
function isNetworkOrBroadcast(host: string, bits: number): boolean {
  const size = 2 ** (32 - bits);
  const offset = host.split('.').reduce((sum, part) => sum * 256 + Number(part), 0) % size;
  return bits < 31 && (offset === 0 || offset === size - 1);
}

function validateAddress(name: string, cidr: string): string | null {
  const [host = '', bits] = cidr.split('/');
  const change = { interfaces: [{ name, dhcp: false, addresses: [cidr], routes: [] }] };
  if (!isIPv4(host) || !networkChangeSchema.safeParse(change).success)
    return 'Type an IPv4 address of this machine with its prefix, such as 192.0.2.10/24.';
  return isNetworkOrBroadcast(host, Number(bits))
    ? 'That is the address of the network, or its broadcast address.'
    : null;
}

function validateRouter(cidr: string, router: string): string | null {
  const [host = '', bits] = cidr.split('/');
  const subnet = new BlockList();
  subnet.addSubnet(host, Number(bits));
  if (!isIPv4(router)) return 'Type an IPv4 address, such as 192.0.2.1.';
  if (router === host) return 'That is the address of this machine.';
  return subnet.check(router) && !isNetworkOrBroadcast(router, Number(bits))
    ? null
    : `That is not a host address in the network of ${cidr}.`;
}

const parseDns = (response: string) => ({ servers: response.split(/[\s,]+/).filter(Boolean), search: [] });

const isDhcp = (response: string): boolean => response.toLowerCase() === 'dhcp';

const promptForAddress = (dialog: Dialog, card: string): Promise<string> =>
  promptUntilValid(dialog, 'Address (such as 192.0.2.10/24, or dhcp)', (response) =>
    isDhcp(response) ? null : validateAddress(card, response),
  );

const promptForRouter = (dialog: Dialog, cidr: string): Promise<string> =>
  promptUntilValid(dialog, 'Default gateway (empty: none)', (response) =>
    response === '' ? null : validateRouter(cidr, response),
  );

const promptForDnsServers = (dialog: Dialog, ifEmpty: string): Promise<string> =>
  promptUntilValid(dialog, `DNS servers (empty: ${ifEmpty})`, (response) =>
    response === '' || networkChangeSchema.safeParse({ dns: parseDns(response) }).success
      ? null
      : 'Type one to three IP addresses, with spaces between them.',
  );

async function confirmReplacement(dialog: Dialog, card: string): Promise<boolean> {
  const confirmation = await promptUntilValid(
    dialog,
    `Replace the addresses and routes of ${card}? (yes, no)`,
    (response) => (/^(?:y|yes|n|no)$/i.test(response) ? null : 'Type yes, or no to answer again.'),
  );
  return /^y/i.test(confirmation);
}

/** `cards` must not be empty. If the result has no `dns`, only DNS servers from DHCP are used. */
export async function promptForNetwork(
  dialog: Dialog,
  cards: readonly NetworkCard[],
): Promise<NetworkChange> {
  for (;;) {
    const name = await chooseCard(dialog, cards);
    const cidr = await promptForAddress(dialog, name);
    const dhcp = isDhcp(cidr);
    const router = dhcp ? '' : await promptForRouter(dialog, cidr);
    const servers = await promptForDnsServers(dialog, dhcp ? 'from DHCP' : 'none');
    if (!(await confirmReplacement(dialog, name))) continue;
    const routes = router === '' ? [] : [{ to: 'default', via: router }];
    return networkChangeSchema.parse({
      interfaces: [{ name, dhcp, addresses: dhcp ? [] : [cidr], routes }],
      ...(servers !== '' && { dns: parseDns(servers) }),
    });
  }
}
