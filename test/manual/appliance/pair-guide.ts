/** docs/guides/high-availability.md as printed, on two Debian machines with the package. Needs root, mmdebstrap and systemd-container. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { formatTranscript, type GuideMachine, runGuide } from '#test/support/cluster/guide-commands.ts';
import { fillInToken, HOSTS, PAIR_GUIDE, SERVICE, toCidr } from '#test/support/cluster/guide-pair.ts';
import { subnet } from '#test/support/subnet.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';
import { ensureDebianPackage } from '../../../deploy/debian/build-package.ts';
import { type InstalledGateway, installedGateway } from './installed-gateway.ts';

const HOSTS_FILE = Object.entries({ localhost: '127.0.0.1', ...HOSTS })
  .filter(([name]) => !/^gateway-\d$/.test(name))
  .map(([name, address]) => `${address} ${name}\n`)
  .join('');

const withShell = (machine: InstalledGateway): GuideMachine => ({
  async shell(text) {
    const output = await machine.start(`cd /root; {\n${text}\n} 2>&1; echo "exit $?"`).output();
    const [, out = '', code] = /^([\s\S]*)exit (\d+)\n$/.exec(output) ?? [];
    return { code: Number(code), out, error: '' };
  },
});

describe('the guide to a highly available pair, under systemd', { timeout: 3_600_000 }, () => {
  const network = subnet();
  const mailServer = network.add(toCidr('mail.example.com'));
  const sinks = [25, 587].map((port) =>
    spawn(...mailServer.command('smtp-sink', '-u', 'nobody', `:${port}`, '10')),
  );
  const pair: InstalledGateway[] = [];

  before(async () => {
    const file = ensureDebianPackage({ quick: true });
    for (const name of ['gateway-1', 'gateway-2'] as const) {
      const machine = await installedGateway({
        network: network.add(toCidr(name)).namespace,
        more: ['keepalived'],
      });
      pair.push(machine);
      machine.run(`hostname ${name}`);
      // As Debian's installer writes it for a machine with a fixed address.
      machine.write('etc/hosts', HOSTS_FILE.replace(`${name}.example.com`, `$& ${name}`));
      machine.install(file);
      await machine.ready();
    }
    const root = join(pair[0].folder, 'root');
    const tls = tlsServerFiles(root, `DNS:${SERVICE}`);
    copyFileSync(tls.chain, join(root, 'chain.pem'));
    copyFileSync(tls.key, join(root, 'key.pem'));
  });
  after(async () => {
    for (const machine of pair) await machine.remove();
    for (const sink of sinks) sink.kill();
    network.remove();
  });

  it('leads to a passed drill', async (t) => {
    const machines = { 'gateway-1': withShell(pair[0]), 'gateway-2': withShell(pair[1]) };
    const finished = await runGuide(PAIR_GUIDE, machines, { before: fillInToken });
    for (const line of formatTranscript(finished).split('\n')) t.diagnostic(line);
    assert.match(finished.at(-1)?.out ?? '', /Webmail[\s\S]*passed/);
  });

  it('was never denied a permission that it needs', () => {
    for (const machine of pair)
      assert.doesNotMatch(machine.journal(), /.*(EACCES|EPERM|EROFS|ERR_ACCESS_DENIED|not permitted).*/);
  });
});
