/**
 * Webmail with the Debian package: built into a pair of gateways, and on a webmail-only machine. Needs root, mmdebstrap,
 * systemd-container and Postfix's smtp-sink.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { until } from '#test/support/gateway/until.ts';
import { type SubnetMachine, subnet } from '#test/support/subnet.ts';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';
import { type InstalledGateway, installedGateway } from './installed-gateway.ts';
import {
  WEBMAIL_NAME,
  WEBMAIL_RULES,
  webmailRecipients,
  webmailServerSettings,
} from './webmail-recipients.ts';

const SERVICE_ADDRESS = '192.0.2.10';
const CLIENT = '192.0.2.99';
const DMZ = '192.0.2.80';
const DATA = '/var/lib/sealgate';
const REASON = '--reason test';
const WAIT_MS = 180_000;
const DENIED = /.*(EACCES|EPERM|EROFS|ERR_ACCESS_DENIED|not permitted).*/;

const gatewaySettings = (name: string, address: string): string => `node: ${name}
hostname: ${name}.example.org
data: ${DATA}
receive:
  listeners:
    - {name: outside, address: ${address}, port: 25, zone: outside}
    - {name: inside, address: ${address}, port: 587, zone: inside, peers: [${CLIENT}/32]}
send:
  retryAfterMs: [1000]
  routes:
    - {domain: firm.example, host: ${CLIENT}, port: 25, tls: none}
    - {domain: patient.example, host: ${CLIENT}, port: 25, tls: none}
    - {domain: down.example, host: ${CLIENT}, port: 27, tls: none}
cluster:
  peer: {address: ${address}}
  etcd: {address: ${address}}
`;

interface Machine extends InstalledGateway {
  readonly link: SubnetMachine;
  readonly address: string;
}

