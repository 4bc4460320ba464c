/**
 * Webmail with the container image: built into a gateway, and in a webmail-only container. Needs the same tools as
 * container.ts.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { until } from '#test/support/gateway/until.ts';
import { buildImage } from '../../../deploy/container/build-image.ts';
import { buildDebianLayer } from '../../../deploy/container/debian-layer.ts';
import { WAIT_MS } from './container-mail.ts';
import { containerNetwork } from './container-network.ts';
import { containerServices } from './container-services.ts';
import {
  WEBMAIL_NAME,
  WEBMAIL_RULES,
  webmailRecipients,
  webmailServerSettings,
} from './webmail-recipients.ts';

const DEBIAN = '.build/container-debian.tar';
const GATEWAY = 'gateway-1';
const WEBMAIL = 'webmail';
const REASON = '--reason test';

describe('webmail in containers', { timeout: 3_600_000 }, () => {
  const network = containerNetwork();
  const services = containerServices(network);
  const { exec, attempt } = services;
  const client = network.host('mail');
  const logs = (): string => [GATEWAY, WEBMAIL].map((name) => services.logs(name).slice(-4000)).join('\n\n');
  const recipients = webmailRecipients(client.path, client.address, logs);
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-container-'));

  const answers = `hostname: gateway.firm.example
domains: [firm.example]
mailServer: {kind: postfix, host: ${client.address}, port: 25, tls: none, peers: [${client.address}]}
listen: {address: 0.0.0.0, insidePort: 2525, outsidePort: 25}
nextHop: {kind: relay, host: ${client.address}, port: 26, tls: none}
authority: {kind: own, organization: Firm, country: NL, crlUrl: "http://gateway.firm.example/crl/internal.crl"}
rules: {book: where-possible}
`;

  function copyIn(container: string, files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files))
      assert.equal(attempt(container, `cat > ${name}`, text).status, 0);
  }
  const certificateFiles = { 'mail.pem': recipients.certificate, 'mail-key.pem': recipients.key };
  const waitForOutput = (container: string, command: string, wanted: RegExp): Promise<void> =>
    until(
      () => wanted.test(attempt(container, command).stdout),
      WAIT_MS,
      () => JSON.stringify(attempt(container, command)) + logs(),
    );
  const becomesHealthy = (container: string): Promise<void> =>
    until(() => services.isHealthy(container), WAIT_MS, logs);

  before(async () => {
    if (!existsSync(DEBIAN)) buildDebianLayer(DEBIAN);
    const image = await buildImage({ out: join(folder, 'image'), debian: DEBIAN, quick: true });
    services.take(image.layout, image.tag);
    services.up(GATEWAY);
    await becomesHealthy(GATEWAY);
    copyIn(GATEWAY, { 'answers.yaml': answers, 'rules.yaml': WEBMAIL_RULES, ...certificateFiles });
    exec(GATEWAY, `sealgate setup answer answers.yaml && sealgate setup apply --leave-try-out ${REASON}`);
    services.stop(GATEWAY);
    services.up(GATEWAY);
    await becomesHealthy(GATEWAY);
  });
  after(() => {
    recipients.remove();
    services.remove();
    network.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('runs on the gateway, on port 443', async () => {
    const { address } = network.host(GATEWAY);
    exec(GATEWAY, `sealgate webmail enable --url https://${WEBMAIL_NAME}/ ${REASON}`);
    await waitForOutput(GATEWAY, 'sealgate webmail servers', / ok(, in sync)? +now /);
    exec(GATEWAY, `sealgate system upload-certificate webmail mail.pem mail-key.pem ${REASON}`);
    await recipients.signInPage(address);
    await waitForOutput(GATEWAY, 'sealgate policy draft rules.yaml && echo saved', /^saved$/m);
    exec(GATEWAY, `sealgate policy publish ${REASON}`);
    await recipients.send(`${address}:2525`, 'mia@patient.example', 'Your values are normal.');
    await waitForOutput(GATEWAY, 'sealgate webmail servers', / ok(, in sync)? +now +1 /);
    assert.match(recipients.read(address, 'mia@patient.example'), /Your values are normal\./);
  });

  it('waits for its settings in a webmail-only container, and is healthy once it is paired', async () => {
    const { address } = network.host(WEBMAIL);
    services.up(WEBMAIL);
    await until(() => /is waiting for its settings/.test(services.logs(WEBMAIL)), WAIT_MS, logs);
    copyIn(WEBMAIL, { 'sealgate.yaml': webmailServerSettings(address), ...certificateFiles });
    assert.equal(services.isHealthy(WEBMAIL), false);
    exec(WEBMAIL, 'sealgate webmail-only enable');
    await waitForOutput(WEBMAIL, 'sealgate-container health', /not paired/);
    assert.equal(services.isHealthy(WEBMAIL), false);
    const [token] = /SGW1\.\S+/.exec(exec(WEBMAIL, 'sealgate webmail token'))!;
    exec(GATEWAY, `sealgate webmail add dmz ${token}`);
    await becomesHealthy(WEBMAIL);
    await waitForOutput(GATEWAY, 'sealgate webmail servers', /^dmz .* ok(, in sync)? +now +1 /m);
    assert.doesNotMatch(exec(WEBMAIL, 'ls data'), /keys|ledger|spool|queue/);
  });

  it('keeps its mode and its mailboxes in a new container', async () => {
    const { address } = network.host(WEBMAIL);
    assert.equal(services.stop(WEBMAIL), 0);
    services.up(WEBMAIL);
    await becomesHealthy(WEBMAIL);
    await recipients.signInPage(address);
    assert.match(recipients.read(address, 'mia@patient.example'), /Your values are normal\./);
  });
});
