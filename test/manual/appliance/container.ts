/**
 * Uses the container image and its compose file as docs/install/container.md describes. Run manually: it takes minutes
 * and needs root, mmdebstrap, umoci, skopeo, podman, runc, curl, poppler-utils and Postfix's smtp-sink.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { CONTENT_RULE, DOCUMENT_MAIL } from '#test/support/gateway/document-mail.ts';
import { until } from '#test/support/gateway/until.ts';
import { type BuiltImage, buildImage } from '../../../deploy/container/build-image.ts';
import { buildDebianLayer } from '../../../deploy/container/debian-layer.ts';
import type { Sbom } from '../../../deploy/debian/bill-of-materials.ts';
import { containerMail, curl, WAIT_MS } from './container-mail.ts';
import { containerNetwork, RANGE, ROUTER } from './container-network.ts';
import { COMPOSE_FILE, composeServices, containerServices, type Ended } from './container-services.ts';
import { PICTURE_MAIL, PICTURE_RULE } from './picture-mail.ts';

/** Built once and cached. */
const DEBIAN = '.build/container-debian.tar';
const [FIRST, SECOND, WITNESS] = Object.keys(composeServices()) as [string, string, string];

const network = containerNetwork();
const services = containerServices(network);
const mailServer = network.host('mail');
const folder = mkdtempSync(join(tmpdir(), 'sealgate-container-'));
const { exec, attempt, podman } = services;
const mail = containerMail(network, mailServer, folder, () => attempt(FIRST, 'sealgate trace').stdout);
const { send, arrived } = mail;

const buildSetupAnswers = (peers: string): string => `hostname: gateway.firm.example
domains: [firm.example]
mailServer: {kind: postfix, host: ${mailServer.address}, port: 25, tls: none, peers: [${peers}]}
listen: {address: 0.0.0.0, insidePort: 2525, outsidePort: 25}
nextHop: {kind: relay, host: ${mailServer.address}, port: 26, tls: none}
authority: {kind: own, organization: Firm, country: NL, crlUrl: "http://gateway.firm.example/crl/internal.crl"}
rules: {book: where-possible}
`;

async function assertSigns(gateway: string, subject: string): Promise<void> {
  const { status, stderr } = send(mailServer, gateway, 'out', subject);
  assert.equal(status, 0, stderr);
  assert.match(await arrived(26, subject), /application\/pkcs7-signature/);
}

const waitForHealth = (name: string, isHealthy: boolean): Promise<void> =>
  until(
    () => services.isHealthy(name) === isHealthy,
    WAIT_MS,
    () => services.logs(name).slice(-4000),
  );

const succeeds = (name: string, command: string): Promise<void> =>
  until(
    () => attempt(name, command).status === 0,
    WAIT_MS,
    () => JSON.stringify(attempt(name, command)),
  );

function setUp(peers: string): Ended {
  const apply = 'sealgate setup answer answers.yaml && sealgate setup apply --leave-try-out --reason test';
  return attempt(FIRST, `cat > answers.yaml && ${apply}`, buildSetupAnswers(peers));
}

function invite(role: string, name: string): Ended {
  return attempt(name, 'sealgate-container join', exec(FIRST, `sealgate-container invite ${role}`));
}

const threeVote = (name: string): Promise<void> =>
  until(
    () => attempt(name, 'sealgate cluster').stdout.match(/\b(voter|witness) .* voter\b/g)?.length === 3,
    WAIT_MS,
    () => attempt(name, 'sealgate cluster').stdout,
  );

