/**
 * Boots the disk image in QEMU and uses it as its owner would. Run manually: it takes minutes and needs root, the tools
 * listed in docs/development/building.md, qemu-system-x86, ovmf and Chromium.
 *
 * SEALGATE_TEST_IMAGE names a prebuilt image, and SEALGATE_TEST_SCREENSHOTS a folder for screenshots. SHOW_CONSOLE=1
 * prints the console.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { connect } from 'node:tls';
import type { Page } from 'playwright-core';
import { type TestBrowser, testBrowser } from '#test/support/e2e/browser.ts';
import { buildDiskImage } from '../../../deploy/disk-image/build-disk-image.ts';
import { DISK_BYTES, TIMEOUT_MS, type VirtualMachine, virtualMachine } from './disk-image-machine.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const PAGE =
  /Admin page:\n +https:\/\/([\d.]+):(\d+)\/\n\n.*\n +([\dA-F:]+)\n +([\dA-F:]+)\n([\s\S]*?)Type a letter/;
const ROOT_AT = 128 * 2 ** 20;

const image = process.env.SEALGATE_TEST_IMAGE ?? (await buildDiskImage({ quick: true }));
/** The secrets of all machines; no two machines may share one. */
const secrets: string[] = [];

async function readScreen(machine: VirtualMachine) {
  const [, address = '', port, first, second, rest = ''] = await machine.waitForScreen(PAGE);
  const password = /name admin, password (\S+)/.exec(rest)?.[1] ?? null;
  return { address, port: Number(port), fingerprint: `${first}${second}`, password };
}
type Screen = Awaited<ReturnType<typeof readScreen>>;

async function fingerprintAt(port: number): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
}

async function signIn(browser: TestBrowser, port: number, password: string): Promise<Page> {
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true, locale: 'en-GB' })).newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  await page.goto(`https://127.0.0.1:${port}/`);
  await page.locator('input[autocomplete=username]').fill('admin');
  await page.locator('input[autocomplete=current-password]').fill(password);
  await page.getByRole('button', { name: 'Sign in', exact: true }).click();
  await page.locator('input[autocomplete=new-password], nav').first().waitFor();
  return page;
}

async function answer(machine: VirtualMachine, question: RegExp, line: string): Promise<void> {
  await machine.waitForScreen(question);
  machine.type(line);
}

async function setRootPassword(machine: VirtualMachine, password: string): Promise<void> {
  machine.type('p');
  await answer(machine, /New password: /, password);
  await answer(machine, /Retype new password: /, password);
  await machine.waitForScreen(/l {2}log in[\s\S]*?Type a letter/);
}

