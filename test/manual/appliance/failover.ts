/** A pair of Debian machines with the package, and a client of their service address. Needs root, mmdebstrap and systemd-container. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, describe, it, type TestContext } from 'node:test';
import { until } from '#test/support/gateway/until.ts';
import { type SubnetMachine, subnet } from '#test/support/subnet.ts';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';
import { type InstalledGateway, installedGateway, REAL_MAIL } from './installed-gateway.ts';

const HOST = '192.0.2.10';
const ADDRESS = '192.0.2.10/24';
const REASON = '--reason test';
const FAILOVER_MS = 10_000;

/** The listeners are bound to the machine's own address. */
const buildSettings = (node: string, address: string): string => `node: ${node}
${REAL_MAIL.replace('gateway.example.org', `${node}.example.org`)}
web: {address: ${address}}
receive:
  listeners:
    - {name: outside, address: ${address}, port: 25, zone: outside}
cluster:
  peer: {address: ${address}}
  etcd: {address: ${address}}
`;

describe('a pair of Debian machines with a service address', { timeout: 3_600_000 }, () => {
  const network = subnet();
  const client = network.add('192.0.2.99/24');
  const pair: (InstalledGateway & { name: string; link: SubnetMachine })[] = [];
  const curl = (...args: string[]): string => {
    const words = client.command('curl', '--silent', '--noproxy', '*', '--max-time', '1', ...args);
    const { stdout, stderr } = spawnSync(...words, { encoding: 'utf8' });
    return stdout + stderr;
  };
  const holder = () => pair.find(({ link }) => link.has(ADDRESS))!;
  const standby = () => pair.find(({ link }) => !link.has(ADDRESS))!;
  const bothReady = (): Promise<void> =>
    pair[0].waitForMatch('sealgate cluster address && echo healthy', /^healthy$/m);
  const isServedBy = (name: string): boolean =>
    curl('--verbose', `smtp://${HOST}`).includes(`< 220 ${name}.example.org`) &&
    curl(`http://${HOST}:8080/healthz`) === 'ok\n';

  /** Returns the former holder. */
  async function failOver(t: TestContext, command: string): Promise<(typeof pair)[number]> {
    await bothReady();
    const from = holder();
    const to = standby();
    const startedMs = performance.now();
    const done = from.start(command.replace('NAME', from.name));
    await until(
      () => isServedBy(to.name),
      FAILOVER_MS,
      () => pair.map((machine) => machine.run('journalctl -n30 -u sealgate-address')).join(''),
    );
    t.diagnostic(`served again after ${Math.round(performance.now() - startedMs)} ms`);
    await done.output();
    assert.equal(from.link.has(ADDRESS), false);
    return from;
  }

  before(async () => {
    const file = ensureDebianPackage({ quick: true });
    for (const number of [1, 2]) {
      const name = `gateway-${number}`;
      const link = network.add(`192.0.2.${number}/24`);
      const machine = await installedGateway({ network: link.namespace, more: ['keepalived'] });
      pair.push({ ...machine, name, link });
      machine.install(file);
      await machine.ready();
      machine.run('systemctl stop sealgate');
      machine.write('etc/sealgate/sealgate.yaml', buildSettings(name, `192.0.2.${number}`));
    }
    const [first, second] = pair;
    await first.restart();
    first.run(`sealgate cluster init ${REASON}`);
    await first.ready();
    second.run(
      `sealgate cluster join 192.0.2.1:2528 ${JSON.parse(first.run('sealgate cluster token --json')).token}`,
    );
    await second.restart();
  });
  after(async () => {
    for (const machine of pair) await machine.remove();
    network.remove();
  });

  it("rejects a gateway's own address, and runs no helper until an address is set", () => {
    const command = `sealgate cluster address set --addresses 192.0.2.2/24 ${REASON}`;
    assert.throws(() => pair[0].run(command), /already assigned to gateway-2/);
    for (const machine of pair) assert.equal(machine.pidOf('sealgate-address'), '0');
  });

  it('serves SMTP and the admin UI on the address after one command', async (t) => {
    t.diagnostic(
      pair[0].run(`sealgate cluster address set --name mail.example.org --addresses ${ADDRESS} ${REASON}`),
    );
    await bothReady();
    assert.match(standby().run('sealgate cluster address'), new RegExp(`held by +${holder().name}\n`));
    await until(
      () => isServedBy(holder().name),
      FAILOVER_MS,
      () => holder().journal().slice(-4000),
    );
    for (const machine of pair) {
      assert.match(machine.run('cat /run/sealgate-address/keepalived.conf'), /unicast_peer/);
      assert.doesNotMatch(machine.run('sealgate network'), /192\.0\.2\.10/);
    }
  });

  it('moves it with its sessions when Sealgate is stopped, and does not move it back', async (t) => {
    const [, password] = /First sign-in: name admin, password (\S+)/.exec(pair[0].journal()) ?? [];
    const headers = ['-H', 'x-sealgate-request: 1', '-H', 'content-type: application/json'];
    const call = (procedure: string, ...args: string[]): string =>
      curl(...headers, '--max-time', '20', ...args, `http://${HOST}:8080/trpc/session.${procedure}`);
    const signedIn = call('signIn', '--include', '--data', JSON.stringify({ name: 'admin', password }));
    const [, cookie] = /^set-cookie: ([^;]+)/im.exec(signedIn) ?? assert.fail(signedIn);
    const stopped = await failOver(t, 'systemctl stop sealgate');
    assert.match(call('current', '--cookie', cookie), /"name":"admin"/);
    await stopped.restart();
    await bothReady();
    assert.equal(standby(), stopped);
  });

  it('moves it when the SMTP server hangs', async (t) => {
    const hung = await failOver(t, 'systemctl kill --signal=STOP sealgate-receive');
    hung.run('systemctl kill --signal=CONT sealgate-receive');
  });

  it('moves it when the holder is drained', async (t) => {
    const drained = await failOver(t, `sealgate cluster drain NAME ${REASON}`);
    drained.run(`sealgate cluster drain ${drained.name} --cancel ${REASON}`);
  });

  it('moves it when the machine is cut off, whichever gateway that is', async () => {
    for (const lost of pair) {
      await bothReady();
      const other = pair.find((machine) => machine !== lost)!;
      lost.link.setConnected(false);
      await until(
        () => isServedBy(other.name),
        FAILOVER_MS,
        () => other.journal().slice(-4000),
      );
      lost.link.setConnected(true);
    }
  });

  it('takes part again after a reboot', async () => {
    await bothReady();
    const rebooted = holder();
    const other = standby();
    await rebooted.reboot();
    await bothReady();
    assert.ok(isServedBy(other.name));
  });

  it('releases it and stops the helper when it is removed', async () => {
    pair[0].run(`sealgate cluster address remove ${REASON}`);
    for (const machine of pair)
      await machine.waitForMatch('systemctl is-active sealgate-address', /^inactive/);
    assert.equal(holder(), undefined);
  });

  it('was never denied a permission that it needs', () => {
    for (const machine of pair)
      assert.doesNotMatch(machine.journal(), /.*(EACCES|EPERM|EROFS|ERR_ACCESS_DENIED|not permitted).*/);
  });
});
