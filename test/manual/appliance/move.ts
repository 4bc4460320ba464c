/** Moves a gateway to a new machine as docs/operations/backup.md describes. Needs root, mmdebstrap and systemd-container. */
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';
import { type InstalledGateway, installedGateway, REAL_MAIL } from './installed-gateway.ts';

const OUTSIDE = 2526;
const ARCHIVE = '/root/sealgate-copy.tgz';

const describeState = ({ run }: InstalledGateway): string => run('sealgate audit key; sealgate domains');

it('keeps its keys and waiting mail on a machine with other user IDs', { timeout: 3_600_000 }, async (t) => {
  const file = ensureDebianPackage({ quick: true });
  const source = await installedGateway();
  t.after(() => source.remove());
  source.install(file);
  await source.restart(REAL_MAIL);
  source.run(
    'sealgate domains add firm.example; sealgate domains recipients firm.example none --reason test',
  );
  source.write('root/waiting.eml', 'From: bob@partner.example\r\nSubject: waiting\r\n\r\nHello\r\n');
  const envelope = '--mail-from bob@partner.example --mail-rcpt alice@firm.example';
  await source.waitForMatch(
    `curl -s smtp://127.0.0.1:${OUTSIDE} ${envelope} -T /root/waiting.eml && echo 250`,
    /250/,
  );
  await source.waitForMatch('sealgate status', /queue +1 waiting, 1 deferred/);
  const state = describeState(source);
  const spoolId = /^\S+(?= .*alice@firm)/m.exec(source.run('sealgate trace'))![0];

  const target = await installedGateway();
  t.after(() => target.remove());
  target.run('useradd --system --user-group other');
  target.install(file);
  assert.notEqual(target.run('id -u sealgate-keys'), source.run('id -u sealgate-keys'));
  target.run('systemctl stop sealgate sealgate-etcd; find /var/lib/sealgate -mindepth 1 -delete');

  source.run('systemctl disable --now sealgate');
  source.run(`tar --acls -C / -czf ${ARCHIVE} var/lib/sealgate etc/sealgate`);
  copyFileSync(join(source.folder, ARCHIVE), join(target.folder, ARCHIVE));
  await source.reboot();
  assert.doesNotMatch(source.run('ss -Hltn'), new RegExp(`:${OUTSIDE}\\b|:8080\\b`));

  // The new machine's own settings are those of the demo.
  target.run(`tar --acls -C / -xzf ${ARCHIVE} var/lib/sealgate`);
  assert.throws(() => target.run('systemctl start sealgate'));
  assert.match(target.journal(), /real messages are waiting/);

  target.run(`systemctl stop sealgate; tar --acls -C / -xzf ${ARCHIVE}`);
  target.run('systemctl start sealgate');
  await target.ready();
  assert.equal(describeState(target), state);
  const mails = await target.mailFlows(OUTSIDE);
  await target.waitForMatch(`sealgate trace | grep ${spoolId}`, /delivered/);
  await mails.end();
  assert.doesNotMatch(target.journal(), /.*(EACCES|EPERM|EROFS|ERR_ACCESS_DENIED).*/);
});
