/**
 * The helper with the real keepalived, on two machines and a client in network namespaces. A small server stands in for
 * each gateway's health endpoint, and the test sends the heartbeats.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { type AddressPlan, type HelperState, sendHeartbeat } from '#node/host/address/address-port.ts';
import { managedConfig, standaloneConfig } from '#node/host/address/keepalived-config.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { until } from '#test/support/gateway/until.ts';
import { subnet } from '#test/support/subnet.ts';

/** The IPv4 prefix is longer than the machines' own, so that its route would win. */
const IPV4 = '192.0.2.10/25';
const IPV6 = '2001:db8::10/64';
const TIMEOUT_MS = 30_000;
const HEALTH_SERVER_SCRIPT = `const [name, mark] = process.argv.slice(1);
require('node:http').createServer(({ url }, response) =>
  response.writeHead(url === '/readyz' && require('node:fs').existsSync(mark) ? 503 : 200).end(name),
).listen(8081, '::');`;

const root = mkdtempSync(join(tmpdir(), 'address-'));
chmodSync(root, 0o1777);
const network = subnet();
const client = network.add('192.0.2.99/24', '2001:db8::99/64');
const children: ChildProcess[] = [];
let log = '';

function startGateway(name: string, number: number, priority: number, asUser: readonly string[] = []) {
  const machine = network.add(`192.0.2.${number}/24`, `2001:db8::${number}/64`);
  const folder = join(root, name);
  const notReadyFile = join(root, `${name}.not-ready`);
  const run = (...args: string[]): ChildProcess => {
    const child = spawn(...machine.command(...args));
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => (log += `${name} ${line}\n`));
    children.push(child);
    return child;
  };
  const startHelper = () =>
    run(...asUser, process.execPath, 'node/main.ts', 'cluster', 'serve-address', '--folder', folder);
  const health = { address: '127.0.0.1', port: 8081 };
  const self = {
    name,
    machine,
    folder,
    run,
    startHelper,
    socket: join(folder, 'address.sock'),
    server: run(process.execPath, '-e', HEALTH_SERVER_SCRIPT, name, notReadyFile),
    helper: startHelper(),
    plan: { addresses: [IPV6, IPV4], priority, peers: [], health } as AddressPlan | null,
    isBeating: true,
    state: null as HelperState | null,
    setReady: (isReady: boolean) =>
      isReady ? rmSync(notReadyFile, { force: true }) : writeFileSync(notReadyFile, ''),
    change(change: Partial<AddressPlan>) {
      self.plan = { addresses: [IPV6, IPV4], priority, peers: [], health, ...self.plan, ...change };
    },
    /** The text that keepalived has logged since this call. */
    watch() {
      const from = log.length;
      return () =>
        log
          .slice(from)
          .split('\n')
          .filter((line) => line.startsWith(`${name} `))
          .join('\n');
    },
  };
  const beat = async (): Promise<void> => {
    if (self.isBeating) self.state = await sendHeartbeat(self.socket, { plan: self.plan, isComplete: true });
  };
  after(poll(500, beat, () => {}));
  return self;
}

const first = startGateway('one', 1, 150);
/** Without root, as in the Debian package. Reading any file lets it load the sources, wherever they are. */
const CAPABILITIES = '+net_admin,+net_raw,+dac_read_search';
const second = startGateway('two', 2, 100, [
  'setpriv',
  '--reuid=nobody',
  '--regid=nogroup',
  '--clear-groups',
  `--inh-caps=${CAPABILITIES}`,
  `--ambient-caps=${CAPABILITIES}`,
]);
type Gateway = typeof first;

const fetchFrom = (host: string): Promise<string> =>
  promisify(execFile)(...client.command('curl', '-sg', '--noproxy', '*', '-m1', `http://${host}:8081/`)).then(
    ({ stdout }) => stdout,
    () => '',
  );
const holders = (cidr = IPV4): string =>
  [first, second].flatMap((member) => (member.machine.has(cidr) ? [member.name] : [])).join();
const hasOneHolder = (): boolean => ['one', 'two'].includes(holders());

const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, TIMEOUT_MS, () => `held by "${holders()}"\n${log.slice(-6000)}`);

const waitUntilServedBy = ({ name }: Gateway): Promise<void> =>
  waitUntil(
    async () =>
      holders() === name &&
      holders(IPV6) === name &&
      (await fetchFrom('192.0.2.10')) === name &&
      (await fetchFrom('[2001:db8::10]')) === name,
  );

/** Waits for twice the time after which VRRP would have moved the addresses. */
async function assertAddressStaysWith({ name }: Gateway): Promise<void> {
  const endMs = performance.now() + 7000;
  await waitUntil(() => {
    assert.equal(holders(), name, log.slice(-4000));
    return performance.now() > endMs;
  });
}

