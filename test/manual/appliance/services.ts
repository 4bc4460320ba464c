/** The gateway with each process running as a systemd service under its own user. Needs root, mmdebstrap, systemd-container and poppler-utils. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { CONTENT_RULE, DOCUMENT_MAIL, mailWith } from '#test/support/gateway/document-mail.ts';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';
import { type InstalledGateway, installedGateway, REAL_MAIL } from './installed-gateway.ts';
import { PICTURE_MAIL, PICTURE_RULE } from './picture-mail.ts';

const EXPOSURE_MAX = 2;
/** Runs as root, because it installs packages. */
const WITHOUT_SANDBOX = 'sealgate-upgrade@.service';
const USERS = ['ledger', 'keys', 'send', 'protect', 'fetch', 'validate', 'web', 'receive'];
const REASON = '--reason test';
const NEW_CERTIFICATE = (name: string): string =>
  `(umask 077; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -addext subjectAltName=DNS:gateway.example.org -keyout ${name}.key -out ${name}.pem 2>/dev/null)`;

const EVERYTHING = `node: gateway-1
${REAL_MAIL}
    - {domain: relay.example, host: 127.0.0.1, port: 2601, tls: none, user: gateway}
    - {domain: plain.example, host: 127.0.0.1, port: 2601, tlsMethod: true}
scan: {scanners: [{type: clamd}]}
receive:
  listeners:
    - {name: inside, address: 127.0.0.1, port: 587, zone: inside}
    - {name: outside, address: 127.0.0.1, port: 25, zone: outside}
web: {address: 127.0.0.1, port: 443, tlsCertificate: page.pem, tlsKey: page.key}
hsm: {module: /usr/lib/softhsm/libsofthsm2.so, token: test, pin: {credential: hsm-pin}}
render: {program: chromium}
portal: {address: 127.0.0.1, port: 444, tlsCertificate: page.pem, tlsKey: page.key}
webmail: {address: 127.0.0.1, port: 445, tlsCertificate: page.pem, tlsKey: page.key}
publish: {address: 127.0.0.1, port: 446, tls: own-ca}
logs: {syslog: 'udp://127.0.0.1:5514'}
`;

/** The lines from docs/reference/hsm.md. */
const FOR_SOFTHSM = `[Service]
LoadCredentialEncrypted=hsm-pin:/etc/sealgate/hsm-pin.cred
SupplementaryGroups=softhsm
ReadWritePaths=/var/lib/softhsm/tokens
`;

const NODE = '/usr/lib/sealgate/node_modules/node-linux-*/bin/node';
/** A smart host without TLS. It prints the password that each message came with. */
const RELAY = `new (require('/usr/lib/sealgate/node_modules/smtp-server').SMTPServer)({
  disabledCommands: ['STARTTLS'],
  onAuth: ({ password }, _, done) => done(null, { user: password }),
  onData: (stream, { user }, done) => stream.resume().on('end', () => done(console.log('sent with', user))),
}).listen(2601, '127.0.0.1');`;

const VIRUS = Buffer.from('the only virus that this clamd knows');
const SIGNATURE = `Test.Virus:0:*:${VIRUS.toString('hex')}\n`;

const RULES = JSON.stringify({
  version: 1,
  rules: [
    CONTENT_RULE,
    PICTURE_RULE,
    {
      name: 'Verified TLS',
      when: { recipient: 'plain.example' },
      passes: [{ actions: [{ do: 'encrypt', methods: ['tls'], otherwise: 'hold' }] }],
    },
    {
      name: 'Rest',
      when: { always: true },
      passes: [{ actions: [{ do: 'scan', infected: 'hold', unscannable: 'hold' }, { do: 'nothing' }] }],
    },
  ],
});