async function logIn(machine: VirtualMachine, password: string): Promise<void> {
  machine.type('l');
  await answer(machine, /login: /, 'root');
  await answer(machine, /Password: /, password);
  await answer(machine, /root@sealgate:~# /, 'export TERM=dumb SYSTEMD_PAGER=; stty cols 1000');
}

/** Runs a command in the shell opened by `logIn` and returns its output. Throws if it fails. */
async function run(machine: VirtualMachine, command: string): Promise<string> {
  machine.type(`echo BEGIN$((1+1)); ${command}; echo END$?`);
  const [, output = '', code] = await machine.waitForScreen(/BEGIN2\n([\s\S]*?)END(\d+)\n/);
  assert.equal(code, '0', `${command}: ${output}`);
  return output.trim();
}

describe('the disk image', () => {
  const runDebugfs = (request: string): string =>
    execFileSync('debugfs', ['-R', request, `${image}?offset=${ROOT_AT}`], {
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
      stdio: 'pipe',
    });
  const names = (folder: string): string[] =>
    [...runDebugfs(`ls -p ${folder}`).matchAll(/^(?:\/\d+){4}\/([^/.][^/]*)/gm)].map(([, name]) => name!);

  it('contains no password, key, machine ID or data', () => {
    const accounts = runDebugfs('cat /etc/shadow').trim().split('\n');
    assert.ok(accounts.some((line) => line.startsWith('root:*:')));
    assert.deepEqual(
      accounts.filter((line) => !/^[^:]+:[!*]+:/.test(line)),
      [],
    );
    assert.match(runDebugfs('stat /etc/machine-id'), /Size: 0\n/);
    assert.ok(names('/etc/ssh').includes('sshd_config'));
    assert.deepEqual(
      names('/etc/ssh').filter((name) => name.includes('host')),
      [],
    );
    assert.deepEqual([...names('/var/lib/sealgate'), ...names('/var/lib/etcd'), ...names('/root/.ssh')], []);
    assert.ok(!names('/var/lib/systemd').some((name) => /seed|secret/.test(name)));
  });

  it('gets updates directly from Debian, without a proxy', () => {
    assert.match(runDebugfs('cat /etc/apt/sources.list'), /deb\.debian\.org\/debian-security \w+-security/);
    for (const name of names('/etc/apt/apt.conf.d'))
      assert.doesNotMatch(runDebugfs(`cat /etc/apt/apt.conf.d/${name}`), /Acquire/i);
  });

  it('has its SBOM inside and alongside it', () => {
    const beside = readFileSync(image.replace(/\.raw$/, '.cdx.json'), 'utf8');
    assert.equal(runDebugfs('cat /usr/share/doc/sealgate-disk-image/sbom.cdx.json'), beside);
    for (const part of [
      'pkg:npm/openpgp@',
      'pkg:deb/debian/etcd-server@',
      'pkg:deb/debian/linux-image-amd64@',
    ])
      assert.ok(beside.includes(part), part);
  });
});

describe('a machine with UEFI, Secure Boot and DHCP', () => {
  const own = randomBytes(15).toString('base64url');
  const root = randomBytes(12).toString('hex');
  let machine: VirtualMachine;
  let browser: TestBrowser;
  let first: Screen;
  let port: number;
  let machineId: string;
  before(() => {
    machine = virtualMachine(image, { firmware: 'uefi' });
  });
  after(() => Promise.all([machine.remove(), browser?.dispose()]));

  it('asks no questions and shows its address, fingerprint and initial password', async () => {
    first = await readScreen(machine);
    assert.ok(first.password);
    secrets.push(first.password, first.fingerprint);
    port = await machine.forward(first.address, first.port);
    assert.equal(await fingerprintAt(port), first.fingerprint);
    if (SCREENSHOTS) await machine.photograph(resolve(SCREENSHOTS, 'first-boot.png'));
  });

  it('leads to the wizard after a password change, and then hides the initial password', async () => {
    browser = await testBrowser();
    const page = await signIn(browser, port, first.password!);
    await page.locator('input[autocomplete=current-password]').fill(first.password!);
    for (const field of await page.locator('input[autocomplete=new-password]').all()) await field.fill(own);
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'Start setup' }).click();
    await page.getByRole('textbox', { name: 'Public host name' }).waitFor();
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, 'wizard.png') });
    await page.context().close();
    assert.deepEqual(await readScreen(machine), { ...first, password: null });
  });

  it('gives its owner a shell and has grown to fill the disk', async () => {
    await setRootPassword(machine, root);
    await logIn(machine, root);
    assert.ok(Number(await run(machine, 'findmnt -bno SIZE /')) > DISK_BYTES * 0.9);
    assert.match(await run(machine, 'cat /proc/fs/ext4/*/options'), /^acl$/m);
    assert.equal(await run(machine, 'od -An -j4 -tu1 /sys/firmware/efi/efivars/SecureBoot-*'), '1');
    assert.equal(await run(machine, 'systemctl --failed --no-legend'), '');
    assert.match(
      await run(machine, 'etcd --version; ! systemctl is-enabled etcd'),
      /etcd Version: 3[\s\S]*masked/,
    );
    assert.doesNotMatch(await run(machine, 'sealgate network'), /read only/);
    const open = await run(machine, `ss -Hltn | awk '$4 !~ /^(127\\.|\\[::1\\])/ { print $4 }'`);
    assert.equal(open, `0.0.0.0:${first.port}`);
    machineId = await run(machine, 'cat /etc/machine-id');
    assert.match(machineId, /^[\da-f]{32}$/);
  });

  it('allows SSH with a key but not with a password', async (test) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-ssh-'));
    test.after(() => rmSync(folder, { recursive: true }));
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, 'key')]);
    const key = readFileSync(join(folder, 'key.pub'), 'utf8').trim();
    await run(
      machine,
      `mkdir -p -m 700 .ssh && echo '${key}' >> .ssh/authorized_keys && systemctl start ssh`,
    );
    const options = [
      'BatchMode=yes',
      'StrictHostKeyChecking=accept-new',
      `UserKnownHostsFile=${folder}/known`,
      'IdentitiesOnly=yes',
    ];
    const words = [
      '-F',
      'none',
      '-i',
      join(folder, 'key'),
      '-p',
      String(await machine.forward(first.address, 22)),
    ];
    const output = execFileSync(
      'ssh',
      [...words, ...options.map((option) => `-o${option}`), 'root@127.0.0.1', 'sshd -T'],
      { encoding: 'utf8', stdio: 'pipe' },
    );
    assert.match(output, /^passwordauthentication no$/m);
  });

  it('is the same gateway after setup, a boot loader update and a reboot', async () => {
    const answers =
      '{hostname: gateway.firm.example, domains: [firm.example], authority: {kind: own, organization: Firm, country: NL, crlUrl: "http://gateway.firm.example/crl/internal.crl"}}';
    await run(machine, `echo '${answers}' > answers.yaml && sealgate setup answer answers.yaml`);
    await run(machine, 'sealgate setup apply --leave-try-out --reason "first day"');
    await run(machine, 'sealgate sign-in set-policy --second-factor off --reason "passwords only"');
    await run(
      machine,
      'dpkg-reconfigure -f noninteractive grub-cloud-amd64 && grep -q 10_linux /boot/grub/grub.cfg',
    );
    machine.type('reboot');
    await machine.waitForScreen(/GNU GRUB/);
    assert.deepEqual(await readScreen(machine), { ...first, password: null });
    const page = await signIn(browser, port, own);
    await page.getByRole('navigation').first().waitFor();
    await page.context().close();
    await logIn(machine, root);
    assert.equal(await run(machine, 'cat /etc/machine-id'), machineId);
    assert.match(await run(machine, 'sealgate domains'), /firm\.example/);
  });
});