async function stopChild(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGCONT');
  child.kill(signal);
  await once(child, 'exit');
}

before(() => second.setReady(false));
after(async () => {
  await Promise.all(children.map((child) => stopChild(child, 'SIGTERM')));
  network.remove();
  rmSync(root, { recursive: true });
});

test('the ready gateway takes the IPv4 and IPv6 addresses', async () => {
  await waitUntilServedBy(first);
  assert.deepEqual(first.state, { standing: 'ready', problem: null });
  assert.match(first.machine.ip('-6', 'address'), /2001:db8::10\/64 .*deprecated/);
});

test('the addresses return when a network manager removes them', async () => {
  for (const address of ['192.0.2.10/32', IPV6]) {
    first.machine.ip('address', 'delete', address, 'dev', 'eth0');
    await waitUntilServedBy(first);
  }
});

test('another cluster with the same router ID takes nothing away, and keeps its own address', async () => {
  const file = join(root, 'neighbour.conf');
  const addresses = [{ cidr: '192.0.2.77/32', device: 'eth0' }] as const;
  writeFileSync(`${file}.priority`, '253\n');
  const plan = { ...first.plan!, routerId: 10 };
  writeFileSync(file, managedConfig(plan, { addresses, source: '192.0.2.99/24' }, `${file}.priority`));
  const options = ['-nlGP', '-f', file, '-p', `${file}.pid`, '-r', `${file}.vrrp.pid`];
  const neighbour = spawn(...client.command('keepalived', ...options), { stdio: 'ignore' });
  children.push(neighbour);
  await waitUntil(() => client.has(addresses[0].cidr));
  await assertAddressStaysWith(first).finally(() => stopChild(neighbour, 'SIGTERM'));
});

test('the gateways use unicast once they know each other, and a further gateway does not interrupt the holder', async () => {
  let logged = first.watch();
  first.change({ peers: ['192.0.2.2', '198.51.100.7'] });
  second.change({ peers: ['192.0.2.1'] });
  await waitUntil(() => /Reload complete/.test(logged()));
  await waitUntilServedBy(first);
  assert.match(
    readFileSync(join(first.folder, 'keepalived.conf'), 'utf8'),
    /unicast_peer \{\s+192\.0\.2\.2\s+\}/,
  );
  second.setReady(true);
  logged = first.watch();
  first.change({ peers: ['192.0.2.2', '192.0.2.3'] });
  await assertAddressStaysWith(first);
  assert.match(logged(), /Reload complete/);
});

test("outgoing connections use the machine's own address, also after DHCP has assigned it again", async () => {
  const getSource = (host: string) => /src (\S+)/.exec(first.machine.ip('route', 'get', host))?.[1];
  const batch = join(root, 'renewal');
  writeFileSync(batch, 'address delete 192.0.2.1/24 dev eth0\naddress add 192.0.2.1/24 dev eth0\n');
  // As systemd sets it.
  await once(first.run('sh', '-c', 'echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries'), 'exit');
  second.setReady(false);
  first.machine.ip('-batch', batch);
  await waitUntilServedBy(first);
  assert.equal(getSource('192.0.2.99'), '192.0.2.1');
  assert.equal(getSource('2001:db8::99'), '2001:db8::1');
  second.setReady(true);
});

test('the election continues after an interface has been reconfigured', async () => {
  first.machine.ip('address', 'flush', 'dev', 'eth0', 'scope', 'global');
  first.machine.ip('address', 'add', '192.0.2.1/24', 'dev', 'eth0');
  first.machine.ip('address', 'add', '2001:db8::1/64', 'dev', 'eth0', 'nodad');

  await waitUntil(() => hasOneHolder());
  second.setReady(false);
  await waitUntilServedBy(first);
  second.setReady(true);
  await assertAddressStaysWith(first);
});

test('a backup still takes over after its interface has been deleted and created again', async () => {
  const logged = second.watch();
  second.helper.kill('SIGSTOP'); // As if it happened between two polls.
  second.machine.recreateInterface();
  await waitUntil(() => /state UP/.test(second.machine.ip('link', 'show', 'eth0')));
  second.helper.kill('SIGCONT');
  await waitUntil(() => /Interface eth0 deleted/.test(logged()));
  first.setReady(false);
  await waitUntilServedBy(second);
  first.setReady(true);
  second.setReady(false);
  await waitUntilServedBy(first);
  second.setReady(true);
});