describe('webmail on Debian machines', { timeout: 3_600_000 }, () => {
  const network = subnet();
  const machines: Machine[] = [];
  const logs = (): string => machines.map((machine) => machine.journal().slice(-4000)).join('\n\n');
  const recipients = webmailRecipients(network.add(`${CLIENT}/24`).namespace, CLIENT, logs);
  let packageFile: string;
  let first: Machine;
  let second: Machine;
  let dmz: Machine;

  async function addMachine(address: string): Promise<Machine> {
    const link = network.add(`${address}/24`);
    const machine = {
      ...(await installedGateway({ network: link.namespace, more: ['keepalived'] })),
      link,
      address,
    };
    machines.push(machine);
    machine.install(packageFile);
    await machine.ready();
    machine.write('root/mail.pem', recipients.certificate);
    machine.write('root/mail-key.pem', recipients.key);
    machine.run('chmod 600 /root/mail-key.pem');
    return machine;
  }

  /** Waits until this gateway reaches that many servers, each of which holds that many messages. */
  const serversHold = (gateway: Machine, servers: number, messages: number): Promise<void> =>
    gateway.waitForMatch(
      `sealgate webmail servers | grep -cE ' ok(, in sync)? +now +${messages} ' || sealgate webmail servers`,
      new RegExp(`^${servers}$`, 'm'),
    );

  const holderFirst = (): Machine[] => (first.link.has(SERVICE_ADDRESS) ? [first, second] : [second, first]);

  before(async () => {
    packageFile = ensureDebianPackage({ quick: true });
    first = await addMachine('192.0.2.1');
    await serversHold(first, 1, 0); // Demo mode runs webmail too.
    await first.restart(gatewaySettings('gateway-1', first.address));
    await first.waitForMatch('sealgate webmail servers', /no webmail server/);
    first.write('root/rules.yaml', WEBMAIL_RULES);
    first.run(`sealgate domains add firm.example; sealgate domains recipients firm.example none ${REASON}`);
    first.run(`sealgate cluster init ${REASON}`);
    await first.ready();
    second = await addMachine('192.0.2.2');
    second.run('systemctl stop sealgate');
    second.write('etc/sealgate/sealgate.yaml', gatewaySettings('gateway-2', second.address));
    const { token } = JSON.parse(first.run('sealgate cluster token --json'));
    second.run(`sealgate cluster join ${first.address}:2528 ${token}`);
    await second.restart();
    first.run(`sealgate cluster address set --addresses ${SERVICE_ADDRESS}/24 ${REASON}`);
    await first.waitForMatch('sealgate cluster address && echo healthy', /^healthy$/m);
  });
  after(async () => {
    for (const machine of machines) await machine.remove();
    recipients.remove();
    network.remove();
  });

  it('starts on both gateways when it is switched on, under its own user and on port 443', async (t) => {
    for (const gateway of [first, second]) assert.equal(gateway.pidOf('sealgate-webmail'), '0');
    t.diagnostic(first.run(`sealgate webmail enable --url https://${WEBMAIL_NAME}/ ${REASON}`));
    await serversHold(first, 2, 0);
    t.diagnostic(
      first.run(
        `sealgate system upload-certificate webmail /root/mail.pem /root/mail-key.pem --shared ${REASON}`,
      ),
    );
    for (const gateway of [first, second]) {
      await recipients.signInPage(gateway.address);
      assert.equal(
        gateway.run(`stat -c %U /proc/${gateway.pidOf('sealgate-webmail')}`),
        'sealgate-webmail\n',
      );
    }
  });

  it('delivers messages to both, and serves them on the service address', async () => {
    await first.ready();
    first.run(`sealgate policy draft /root/rules.yaml && sealgate policy publish ${REASON}`);
    await recipients.send(`${first.address}:587`, 'mia@patient.example', 'Your values are normal.');
    await recipients.send(`${second.address}:587`, 'noah@patient.example', 'Please call the ward.');
    await serversHold(first, 2, 2);
    assert.match(recipients.read(SERVICE_ADDRESS, 'mia@patient.example'), /Your values are normal\./);
  });

  it("follows the service address when it is bound to the gateway's own address", async () => {
    await first.waitForMatch('sealgate cluster address && echo healthy', /^healthy$/m);
    const [holder, other] = holderFirst();
    other.run(
      `sealgate config set webmail '{builtIn: true, address: ${other.address}, port: 443}' --local ${REASON}`,
    );
    await other.waitForMatch('ss -ltn', new RegExp(`${other.address}:443 `));
    await other.ready();
    // The address also moves when only webmail is down.
    holder.run('systemctl mask --runtime sealgate-webmail; systemctl kill --signal=KILL sealgate-webmail');
    await until(() => other.link.has(SERVICE_ADDRESS), WAIT_MS, logs);
    await recipients.signInPage(SERVICE_ADDRESS);
    assert.match(recipients.read(SERVICE_ADDRESS, 'mia@patient.example'), /Your values are normal\./);
    holder.run('systemctl unmask --runtime sealgate-webmail');
    await holder.restart();
    other.run(`sealgate config unset webmail --local ${REASON}`);
    await other.waitForMatch('ss -ltn', /0\.0\.0\.0:443 /);
    await other.ready();
  });

  it("cannot read keys, the event log, messages or other processes' tokens", async () => {
    await recipients.send(`${first.address}:587`, 'ida@down.example', 'Her notification stays in the queue.');
    const secrets = first
      .run(`cd ${DATA}; find keys ledger spool queue send cluster etcd trace decisions run -type f`)
      .split('\n')
      .filter((path) => path !== '' && !/^run\/(wm|wm-offer)\//.test(path));
    for (const expected of [/^keys\//, /^ledger\//, /^spool\//, /^queue\/ready\/.*\.sgf$/, /\.token$/])
      assert.ok(
        secrets.some((path) => expected.test(path)),
        String(expected),
      );
    const own = 'webmail/link-key.pem';
    first.write('root/paths', [...secrets, own].map((path) => `${DATA}/${path}\n`).join(''));
    const tryEach = 'while read -r path; do head -c1 "$path" >/dev/null 2>&1 && echo "$path"; done; true';
    const asWebmail = 'setpriv --reuid=sealgate-webmail --regid=sealgate-webmail --init-groups';
    assert.equal(first.run(`${asWebmail} sh -c '${tryEach}' </root/paths`), `${DATA}/${own}\n`);
    assert.match(first.run(`${asWebmail} sealgate operators 2>&1 || true`), /Permission denied/);
    // The front end and the sessions have no other user, and no capability to read files.
    const processes = first.run(
      'cat $(find /sys/fs/cgroup -path "*/sealgate-webmail.service/cgroup.procs" | head -1)',
    );
    const pids = processes.trim().split('\n');
    assert.ok(pids.length >= 3, processes);
    for (const pid of pids) {
      assert.equal(first.run(`stat -c %U /proc/${pid}`), 'sealgate-webmail\n');
      assert.match(first.run(`cat /proc/${pid}/status`), /^CapBnd:\t0+400$/m); // CAP_NET_BIND_SERVICE
    }
  });

  it('backs up the mailboxes', async () => {
    first.run('install -d -o sealgate-web /mnt/backup; mkdir /etc/systemd/system/sealgate-web.service.d');
    first.write(
      'etc/systemd/system/sealgate-web.service.d/backup.conf',
      '[Service]\nReadWritePaths=/mnt/backup\n',
    );
    first.run('systemctl daemon-reload');
    await first.restart();
    const [key] = /age1\w+/.exec(first.run('sealgate backup new-key --out /root/backup.key'))!;
    first.run(`sealgate backup set --keys ${key} --to /mnt/backup ${REASON}`);
    await first.waitForMatch(
      `rm -rf /root/restored; sealgate restore /mnt/backup --key /root/backup.key --data /root/restored --settings /root/restored.yaml && ls /root/restored/webmail`,
      /link-key\.pem/,
    );
    const messagesIn = (folder: string): string =>
      first.run(`cd ${folder}/webmail; find . -name '*.sgf' | sort`);
    assert.notEqual(messagesIn(DATA), '');
    assert.equal(messagesIn('/root/restored'), messagesIn(DATA));
  });

  it('serves the mailboxes from the other gateway when the holder of the address is lost', async () => {
    await first.waitForMatch('sealgate cluster address && echo healthy', /^healthy$/m);
    await serversHold(first, 2, 3);
    const [lost, survivor] = holderFirst();
    lost.link.setConnected(false);
    lost.run(
      `systemctl stop --no-block sealgate 'sealgate-*.socket'; systemctl kill --signal=KILL 'sealgate*' || true`,
    );
    await until(() => survivor.link.has(SERVICE_ADDRESS), WAIT_MS, logs);
    await recipients.signInPage(SERVICE_ADDRESS);
    assert.match(recipients.read(SERVICE_ADDRESS, 'mia@patient.example'), /Your values are normal\./);
    await survivor.waitForMatch('sealgate status', /works offline|accepts changes/);
    assert.match(recipients.read(SERVICE_ADDRESS, 'noah@patient.example'), /Please call the ward\./);
    lost.link.ip('address', 'flush', 'dev', 'eth0', 'to', SERVICE_ADDRESS); // As after a power failure.
    await lost.reboot();
    lost.link.setConnected(true);
    await lost.ready();
    await serversHold(first, 2, 3);
  });

  it('turns a new installation into a webmail-only server, which runs nothing else and has no keys', async (t) => {
    dmz = await addMachine(DMZ);
    dmz.write('root/sealgate.yaml', `data: ${DATA}\n${webmailServerSettings(DMZ)}`);
    dmz.run('cd /root; cp sealgate.yaml mail.pem mail-key.pem /etc/sealgate');
    assert.throws(() => dmz.run('sealgate webmail-only enable --delete-gateway'), /Stop it first/);
    t.diagnostic(dmz.run('systemctl stop sealgate; sealgate webmail-only enable --delete-gateway'));
    dmz.run('systemctl start sealgate');
    assert.equal(runningServices(dmz), 'sealgate-webmail.service sealgate.service');
    assert.equal(dmz.run(`cd ${DATA}; find keys ledger send cluster -type f`), '');
    assert.match(dmz.run('sealgate status || echo failed'), /not paired.*failed/s);
  });

  it('pairs that server with the gateways, and gives it the mailboxes', async () => {
    const [token] = /SGW1\.\S+/.exec(dmz.run('sealgate webmail token'))!;
    first.run(`sealgate webmail add dmz ${token}`);
    await serversHold(first, 3, 3);
    assert.match(dmz.run('sealgate status'), /is paired/);
    await recipients.signInPage(DMZ);
    assert.match(recipients.read(DMZ, 'mia@patient.example'), /Your values are normal\./);
  });

  it('stops on both gateways when it is switched off', async () => {
    // It is refused while the new server is still catching up.
    await first.waitForMatch(`sealgate webmail disable ${REASON} && echo disabled`, /^disabled$/m);
    for (const gateway of [first, second])
      await gateway.waitForMatch('systemctl is-active sealgate-webmail', /^inactive/);
    await recipients.send(`${first.address}:587`, 'olga@patient.example', 'Your appointment is on Monday.');
    await serversHold(first, 1, 4);
  });

  it('keeps webmail-only mode across an upgrade and a reboot', async () => {
    dmz.install(packageFile);
    assert.equal(runningServices(dmz), 'sealgate-webmail.service sealgate.service');
    await dmz.reboot();
    await dmz.waitForMatch('sealgate status', /is paired/);
    assert.equal(runningServices(dmz), 'sealgate-webmail.service sealgate.service');
    await serversHold(first, 1, 4);
    assert.match(recipients.read(DMZ, 'olga@patient.example'), /Your appointment is on Monday\./);
  });

  it('was never denied a permission that it needs', () => {
    for (const machine of machines) assert.doesNotMatch(machine.journal(), DENIED);
  });
});

const runningServices = (machine: Machine): string =>
  machine
    .run(`systemctl list-units --plain --no-legend --state=running 'sealgate*.service' | cut -d' ' -f1`)
    .trim()
    .replaceAll('\n', ' ');