describe('the services of the Debian package', { timeout: 3_600_000 }, () => {
  let gateway: InstalledGateway;
  const run = (command: string): string => gateway.run(command);
  const addTo = (service: string, text: string): void => {
    run(`mkdir -p /etc/systemd/system/${service}.d`);
    gateway.write(`etc/systemd/system/${service}.d/override.conf`, text);
    run('systemctl daemon-reload');
  };
  const runAs = (name: string, command: string): string =>
    run(`setpriv --reuid=sealgate-${name} --regid=sealgate-${name} --init-groups ${command} 2>&1 || true`);
  const readers = (path: string): string[] =>
    USERS.filter((name) => /^\d+ /.test(runAs(name, `wc -c ${path}`)));
  const send = (to: string, mail = 'Subject: hello\r\n\r\nHello\r\n'): void => {
    gateway.write('root/mail', mail);
    run(`curl -sS --mail-from alice@firm.example --mail-rcpt ${to} -T /root/mail smtp://127.0.0.1:587`);
  };

  before(async () => {
    const file = ensureDebianPackage({ quick: true });
    gateway = await installedGateway({ more: ['chromium', 'clamav-daemon', 'tesseract-ocr'] });
    gateway.install(file);
  });
  after(() => gateway?.remove());

  it('start on installation, in demo mode and reachable only from the machine itself', async () => {
    await gateway.ready();
    await gateway.waitForMatch(`journalctl -u sealgate-web --grep 'First sign-in'`, /name admin, password/);
    assert.match(run('cat /proc/net/tcp'), /0100007F:1F90 /);
    assert.doesNotMatch(run('cat /proc/net/tcp /proc/net/tcp6'), /: 0{8,32}:/); // On all addresses.
    for (const method of ['smime', 'openpgp']) run(`sealgate try-out send ${method}`);
    await gateway.waitForMatch('sealgate try-out | grep -c partner.example', /^2$/m);
  });

  it('are isolated from the machine', () => {
    const units = run('cd /usr/lib/systemd/system; ls -d sealgate*.service').trim().split('\n');
    const exposures = units
      .filter((unit) => unit !== WITHOUT_SANDBOX)
      .map((unit) => [
        unit,
        Number(/level for \S+: ([\d.]+)/.exec(run(`systemd-analyze security --no-pager ${unit}`))?.[1]),
      ]);
    console.log(exposures.map((pair) => pair.join(' ')).join('\n'));
    assert.ok(exposures.length > 15);
    assert.deepEqual(
      exposures.filter(([, exposure]) => !(Number(exposure) <= EXPOSURE_MAX)),
      [],
    );
  });

  it('are isolated from each other', () => {
    for (const name of USERS)
      assert.equal(run(`stat -c %U /proc/${gateway.pidOf(`sealgate-${name}`)}`).trim(), `sealgate-${name}`);
    const [key] = run('ls -d /var/lib/sealgate/keys/*').split('\n');
    assert.deepEqual(readers(key), ['keys']);
    assert.deepEqual(readers('/var/lib/sealgate/run/keys-pdf.sock.token'), ['keys', 'protect']);
    assert.deepEqual(readers('/var/lib/sealgate/receive/tls/key.pem'), ['receive']);
    for (const name of USERS)
      assert.match(runAs(name, 'sealgate operators'), name === 'web' ? /admin/ : /Permission denied/);
    for (const name of ['keys', 'protect'])
      assert.doesNotMatch(
        run(`readlink /proc/1/ns/net /proc/${gateway.pidOf(`sealgate-${name}`)}/ns/net`),
        /^(.*)\n\1\n/,
      );
  });

  it('restart after a kill, and can be restarted when they hang', async () => {
    run('systemctl kill --signal=KILL sealgate-keys');
    await gateway.ready();
    const hung = gateway.pidOf('sealgate-fetch');
    run(`kill -STOP ${hung}; sealgate system restart fetch ${REASON}`);
    await gateway.ready();
    assert.notEqual(gateway.pidOf('sealgate-fetch'), hung);
    const before = gateway.pidOf('sealgate-ledger');
    run('systemctl kill --signal=KILL sealgate');
    await gateway.waitForMatch(
      'systemctl show -P MainPID sealgate-ledger',
      new RegExp(`^(?!0$|${before}$)\\d+$`, 'm'),
    );
    await gateway.ready();
  });

  it('change their own settings, and roll back settings that do not work', async () => {
    run(`sealgate config set send.mtaSts false ${REASON}`);
    assert.match(run('cat /etc/sealgate/sealgate.yaml'), /mtaSts: false/);
    await gateway.ready();
    // A clash with one of the gateway's own ports would be refused before the restart.
    const holder = `require('net').createServer().listen(8099, '127.0.0.1', () => console.log('holds'))`;
    run(`systemd-run -u web-port-holder ${NODE} -e "${holder}"`);
    await gateway.waitForMatch('journalctl -u web-port-holder', /: holds$/m);
    run(`sealgate config set web.port 8099 ${REASON} || true`);
    await gateway.waitForMatch('journalctl -u sealgate', /restoring the previous ones/);
    await gateway.ready();
    assert.doesNotMatch(run('cat /etc/sealgate/sealgate.yaml'), /8099/);
    run('systemctl stop web-port-holder');
  });

  it('refuse to start with a typo in the settings, and report its location', async () => {
    run('cp /etc/sealgate/sealgate.yaml /root; echo "hostnme: x.example" >>/etc/sealgate/sealgate.yaml');
    assert.throws(() => run('systemctl restart sealgate'));
    assert.match(run('journalctl -u sealgate -p err'), /sealgate\.yaml:\d+.*hostnme/);
    run('cp /root/sealgate.yaml /etc/sealgate; systemctl start sealgate');
    assert.match(run('sealgate status'), /accepts changes/); // Immediately.
    run('systemctl restart sealgate-web');
    await gateway.ready();
  });

  it('report ready only once their port is free', async () => {
    const holder = `require('net').createServer().listen(2525, '127.0.0.1', () => console.log('holds'))`;
    run('systemctl stop sealgate');
    run(`systemd-run -u holder ${NODE} -e "${holder}"`);
    await gateway.waitForMatch('journalctl -u holder', /: holds$/m);
    run('systemctl start sealgate');
    const ofThisStart = 'journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID sealgate)';
    await gateway.waitForMatch(ofThisStart, /are not ready yet:\n.* receive: .*2525 is in use/);
    assert.doesNotMatch(run(ofThisStart), /is ready/);
    run('systemctl stop holder');
    await gateway.waitForMatch(ofThisStart, /Sealgate is ready/);
    await gateway.ready();
  });

  it('change the host name once that is enabled, and revert an unconfirmed change', async () => {
    const before = run('cat /etc/hostname').trim();
    const trial = `sealgate network try --hostname tried ${REASON}`;
    assert.throws(() => run(trial));
    run('systemctl enable --now sealgate-network');
    await gateway.waitForMatch('ls /run/sealgate-network', /network\.sock/);
    assert.match(runAs('receive', 'ls /run/sealgate-network'), /denied/);
    run(trial);
    await gateway.waitForMatch('cat /etc/hostname', /^tried$/m);
    run('systemctl restart sealgate-network');
    await gateway.waitForMatch('cat /etc/hostname', new RegExp(`^${before}$`, 'm'));
  });

  it('serve ports 25 and 443 with a key that only root can read, and get the PIN as a credential', async () => {
    run(`cd /etc/sealgate; ${NEW_CERTIFICATE('page')}`);
    run('printf 123456 | systemd-creds encrypt --name=hsm-pin - /etc/sealgate/hsm-pin.cred');
    run(
      'setpriv --reuid=sealgate-hsm --regid=softhsm --clear-groups softhsm2-util --init-token --free --label test --pin 123456 --so-pin 654321',
    );
    addTo('sealgate-hsm.service', FOR_SOFTHSM);
    const syslog = `require('dgram').createSocket('udp4').on('message', (line) => console.log(String(line))).bind(5514, '127.0.0.1')`;
    run(`systemd-run -u lines ${NODE} -e "${syslog}"`);
    await gateway.restart(EVERYTHING);
    assert.match(run('curl -sk https://127.0.0.1/'), /<title>/);
    assert.match(gateway.journal(), /Admin page +https:\/\/127\.0\.0\.1:443\//);
    assert.match(runAs('receive', 'cat /etc/sealgate/page.key'), /denied/);
    await gateway.waitForMatch('sealgate hsm status', /ready/);
    run(`sealgate domains add firm.example; sealgate domains recipients firm.example none ${REASON}`);
    const { accepted, arrived } = await (await gateway.mailFlows(25)).end();
    assert.equal(arrived, accepted);
  });

  it("forward each process's log lines to a syslog server, and report its failure", async () => {
    await gateway.waitForMatch('journalctl -u lines', /"process":"receive".*listening/);
    run('systemctl stop lines; sealgate system restart fetch');
    await gateway.waitForMatch('sealgate status', /^! .*syslog.*ECONNREFUSED/m);
  });

  it('print with Chromium, in its own sandbox', async () => {
    await gateway.waitForMatch('journalctl -u sealgate-render', /Chromium (prints|does not|could not)/);
    assert.doesNotMatch(
      run('journalctl -u sealgate-render'),
      /does not print|not be tested|without its own sandbox/,
    );
  });

  it('present an uploaded certificate, which no other server can read', async () => {
    const listPids = () => ['sealgate-web', 'sealgate-receive'].map((unit) => gateway.pidOf(unit));
    const pids = listPids();
    run(
      `cd /root; ${NEW_CERTIFICATE('uploaded')}; sealgate system upload receive uploaded.pem uploaded.key ${REASON}`,
    );
    assert.deepEqual(listPids(), pids);
    await gateway.waitForMatch(
      'openssl s_client -starttls smtp -connect 127.0.0.1:25 </dev/null',
      /CN ?= ?uploaded/,
    );
    await gateway.ready();
    assert.match(runAs('portal', 'cat /var/lib/sealgate/tls/receive/receive.pem'), /denied/);
  });

  it('read documents for content rules, in messages and in dry runs', async () => {
    gateway.write('root/rules.json', RULES);
    run(`sealgate policy draft /root/rules.json && sealgate policy publish ${REASON}`);
    send('bob@partner.example', DOCUMENT_MAIL);
    assert.match(run('sealgate policy explain --message /root/mail'), /found in the PDF/);
    await gateway.waitForMatch('sealgate quarantine list', /found in the PDF/);
  });

  it('read pictures with Tesseract in a sandbox, in messages and in dry runs', async () => {
    send('bob@partner.example', PICTURE_MAIL);
    assert.match(run('sealgate policy explain --message /root/mail'), /found in the picture/);
    await gateway.waitForMatch('sealgate quarantine list', /found in the picture/);
    assert.doesNotMatch(gateway.journal(), /OCR is off|OCR without a sandbox/);
  });

  it("scan messages through the Unix socket of Debian's clamd", async () => {
    gateway.write('var/lib/clamav/test.ndb', SIGNATURE);
    for (const unit of ['clamav-daemon.socket', 'clamav-daemon.service'])
      addTo(unit, '[Unit]\nConditionPathExistsGlob=\n'); // They wait for the official signatures.
    run('systemctl start clamav-daemon');
    await gateway.waitForMatch('ls /run/clamav', /clamd\.ctl/);
    send('bob@partner.example', mailWith('application/octet-stream', VIRUS));
    await gateway.waitForMatch('sealgate quarantine list', /Test\.Virus/);
  });

  it('sign in to a smart host with a password that only `web` and `send` can read', async () => {
    gateway.write('/root/relay.cjs', RELAY);
    run(`systemd-run -u relay ${NODE} /root/relay.cjs; printf 'open sesame' >/root/password`);
    run(`sealgate routes set-password relay.example --password-file /root/password ${REASON}`);
    send('erin@relay.example');
    await gateway.waitForMatch('journalctl -u relay', /sent with open sesame/);
    const [file] = run('ls -d /var/lib/sealgate/route-passwords/*').split('\n');
    assert.deepEqual(readers(file), ['send', 'web']);
  });

  it('sync a message that is too large for one write', async () => {
    send('large@relay.example', `Subject: large\r\n\r\n${'A line of text.\r\n'.repeat(50_000)}`);
    await gateway.waitForMatch("journalctl -u relay | grep -c 'sent with'", /^2$/m);
  });

  it('decide again when verified TLS fails', async () => {
    send('pat@plain.example');
    await gateway.waitForMatch('sealgate quarantine list', /pat@plain\.example/);
    const [id] = /^\S+(?= .*pat@plain)/m.exec(run('sealgate trace'))!;
    assert.match(run(`sealgate trace ${id}`), /verified TLS failed/);
  });

  it('trust the public roots, import files and send a report', async () => {
    run(`sealgate roots set --url none ${REASON} && sealgate roots enable ${REASON}`);
    assert.match(run('sealgate roots status'), /on: \d\d+ trusted/);
    gateway.write('root/passwords.csv', 'recipient,password\nerin@relay.example,correct horse battery\n');
    run(`sealgate pdf import-passwords /root/passwords.csv --yes ${REASON}`);
    assert.match(run('sealgate pdf list'), /erin@relay\.example/);
    run(`sealgate report email --to boss@firm.example ${REASON} && sealgate report send ${REASON}`);
    await gateway.waitForMatch('sealgate queue', /boss@firm\.example/);
  });

  it("erase an address from every process's files", async () => {
    const files = 'grep -rlF erin@relay.example /var/lib/sealgate || true';
    assert.match(run(files), /trace\/receive/);
    run(`sealgate users erase erin@relay.example --confirm erin@relay.example ${REASON}`);
    await gateway.waitForMatch(files, /^$/);
  });

  it('reboot and shut down the machine, and accept mail again afterwards', async () => {
    const earlier = gateway.journal().length;
    for (const action of ['reboot', 'shutdown']) {
      assert.equal(await gateway.bootAfter(`sealgate system ${action} ${REASON}`), action);
      await gateway.ready();
      await gateway.waitForMatch('sealgate system status', /\brunning\b/);
    }
    send('bob@partner.example', DOCUMENT_MAIL);
    await gateway.waitForMatch("sealgate quarantine list | grep -c 'found in the PDF'", /^2$/m);
    assert.doesNotMatch(gateway.journal().slice(earlier), /.*did not stop in time.*/);
  });

  it('make a backup that restores an empty machine', async () => {
    run('install -d -o sealgate-web /mnt/backup');
    addTo('sealgate-web.service', '[Service]\nReadWritePaths=/mnt/backup\n');
    await gateway.restart();
    run('sealgate webmail token');
    const [key] = /age1\w+/.exec(run('sealgate backup new-key --out /root/backup.key'))!;
    run(`sealgate backup set --keys ${key} --to /mnt/backup ${REASON}`);
    await gateway.waitForMatch('sealgate backup --json', /"outcome": ?"/);
    run(`sealgate backup now ${REASON}`);
    await gateway.waitForMatch(`sealgate backup --json | grep -o '"outcome"' | wc -l`, /^[2-9]$/m);
    assert.doesNotMatch(run('sealgate backup'), /fail/);
    await gateway.waitForMatch('ls -A /var/lib/sealgate/unpacked | wc -l', /^0$/m);
    const readKnownState = (): string =>
      run('sealgate audit key; sealgate domains; cat /var/lib/sealgate/route-passwords/*');
    const before = readKnownState();
    run('systemctl stop sealgate; find /var/lib/sealgate -mindepth 1 -delete; rm /etc/sealgate/page.*');
    run('sealgate restore /mnt/backup --key /root/backup.key; systemctl start sealgate');
    await gateway.ready();
    assert.equal(readKnownState(), before);
    assert.match(run('curl -sk https://127.0.0.1/'), /<title>/);
  });

  it('were never denied a permission that they need', () => {
    const output = gateway.journal() + run('sealgate status || true');
    assert.doesNotMatch(output, /.*(EACCES|EPERM|EROFS|ERR_ACCESS_DENIED).*/);
  });

  it('warn about a new certificate that only root can read, and present it after a restart', async () => {
    const renew = `cd /root; ${NEW_CERTIFICATE('page')}; mv page.pem page.key /etc/sealgate`;
    run(renew);
    await gateway.restart(EVERYTHING); // The restored settings name other files.
    run(renew);
    await gateway.waitForMatch('sealgate status || true', /web\.tlsCertificate\. .*page\.pem cannot be read/);
    await gateway.restart();
    assert.doesNotMatch(run('sealgate status || true'), /cannot be read/);
    const output = run('openssl s_client -connect 127.0.0.1:443 </dev/null 2>/dev/null | openssl x509');
    assert.equal(output, run('cat /etc/sealgate/page.pem'));
  });
});
