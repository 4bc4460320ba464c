/**
 * `npm run appliance`: the Debian package on a Debian that its own systemd starts. Not in `npm test`: it takes minutes, and needs
 * root, mmdebstrap and systemd-container.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { until } from '../gateway/until.ts';
import { type DebianMachine, debianMachine } from './debian-machine.ts';

const READY_MS = 120_000;
const SINK = 2600;
/** Real mail, not the try-out: what comes in for firm.example goes to the mail server beside it. */
const SETTINGS = `node: gateway-1
hostname: gateway.example.org
data: /var/lib/sealgate
send:
  retryAfterMs: [1000]
  routes:
    - {domain: firm.example, host: 127.0.0.1, port: ${SINK}, tls: none}
`;

describe('the Debian package', { timeout: 1_800_000 }, () => {
  let machine: DebianMachine;
  const run = (command: string): string => machine.run(command);
  const isReady = (): boolean => /accepts changes/.test(run('sealgate status || true'));
  const ready = (): Promise<void> => until(isReady, READY_MS, () => run('journalctl -u sealgate -n 30'));

  before(async () => {
    execFileSync(process.execPath, ['deploy/debian/make-package.ts'], { stdio: 'inherit' });
    machine = await debianMachine();
    copyFileSync(globSync('.build/packages/*.deb')[0]!, join(machine.folder, 'root/sealgate.deb'));
    copyFileSync('test/appliance/mail-beside.mjs', join(machine.folder, 'root', 'mail-beside.mjs'));
  });
  after(() => machine?.remove());

  it('starts with its installation, as a try-out that only the machine itself reaches', async () => {
    run('dpkg -i /root/sealgate.deb');
    await ready();
    const journal = (): string => run('journalctl -u sealgate');
    await until(() => /First sign-in: name admin/.test(journal()), READY_MS, journal); // Comes after the page answers.
    assert.match(run('cat /proc/net/tcp'), /0100007F:1F90 /);
    assert.doesNotMatch(run('cat /proc/net/tcp /proc/net/tcp6'), /: 0{8,32}:/); // On all addresses.
    assert.equal(run('stat -c "%U %a" /var/lib/sealgate').trim(), 'sealgate 700');
  });

  it('is kept apart from the machine', () => {
    const [, exposure] = /exposure level for sealgate.service: ([\d.]+)/.exec(
      run('systemd-analyze security --no-pager sealgate.service'),
    )!;
    assert.ok(Number(exposure) <= 2, exposure);
  });

  it('changes its own settings, from inside its sandbox', async () => {
    run('sealgate config set send.mtaSts false --reason "test"');
    assert.match(run('cat /etc/sealgate/sealgate.yaml'), /mtaSts: false/);
    await ready();
  });

  it('changes its name once the service for the network is enabled, and undoes what nobody keeps', async () => {
    const name = (): string => run('cat /etc/hostname').trim();
    const becomes = (wanted: string): Promise<void> =>
      until(
        () => name() === wanted,
        READY_MS,
        () => run('sealgate network; journalctl -u sealgate-network -n 30'),
      );
    const before = name();
    const trial = 'sealgate network try --hostname tried --reason "test"';
    assert.throws(() => run(trial));
    run('systemctl enable --now sealgate-network');
    const listens = (): boolean => run('ls /run/sealgate-network || true').includes('network.sock');
    await until(listens, READY_MS, () => run('journalctl -u sealgate-network -n 30'));
    run(trial);
    await becomes('tried');
    run('systemctl restart sealgate-network');
    await becomes(before);
  });

  it('loses no mail in an upgrade', async () => {
    writeFileSync(join(machine.folder, 'etc/sealgate/sealgate.yaml'), SETTINGS);
    run('systemctl restart sealgate');
    await ready();
    run('sealgate domains add firm.example && sealgate domains recipients firm.example none --reason "test"');
    const node = run('ls -d /usr/lib/sealgate/node_modules/node-linux-*/bin/node').trim();
    run(`cp ${node} /root/node`); // Its own is replaced.
    const mails = machine.start(`/root/node /root/mail-beside.mjs 2526 ${SINK} /root/stop`);
    const arrives = (): boolean => /sent/.test(run('sealgate trace || true'));
    await until(arrives, READY_MS, () => run('sealgate trace'));
    run('dpkg -i --force-confold /root/sealgate.deb');
    await ready();
    run('sleep 2; touch /root/stop');
    const became = JSON.parse(await mails.output());
    assert.ok(became.accepted > 20 && became.triedAgain > 0, JSON.stringify(became));
    assert.deepEqual(
      { ...became, triedAgain: 0 },
      { accepted: became.accepted, arrived: became.accepted, twice: 0, refusedForGood: 0, triedAgain: 0 },
    );
  });

  it('comes back with the machine', async () => {
    await machine.reboot();
    await ready();
  });

  it('is not replaced by an older version, which may not read its data', () => {
    assert.throws(() => run('sh /var/lib/dpkg/info/sealgate.preinst upgrade 99.0'), /newer than/);
  });

  it('leaves keys and mails when it is removed, and when it is purged unless somebody says so', () => {
    run('dpkg -r sealgate');
    run('test -e /var/lib/sealgate/ledger');
    run('DEBIAN_FRONTEND=noninteractive dpkg -P sealgate');
    run('test -e /var/lib/sealgate/ledger');
    run('DEBIAN_FRONTEND=noninteractive dpkg -i /root/sealgate.deb');
    run('echo "sealgate sealgate/remove-data boolean true" | debconf-set-selections');
    run('DEBIAN_FRONTEND=noninteractive dpkg -P sealgate');
    run('test ! -e /var/lib/sealgate');
  });
});