describe('a machine with BIOS and without DHCP', () => {
  let machine: VirtualMachine;
  let first: Screen;
  before(() => {
    machine = virtualMachine(image, { firmware: 'bios', isPartitioned: true });
  });
  after(() => machine.remove());

  it('prompts for the network settings, and again after invalid input', async () => {
    await machine.waitForScreen(/did not get an address from DHCP/);
    await answer(machine, /Address \(.*: /, '10.0.2.500/24');
    await answer(machine, /Type an IPv4 address[\s\S]*Address \(.*: /, '10.0.2.50/24');
    await answer(machine, /Default gateway.*: /, '192.0.2.1');
    await answer(machine, /not a host address in the network[\s\S]*Default gateway.*: /, '10.0.2.2');
    await answer(machine, /DNS servers.*: /, '10.0.2.3');
    if (SCREENSHOTS) await machine.photograph(resolve(SCREENSHOTS, 'questions.png'));
    await answer(machine, /\(yes, no\): /, 'yes');
    await machine.waitForScreen(/The network is configured/);
    first = await readScreen(machine);
    assert.equal(first.address, '10.0.2.50');
    await machine.plugIn();
    assert.equal(await fingerprintAt(await machine.forward(first.address, first.port)), first.fingerprint);
    assert.ok(first.password && !secrets.includes(first.password) && !secrets.includes(first.fingerprint));
  });

  it('locks both consoles once root has a password', async () => {
    const root = randomBytes(8).toString('hex');
    await setRootPassword(machine, root);
    machine.type('n');
    assert.doesNotMatch((await machine.waitForScreen(/[\s\S]*?Type a letter/))[0], /Network card/);
    await logIn(machine, root);
    assert.match(
      await run(machine, 'ip route; resolvectl dns'),
      /default via 10\.0\.2\.2 [\s\S]*Global: 10\.0\.2\.3/,
    );
    const screen = await run(machine, 'cat /dev/vcs1');
    for (const part of [`https://10.0.2.50:${first.port}/`, first.password!, 'l  log in'])
      assert.ok(screen.includes(part), screen);
  });

  it('keeps its address and initial password across a reboot', async () => {
    machine.type('reboot');
    await machine.waitForScreen(/GNU GRUB/);
    assert.deepEqual(await readScreen(machine), first);
  });
});
