/**
 * The commands of docs/guides/hsm.md on two Debian machines, each with a SoftHSM token that root has initialised. Needs
 * root, mmdebstrap and systemd-container.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { readGuide } from '#test/support/cluster/guide-commands.ts';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';
import { type InstalledGateway, installedGateway, REAL_MAIL } from './installed-gateway.ts';

const NETWORK = `sealgate-hsm-${process.pid}`;
const REASON = '--reason test';
const USER_PIN = '246810';
const OFFICER_PIN = '13579135';
const NODES = ['gateway-1', 'gateway-2'] as const;
const COMMANDS = readGuide('docs/guides/hsm.md').filter(({ section }) => section === 'Set up a pair');

/** The machines share one network, each with its own address. */
const buildSettings = (node: string, address: string): string => `node: ${node}
${REAL_MAIL}
web: {address: ${address}}
receive:
  listeners:
    - {name: outside, address: ${address}, port: 25, zone: outside}
cluster:
  peer: {address: ${address}, advertise: '${address}:2528'}
  etcd: {address: ${address}, advertiseHost: ${address}}
`;

describe('a pair of Debian machines with a token each', { timeout: 3_600_000 }, () => {
  const machines: InstalledGateway[] = [];

  function runPrinted(name: RegExp, pin = ''): string {
    const commands = COMMANDS.filter(({ text }) => name.test(text));
    assert.notDeepEqual(commands, []);
    return commands
      .map(({ machine, text }) => machines[NODES.indexOf(machine)].run(`echo ${pin} | ${text}`))
      .join('');
  }

  before(async () => {
    const file = ensureDebianPackage({ quick: true });
    execFileSync('sh', ['-c', `ip netns add ${NETWORK} && ip -n ${NETWORK} link set lo up`]);
    for (const [index, node] of NODES.entries()) {
      const machine = await installedGateway({ network: `/run/netns/${NETWORK}` });
      machines.push(machine);
      machine.install(file);
      await machine.restart(buildSettings(node, `127.0.0.${index + 2}`));
      machine.run(
        `softhsm2-util --init-token --free --label ${node} --pin ${USER_PIN} --so-pin ${OFFICER_PIN}`,
      );
    }
  });
  after(async () => {
    for (const machine of machines) await machine.remove();
    execFileSync('ip', ['netns', 'delete', NETWORK]);
  });

  it('gives the service its token, and stores the PIN only encrypted', () => {
    assert.match(runPrinted(/hsm setup/, USER_PIN), /^gateway-1 .*: ready$.*^gateway-2 .*: ready$/ms);
    assert.equal(machines[0].run(`grep -rl ${USER_PIN} /etc/sealgate /etc/systemd/system || true`), '');
  });

  it("makes root's trust visible to the service, and moves the cluster key", async () => {
    const [first, second] = machines;
    runPrinted(/hsm new-keys/);
    first.run(`sealgate domains add firm.example && sealgate cluster init ${REASON}`);
    await first.ready();
    const { token } = JSON.parse(first.run('sealgate cluster token --json'));
    second.run(`systemctl stop sealgate && sealgate cluster join 127.0.0.2:2528 ${token}`);
    await second.restart();
    runPrinted(/hsm trust/, OFFICER_PIN);
    assert.match(runPrinted(/hsm move-in/), /^the cluster key is stored in the HSMs$/m);
    for (const machine of machines)
      assert.equal(machine.run('find /var/lib/softhsm/tokens -mindepth 1 ! -user sealgate-hsm'), '');
  });

  it('has a new key in both tokens, also after a reboot', async () => {
    const [first, second] = machines;
    await second.reboot();
    await second.waitForMatch('sealgate hsm status', /: ready$/m);
    await second.ready();
    first.run(`sealgate ca create ${REASON}`);
    await second.waitForMatch('sealgate hsm keys', /^.* people-\d+ .* gateway-1, gateway-2 /m);
  });

  it('still lets the admin API change the settings file that root has written', async () => {
    machines[1].run(`sealgate config set timeZone Europe/Amsterdam --local ${REASON}`);
    await machines[1].waitForMatch('sealgate hsm status', /: ready$/m);
  });
});
