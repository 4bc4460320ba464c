/** Dual-stack listeners (`::`): rules and devices see each client's real IPv4 or IPv6 address. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 20_000;
const IPV4_LOOPBACK = '127.0.0.1';
const IPV6_LOOPBACK = '::1';
let gateway: Gateway;
before(async () => {
  gateway = await runGateway({}, undefined, (_, file) => {
    const text = readFileSync(file, 'utf8');
    const dualStack = text.replace(/address: 127\.0\.0\.1\n/g, 'address: "::"\n');
    writeFileSync(
      file,
      dualStack.replace(/zone: inside\n/, 'zone: inside\n      peers: [127.0.0.0/8, "::1"]\n'),
    );
  });
  await addOurDomain(gateway, 'example.org');
});
after(() => gateway?.remove());

async function acceptsSender(host: string, port: number, sender: string): Promise<boolean> {
  const smtp = await RawSmtpClient.to(port, host);
  await smtp.expect(220);
  await smtp.expectReply(`EHLO ${host === IPV6_LOOPBACK ? '[IPv6:::1]' : '[127.0.0.1]'}`, 250);
  smtp.raw(`MAIL FROM:<${sender}>\r\n`);
  const reply = await smtp.readReply();
  smtp.close();
  return reply?.code === 250;
}

describe('listeners on ::', () => {
  it('are reported in the usual address notation', () => {
    assert.match(gateway.output(), new RegExp(`Mail inside +\\[::\\]:${gateway.insidePort}\\n`));
  });

  it('restrict both IPv4 and IPv6 devices to their allowed senders', async () => {
    const devices = { [IPV4_LOOPBACK]: 'four', [IPV6_LOOPBACK]: 'six' };
    for (const [host, name] of Object.entries(devices)) {
      const sender = `${name}@example.org`;
      const args = ['devices', 'add', name, '--senders', sender, '--by-address', 'yes', '--peers', host];
      await promisify(execFile)(process.execPath, [PROGRAM, ...args, '--config', gateway.settingsFile]);
      const isRestricted = async (): Promise<boolean> =>
        !(await acceptsSender(host, gateway.insidePort, 'alice@example.org')) &&
        (await acceptsSender(host, gateway.insidePort, sender));
      await until(isRestricted, WAIT_MS, () => `${name} is not known by its address`);
    }
  });
});