describe('the container image', { timeout: 3_600_000 }, () => {
  let image: BuiltImage;
  let sinks: ChildProcess[] = [];

  before(async () => {
    mkdirSync('.build', { recursive: true });
    if (!existsSync(DEBIAN)) buildDebianLayer(DEBIAN);
    image = await buildImage({ out: join(folder, 'image'), debian: DEBIAN, quick: true });
    services.take(image.layout, image.tag);
    sinks = mail.startSinks();
  });
  after(() => {
    for (const sink of sinks) sink.kill();
    services.remove();
    network.remove();
    rmSync(folder, { recursive: true });
  });

  it('has a compose file that Docker Compose accepts', (test) => {
    const words = ['--file', COMPOSE_FILE, '--profile', 'cluster', 'config', '--services'];
    const compose = [['docker', 'compose'], ['docker-compose']].find(([program, ...first]) =>
      spawnSync(program!, [...first, 'version'], { encoding: 'utf8' }).stdout?.startsWith('Docker Compose'),
    );
    if (!compose) return test.skip('Docker Compose 2 or later is not installed');
    const { stdout, stderr } = spawnSync(compose[0]!, [...compose.slice(1), ...words], { encoding: 'utf8' });
    assert.deepEqual(stdout.trim().split('\n').sort(), [FIRST, SECOND, WITNESS], stderr);
  });

  it('starts in demo mode, without root or capabilities, and can write only to its volume', async () => {
    services.up(FIRST);
    await waitForHealth(FIRST, true);
    const status = exec(FIRST, 'cat /proc/1/status');
    for (const line of [/^Name:\ttini$/m, /^Uid:\t10025\t/m, /^CapBnd:\t0+$/m]) assert.match(status, line);
    assert.match(attempt(FIRST, 'touch /tmp/file').stderr, /Read-only file system/);
    assert.equal(exec(FIRST, 'find / -xdev -type f -perm /6000 2>/dev/null; true'), '');
    assert.match(exec(FIRST, 'sealgate status'), /accepts changes/);
    for (const port of [25, 2525, 2526])
      assert.match(send(network.router, FIRST, 'out', 'too early', port).stderr, /connect/);
  });

  it('has an SBOM of all packages inside and alongside it, and their licences', () => {
    const text = exec(FIRST, 'cat /usr/share/doc/sealgate/image.cdx.json');
    assert.equal(text, readFileSync(`${image.archive}.cdx.json`, 'utf8').trim());
    const listed = (JSON.parse(text) as Sbom).components.map(({ name, version }) => `${name}\t${version}`);
    const installed = exec(FIRST, 'dpkg-query --show')
      .replaceAll(/:\w+\t/g, '\t')
      .split('\n');
    assert.ok(installed.some((line) => line.startsWith('etcd-server\t')));
    assert.deepEqual(
      installed.filter((line) => !listed.includes(line)),
      [],
    );
    assert.ok(listed.some((line) => line.startsWith('openpgp\t')));
    exec(FIRST, 'cd /usr/share/doc && test -s sealgate/copyright -a -s etcd-server/copyright');
  });

  it('prints the initial password on standard output and accepts it through a mapped port', async () => {
    const findInitialPassword = (): string | undefined =>
      /name admin, password (\S+)/.exec(services.logs(FIRST))?.[1];
    await until(
      () => findInitialPassword() !== undefined,
      WAIT_MS,
      () => services.logs(FIRST),
    );
    const page = `http://${network.host(FIRST).address}:8080`;
    const asBrowser = ['--fail-with-body', '-H', 'host: 127.0.0.1:8080', '-H', 'x-sealgate-request: page'];
    const curlAsBrowser = (...words: string[]): Ended =>
      curl(network.router, ...asBrowser, '-b', join(folder, 'jar'), '-c', join(folder, 'jar'), ...words);
    assert.match(curlAsBrowser(page).stdout, /<div id="root">/);
    assert.notEqual(curlAsBrowser(`${page}/trpc/setup.state`).status, 0);
    const signedIn = curlAsBrowser(
      '--json',
      JSON.stringify({ name: 'admin', password: findInitialPassword() }),
      `${page}/trpc/session.signIn`,
    );
    assert.match(signedIn.stdout, /signed-in/);
    assert.match(curlAsBrowser(`${page}/trpc/setup.state`).stdout, /"tryOut":true/);
  });

  it('refuses a second container on its volume, and issues no cluster invitation in demo mode', () => {
    assert.match(services.runOnce(FIRST).stderr, /Another container is using this volume/);
    assert.match(attempt(FIRST, 'sealgate-container invite gateway').stderr, /is in demo mode/);
  });

  it('rejects a setup in which mapped ports would count as internal', () => {
    for (const peers of [RANGE, ROUTER, network.host(FIRST).address]) {
      const { status, stdout, stderr } = setUp(peers);
      assert.equal(status, 1);
      assert.match(stdout + stderr, /would count as inside/);
    }
  });

  it('is configured by the setup wizard and accepts mail in both directions', async () => {
    const { status, stdout, stderr } = setUp(mailServer.address);
    assert.equal(status, 0, stdout + stderr);
    exec(FIRST, 'sealgate domains recipients firm.example none --reason test');
    await waitForHealth(FIRST, true);
    // The template signs only with a publicly trusted certificate.
    exec(
      FIRST,
      "sealgate policy | sed 's/onlyIfTrusted: true/onlyIfTrusted: false/' >rules.yaml && sealgate policy draft rules.yaml && sealgate policy publish --reason test",
    );
    await assertSigns(FIRST, 'outward');
    assert.equal(send(network.router, FIRST, 'in', 'inward').stderr, '');
    await arrived(25, 'inward');
    for (const port of [25, 2525])
      assert.notEqual(send(network.router, FIRST, 'out', 'relayed', port).status, 0);
    const list = `http://${network.host(FIRST).address}/crl/internal.crl`;
    assert.equal(curl(network.router, '--fail', list).status, 0);
  });

  it('reads documents for content rules, in messages and in dry runs', async () => {
    const rules = parse(exec(FIRST, 'sealgate policy'));
    const publish =
      'cat >rules.json && sealgate policy draft rules.json && sealgate policy publish --reason test';
    const published = attempt(
      FIRST,
      publish,
      JSON.stringify({ ...rules, rules: [CONTENT_RULE, PICTURE_RULE, ...rules.rules] }),
    );
    assert.equal(published.status, 0, published.stdout + published.stderr);
    const { stdout, stderr } = attempt(FIRST, 'sealgate policy explain --message -', DOCUMENT_MAIL);
    assert.match(stdout + stderr, /found in the PDF/);
    assert.equal(send(mailServer, FIRST, 'out', '', 2525, DOCUMENT_MAIL).stderr, '');
    await succeeds(FIRST, "sealgate quarantine list | grep 'found in the PDF'");
  });

  it('reads pictures with Tesseract in a sandbox', async () => {
    assert.equal(send(mailServer, FIRST, 'out', '', 2525, PICTURE_MAIL).stderr, '');
    await succeeds(FIRST, "sealgate quarantine list | grep 'found in the picture'");
    assert.doesNotMatch(services.logs(FIRST), /OCR is off|OCR without a sandbox/);
  });

  it('trusts the public roots, imports a file, erases an address, and refuses to reboot its host', async () => {
    exec(FIRST, 'sealgate roots set --url none --reason test && sealgate roots enable --reason test');
    assert.match(exec(FIRST, 'sealgate roots status'), /on: \d\d+ trusted/);
    exec(FIRST, "printf 'recipient,password\\nerin@relay.example,correct horse battery\\n' >passwords.csv");
    exec(FIRST, 'sealgate pdf import-passwords passwords.csv --yes --reason test');
    assert.match(exec(FIRST, 'sealgate pdf list'), /erin@relay\.example/);
    exec(FIRST, 'sealgate users erase erin@relay.example --confirm erin@relay.example --reason test');
    await succeeds(FIRST, '! grep -rlF erin@relay.example data');
    assert.match(attempt(FIRST, 'sealgate system reboot --reason test').stderr, /Only the disk image/);
  });

  it('is unhealthy while it does not accept mail', async () => {
    exec(FIRST, 'sealgate system level stopped --reason test');
    await waitForHealth(FIRST, false);
    exec(FIRST, 'sealgate system level running --reason test');
    await waitForHealth(FIRST, true);
  });

  it('keeps its data in a new container loaded from the archive, even after a kill', async () => {
    assert.equal(services.stop(FIRST), 0);
    podman('rmi', '--force', '--all');
    podman('load', '--quiet', '--input', image.archive);
    const check = podman(
      'image',
      'inspect',
      '--format={{json .HealthCheck.Test}}',
      composeServices()[FIRST]!.image,
    );
    assert.deepEqual(JSON.parse(check), composeServices()[FIRST]!.healthcheck.test);
    services.up(FIRST);
    await waitForHealth(FIRST, true);
    podman('kill', FIRST);
    services.up(FIRST);
    await waitForHealth(FIRST, true);
    await until(
      () => services.logs(FIRST).includes('is ready'),
      WAIT_MS,
      () => services.logs(FIRST),
    );
    assert.doesNotMatch(services.logs(FIRST), /First sign-in/);
    assert.match(exec(FIRST, 'sealgate trace'), /carol@partner.example/);
    await assertSigns(FIRST, 'again');
  });

  it('waits for an invitation as a second gateway or a witness, and accepts only its own', async () => {
    for (const name of [SECOND, WITNESS]) {
      services.up(name);
      await until(
        () => /is waiting for an invitation/.test(services.logs(name)),
        WAIT_MS,
        () => services.logs(name),
      );
      assert.equal(services.isHealthy(name), false);
    }
    assert.match(attempt(SECOND, 'sealgate-container join', 'nonsense').stderr, /no invitation/);
    assert.match(invite('gateway', WITNESS).stderr, /is for a gateway/);
    assert.equal(services.stop(WITNESS), 0);
    services.up(WITNESS);
  });

  it('forms a cluster with two invitations', async () => {
    for (const [role, name] of Object.entries({ gateway: SECOND, witness: WITNESS })) {
      const { status, stderr } = invite(role, name);
      assert.equal(status, 0, stderr);
    }
    await threeVote(FIRST);
    for (const name of [FIRST, SECOND, WITNESS]) await waitForHealth(name, true);
    assert.doesNotMatch(exec(WITNESS, 'cat sealgate.yaml'), /firm\.example/);
    assert.match(invite('gateway', SECOND).stderr, /already belongs to a gateway/);
    await assertSigns(SECOND, 'by the second');
  });

  it('shuts etcd down cleanly while the other gateway keeps handling mail and changes', async () => {
    assert.equal(services.stop(FIRST), 0);
    const { stdout } = services.runOnce(FIRST, 'sh', '-c', 'tail -n 5 data/etcd/*/etcd.log');
    assert.match(stdout, /closed etcd server/);
    await succeeds(SECOND, 'sealgate domains add second.example --reason test');
    await waitForHealth(SECOND, true);
    await assertSigns(SECOND, 'alone');
  });

  it('is unhealthy as a witness without a quorum', async () => {
    podman('kill', SECOND);
    await waitForHealth(WITNESS, false);
  });

  it('forms the cluster again when all members return, however they stopped', async () => {
    assert.equal(services.stop(WITNESS), 0);
    for (const name of [FIRST, SECOND, WITNESS]) services.up(name);
    for (const name of [FIRST, SECOND, WITNESS]) await waitForHealth(name, true);
    await succeeds(FIRST, 'sealgate domains | grep second.example');
    await succeeds(FIRST, 'sealgate domains add third.example --reason test');
    const renewed = invite('witness', WITNESS);
    assert.match(renewed.stdout, /new certificates/, renewed.stderr);
    await threeVote(FIRST);
    for (const name of [FIRST, SECOND, WITNESS])
      assert.equal(exec(name, 'grep -ls "^State:.Z" /proc/[0-9]*/status; true'), '');
  });
});