test('the addresses move when the holder accepts no mail, and do not move back to the higher priority', async () => {
  first.setReady(false);
  await waitUntilServedBy(second);
  first.setReady(true);
  await waitUntil(() => first.state?.standing === 'ready');
  await assertAddressStaysWith(second);
});

test('the addresses move when the SMTP server hangs', async () => {
  second.server.kill('SIGSTOP');
  await waitUntilServedBy(first);
  second.server.kill('SIGCONT');
});

test('the addresses move when only the admin UI is down', async () => {
  first.isBeating = false;
  await waitUntilServedBy(second);
});

test('a gateway that accepts mail outranks one that only has its admin UI', async () => {
  second.setReady(false);
  await waitUntilServedBy(first);
});

test('if no gateway accepts mail, the addresses go to one whose admin UI works', async () => {
  first.setReady(false);
  await waitUntilServedBy(second);
});

test('a gateway that is down releases the addresses even if no other takes them', async () => {
  second.isBeating = false;
  await waitUntil(() => holders() === '');
  for (const member of [first, second]) member.isBeating = true;
  first.setReady(true);
  await waitUntilServedBy(first);
  second.setReady(true);
});

test('the addresses move when the machine is cut off, and only one gateway keeps them afterwards', async () => {
  first.machine.setConnected(false);
  await waitUntil(async () => (await fetchFrom('192.0.2.10')) === 'two');
  assert.equal(holders(), 'one,two');
  first.machine.setConnected(true);
  await waitUntilServedBy(second); // Between equals, the higher address wins.
});

test('a killed keepalived leaves no address behind, is reported, and is restarted', async () => {
  process.kill(Number(readFileSync(join(second.folder, 'vrrp.pid'), 'utf8')), 'SIGKILL');
  await waitUntil(() => second.state?.problem?.code === 'keepalived-failed');
  await waitUntil(() => second.state?.problem === null && hasOneHolder());
  await waitUntilServedBy(holders() === 'one' ? first : second);
  second.setReady(false);
  await waitUntilServedBy(first);
  second.setReady(true);
});

test('the addresses move when the helper is killed', async () => {
  await stopChild(first.helper, 'SIGKILL');
  await waitUntilServedBy(second);
  await waitUntil(() => !existsSync(join(first.folder, 'keepalived.pid')));
  first.helper = first.startHelper();
  await waitUntil(() => existsSync(join(first.folder, 'keepalived.pid')));
});

test('a heartbeat cannot inject a directive into the keepalived configuration', async () => {
  const directive = '\nnotify /bin/true';
  for (const change of [
    { interface: `eth0${directive}` },
    { addresses: [`${IPV4}${directive}`] },
    { peers: [`fe80::1%${directive}`] },
    { health: { address: 'example.org', port: 80 } },
  ])
    await assert.rejects(
      sendHeartbeat(first.socket, { plan: { ...first.plan!, ...change }, isComplete: true }),
      /refused/,
    );
});

test("an address of another subnet, or the machine's own, is reported and not assigned", async () => {
  second.change({ addresses: ['198.51.100.10/24'] });
  await waitUntil(() => second.state?.problem?.code === 'no-interface');
  second.machine.ip('address', 'add', '192.0.2.20/24', 'dev', 'eth0');
  second.change({ addresses: ['192.0.2.20/24'] });
  await waitUntil(() => second.state?.problem?.code === 'own-address');
  assert.ok(second.machine.has('192.0.2.20/24'));
});

test('IPv6 alone works by unicast', async () => {
  const cidr = '2001:db8::20/64';
  second.setReady(false);
  first.change({ addresses: [cidr], peers: ['2001:db8::2'] });
  second.change({ addresses: [cidr], peers: ['2001:db8::1'] });
  await waitUntil(() => holders(cidr) === 'one' && holders() === '');
  first.setReady(false);
  second.setReady(true);
  await waitUntil(async () => holders(cidr) === 'two' && (await fetchFrom('[2001:db8::20]')) === 'two');
});

test("the printed configuration makes an administrator's keepalived follow readiness", async () => {
  const plan = { ...second.plan!, addresses: [IPV4], peers: [] };
  for (const member of [first, second]) member.plan = null;
  await waitUntil(() => holders('2001:db8::20/64') === '');
  const file = join(root, 'own.conf');
  writeFileSync(
    file,
    standaloneConfig(plan, { addresses: [{ cidr: IPV4, device: 'eth0' }], source: '192.0.2.2/24' }),
  );
  second.run('keepalived', '-nlGP', '-f', file, '-p', `${file}.pid`, '-r', `${file}.vrrp.pid`);
  await waitUntil(() => holders() === 'two');
  second.setReady(false);
  await waitUntil(() => holders() === '');
});
