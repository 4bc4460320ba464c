/** Two gateways and a witness, each on a Debian machine with the package. Needs root, mmdebstrap and systemd-container. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';
import { type InstalledGateway, installedGateway, REAL_MAIL } from './installed-gateway.ts';

const NETWORK = `sealgate-cluster-${process.pid}`;
const REASON = '--reason test';

/** The machines share one network, each with its own address. */
const buildSettings = (node: string, address: string): string => `node: ${node}
${REAL_MAIL}
web: {address: ${address}}
receive:
  listeners:
    - {name: outside, address: ${address}, port: 25, zone: outside}
    - {name: inside, address: ${address}, port: 587, zone: inside}
cluster:
  peer: {address: ${address}, advertise: '${address}:2528'}
  etcd: {address: ${address}, advertiseHost: ${address}}
`;

const SIGN_EVERYTHING = `version: 1
rules: [{name: Sign, when: {always: true}, passes: [{actions: [{do: sign}]}]}]
`;

describe('a cluster of Debian machines', { timeout: 3_600_000 }, () => {
  const machines: InstalledGateway[] = [];
  const tokenFor = (role: string): string =>
    JSON.parse(machines[0].run(`sealgate cluster token ${role} --json`)).token;
  const allVote = (): Promise<void> =>
    machines[0].waitForMatch(`sealgate cluster --json | grep -c '"state": "voter"'`, /^3$/m);

  before(async () => {
    const file = ensureDebianPackage({ quick: true });
    execFileSync('sh', ['-c', `ip netns add ${NETWORK} && ip -n ${NETWORK} link set lo up`]);
    for (const [at, node] of ['gateway-1', 'gateway-2', 'witness'].entries()) {
      const machine = await installedGateway({ network: `/run/netns/${NETWORK}` });
      machines.push(machine);
      machine.install(file);
      await machine.ready();
      machine.run('systemctl stop sealgate');
      machine.write('etc/sealgate/sealgate.yaml', buildSettings(node, `127.0.0.${at + 1}`));
    }
  });
  after(async () => {
    for (const machine of machines) await machine.remove();
    execFileSync('ip', ['netns', 'delete', NETWORK]);
  });

  it('can be set up as the manual describes', async () => {
    const [first, second, witness] = machines;
    await first.restart();
    first.run(`sealgate domains add firm.example; sealgate domains recipients firm.example none ${REASON}`);
    first.run(`sealgate cluster init ${REASON} && sealgate cluster token`);
    await first.ready();
    second.run(`sealgate cluster join 127.0.0.1:2528 ${tokenFor('')}`);
    await second.restart();
    witness.run('find /var/lib/sealgate -mindepth 1 -delete');
    witness.run(
      `sealgate witness join 127.0.0.1:2528 ${tokenFor('--role witness')}; systemctl start sealgate`,
    );
    await witness.waitForMatch('systemctl is-active sealgate-etcd', /^active/);
    await allVote();
    assert.equal(witness.run(`stat -c %U /proc/${witness.pidOf('sealgate-etcd')}`).trim(), 'sealgate-ledger');
  });

  it('keeps its voters while a gateway restarts', async () => {
    const [, second] = machines;
    const etcd = second.pidOf('sealgate-etcd');
    await second.restart();
    assert.notEqual(etcd, '0');
    assert.equal(second.pidOf('sealgate-etcd'), etcd);
  });

  it('recovers after the witness reboots and after etcd is killed', async () => {
    const [, second, witness] = machines;
    await witness.reboot();
    await witness.waitForMatch('systemctl is-active sealgate-etcd', /^active/);
    const etcd = second.pidOf('sealgate-etcd');
    second.run('systemctl kill --signal=KILL sealgate-etcd');
    await second.waitForMatch(
      'systemctl show -P MainPID sealgate-etcd',
      new RegExp(`^(?!0$|${etcd}$)\\d+$`, 'm'),
    );
    await allVote();
  });

  it('delivers the mail that a lost gateway had accepted', async () => {
    const [first, second] = machines;
    second.write('root/mail', 'Subject: left behind\r\n\r\nstill there?\r\n');
    // The next hop is not accepting mail yet.
    second.run(
      'curl -s --mail-from bob@partner.example --mail-rcpt alice@firm.example -T /root/mail smtp://127.0.0.2:25',
    );
    await first.waitForMatch('sealgate trace', /bob@partner\.example/);
    second.run(
      `systemctl stop --no-block sealgate 'sealgate-*.socket'; systemctl kill --signal=KILL 'sealgate*' || true`,
    );
    await first.waitForMatch('sealgate queue', /alice@firm\.example/);
    const { accepted, arrived } = await (await first.mailFlows(25)).end();
    assert.equal(arrived, accepted);
    await first.waitForMatch('sealgate status', /queue +0 waiting, 0 deferred/);
    first.run('sealgate domains add other.example');
  });

  it("creates a user's first keys without a majority, and merges them when it returns", async () => {
    const [first, , witness] = machines;
    const journal = 'cat /var/lib/sealgate/ledger/offline.jsonl';
    first.write('root/rules.yaml', SIGN_EVERYTHING);
    first.run(`sealgate policy draft /root/rules.yaml && sealgate policy publish ${REASON}`);
    witness.run('systemctl stop sealgate sealgate-etcd.socket sealgate-etcd');
    await first.waitForMatch('sealgate status', /works offline/);
    first.write('root/mail', 'From: nina@firm.example\r\nSubject: offline\r\n\r\nHello\r\n');
    first.run(
      'curl -sS --mail-from nina@firm.example --mail-rcpt alice@firm.example -T /root/mail smtp://127.0.0.1:587',
    );
    await first.waitForMatch(journal, /nina@firm\.example/);
    await first.waitForMatch('sealgate queue', /nina@firm\.example/);
    witness.run('systemctl start sealgate');
    await first.waitForMatch('sealgate keys list', /nina@firm\.example/);
    await first.waitForMatch(`${journal} 2>/dev/null | wc -c`, /^0$/m);
  });

  it('was never denied a permission that it needs', () => {
    for (const machine of machines)
      assert.doesNotMatch(machine.journal(), /.*(EACCES|EPERM|EROFS|ERR_ACCESS_DENIED).*/);
  });
});
