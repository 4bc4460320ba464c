/** The lifecycle of the Debian package on a Debian system booted by systemd. Needs root, mmdebstrap and systemd-container. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';
import { type InstalledGateway, installedGateway, type MailCounts, REAL_MAIL } from './installed-gateway.ts';
import { RELEASES, releasedPackage } from './releases.ts';

const OUTSIDE = 2526;
const SETTINGS = `node: gateway-1\n${REAL_MAIL}`;

const MESSAGES_MIN = 20;

function assertNoneLost(became: MailCounts): void {
  console.log(JSON.stringify(became));
  assert.ok(became.accepted >= MESSAGES_MIN && became.triedAgain > 0, JSON.stringify(became));
  assert.equal(became.arrived, became.accepted);
  assert.equal(became.refusedForGood, 0);
}

let gateway: InstalledGateway;
const run = (command: string): string => gateway.run(command);

/** Waits until more messages have been delivered. */
async function assertMailFlows(): Promise<void> {
  const count = 'cat /root/stop.begun';
  const goal = Number(run(count)) + MESSAGES_MIN;
  await gateway.waitForMatch(`test $(${count}) -ge ${goal} && echo reached`, /reached/);
}

for (const release of RELEASES)
  describe(`the Debian package over ${release}`, { timeout: 3_600_000 }, () => {
    before(async () => {
      gateway = await installedGateway();
    });
    after(() => gateway.remove());

    it('upgrades it while mail flows, without losing any', async () => {
      const present = ensureDebianPackage({ quick: true });
      gateway.install(releasedPackage(release));
      gateway.write('etc/sealgate/sealgate.yaml', SETTINGS);
      run('systemctl restart sealgate');
      await gateway.waitForMatch('sealgate domains add firm.example; sealgate domains', /firm\.example/);
      const mails = await gateway.mailFlows(OUTSIDE);
      await assertMailFlows();
      gateway.install(present);
      await gateway.ready();
      await assertMailFlows();
      assertNoneLost(await mails.end());
      assert.equal(run('stat -c %U /var/lib/sealgate/keys/*').split('\n')[0], 'sealgate-keys');
    });

    it("lets `web` erase an address from the release's files", async () => {
      // The demo partner has the same address.
      const files =
        'grep -rlF --exclude-dir=cache --exclude-dir=mailbox bob@partner.example /var/lib/sealgate || true';
      await gateway.waitForMatch('sealgate status', /queue +0 waiting, 0 deferred/);
      assert.match(run(files), /trace\/receive/);
      run('sealgate users erase bob@partner.example --confirm bob@partner.example --reason test');
      await gateway.waitForMatch(files, /^$/);
      assert.doesNotMatch(gateway.journal(), /.*(EACCES|EPERM|EROFS|ERR_ACCESS_DENIED).*/);
    });

    it('refuses a downgrade to a version that may not read its data, and keeps running', async () => {
      assert.throws(
        () => gateway.install(releasedPackage(release)),
        ({ stdout }) => /newer than/.test(stdout),
      );
      await gateway.ready();
    });
  });

describe('the Debian package', { timeout: 3_600_000 }, () => {
  let present = '';

  before(async () => {
    present = ensureDebianPackage({ quick: true });
    gateway = await installedGateway();
    gateway.install(present);
    await gateway.restart(SETTINGS);
    run('sealgate domains add firm.example; sealgate domains recipients firm.example none --reason test');
  });
  after(async () => {
    spawnSync('umount', ['--lazy', join(gateway.folder, 'var/lib/sealgate')]);
    await gateway.remove();
  });

  it('upgrades itself while mail flows, with one service per process before and after', async () => {
    const mails = await gateway.mailFlows(OUTSIDE);
    gateway.install(present);
    await gateway.ready();
    await assertMailFlows();
    assertNoneLost(await mails.end());
  });

  it('shuts down cleanly with the machine and starts again at boot', async () => {
    await gateway.reboot();
    await gateway.ready();
    assert.doesNotMatch(gateway.journal(), /did not stop in time|timed out|process ended/);
  });

  it('accepts no mail while its disk is full, even across a restart, and recovers automatically', async () => {
    const [disk, data] = ['disk.ext4', 'var/lib/sealgate'].map((path) => join(gateway.folder, path));
    run('systemctl stop sealgate; mv /var/lib/sealgate /root/data; mkdir /var/lib/sealgate');
    execFileSync('mke2fs', ['-q', '-t', 'ext4', '-m', '0', disk, '400M']);
    execFileSync('mount', ['-o', 'loop', disk, data]);
    // A typical copy, which loses owners and ACLs.
    execFileSync('cp', ['-r', `${gateway.folder}/root/data/.`, data]);
    await gateway.reboot();
    await gateway.ready();
    const mails = await gateway.mailFlows(OUTSIDE);
    run('cat /dev/zero >/var/lib/sealgate/lost+found/filler 2>/dev/null || true');
    await gateway.waitForMatch(
      `curl -sv --mail-from bob@partner.example --mail-rcpt alice@firm.example -T /etc/hostname smtp://127.0.0.1:${OUTSIDE}`,
      /< 4\d\d /,
    );
    run('systemctl restart sealgate || true');
    await gateway.waitForMatch('journalctl -u "sealgate*" -n 40', /ENOSPC|No space|Sealgate is ready/);
    run('rm /var/lib/sealgate/lost+found/filler');
    await gateway.ready();
    await assertMailFlows();
    assertNoneLost(await mails.end());
  });

  it('keeps keys and messages when it is removed, and when it is purged unless told otherwise', async () => {
    run('dpkg -r sealgate');
    assert.equal(run(`systemctl list-units --state=active --no-legend 'sealgate*'`), '');
    run('test -e /var/lib/sealgate/ledger/head');
    run('DEBIAN_FRONTEND=noninteractive dpkg -P sealgate');
    gateway.install(present);
    await gateway.ready();
    assert.match(run('sealgate domains'), /firm\.example/);
    assert.match(run('cat /etc/sealgate/sealgate.yaml'), /firm\.example/);
    const output = run(`echo yes | DEBIAN_FRONTEND=teletype script -qec 'dpkg -P sealgate' /dev/null`);
    assert.match(output, /Remove all Sealgate keys, messages and the event log/);
    assert.equal(run('ls -A /var/lib/sealgate'), ''); // The disk is still mounted there.
  });
});
