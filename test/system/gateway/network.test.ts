/**
 * Changing an appliance's network through a running gateway. A change persists only if it is confirmed.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import type { NetworkView } from '#node/admin/features/system/network/network-service.ts';
import type { NetworkChange } from '#node/host/network/network-change.ts';
import { createNetworkClient } from '#node/host/network/network-port.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';
import { mayHaveOwnNetwork, type OwnNetwork, ownNetwork } from './own-network.ts';

const WAIT_MS = 120_000;
const LONG_TRIAL_SECONDS = 1800;

describe('the network of an appliance', {
  skip: !mayHaveOwnNetwork() && 'needs root, for namespaces',
}, () => {
  let machine: OwnNetwork;
  let gateway: Gateway;
  const readView = (): Promise<NetworkView> => gateway.admin.query('network.view');
  const readMachineFile = (name: string): string => readFileSync(join(machine.root, name), 'utf8');
  const readAddressesAndRoutes = (): string => machine.run('sh', '-c', 'ip -4 -brief address; ip route');
  const sealgate = (...args: string[]) =>
    promisify(execFile)(process.execPath, [PROGRAM, ...args, '--config', gateway.settingsFile]);
  const tryChange = (change: NetworkChange, seconds = LONG_TRIAL_SECONDS): Promise<{ id: string }> =>
    gateway.admin.mutate('network.try', { change, seconds, reason: 'new rack' });
  async function waitForView(condition: (view: NetworkView) => boolean): Promise<void> {
    let view = await readView();
    const diagnostics = (): string =>
      `${JSON.stringify(view)}\n${readAddressesAndRoutes()}\n${readMachineFile('networkd.log')}`;
    await until(
      async () => {
        view = await readView();
        return condition(view);
      },
      WAIT_MS,
      diagnostics,
    );
  }
  const movedLan = {
    name: 'lan0',
    dhcp: false,
    addresses: ['198.51.100.7/24'],
    routes: [{ to: 'default', via: '198.51.100.1' }],
  };
  const isAsBefore = ({ trial, state }: NetworkView): boolean => {
    const {
      addresses = [],
      routes = [],
      fixedBy,
    } = state.interfaces.find(({ name }) => name === 'lan0') ?? {};
    return (
      trial === null &&
      fixedBy === null &&
      addresses.join() === '192.0.2.10/24' &&
      routes.map(({ via }) => via).join() === '192.0.2.1'
    );
  };

  before(async () => {
    machine = await ownNetwork();
    await machine.serve();
    process.env.SEALGATE_NETWORK_SOCKET = machine.socket;
    gateway = await runGateway();
    await waitForView(isAsBefore);
  });
  after(async () => {
    delete process.env.SEALGATE_NETWORK_SOCKET;
    await machine?.remove();
    await gateway?.remove();
  });

  it("rejects an invalid or irreversible change, even if it bypasses the admin API's validation", async () => {
    const invalidChanges: [object, RegExp][] = [
      [{ hostname: 'two\nlines' }, /hostname/],
      [{ hostname: '--file' }, /hostname/],
      [{ timeServers: ['a.example\nFallbackNTP=b.example'] }, /timeServers/],
      [{ dns: { servers: ['fe80::1%lan0'], search: [] } }, /dns/],
      [{ interfaces: [{ ...movedLan, name: '../lan0' }] }, /name of an interface/],
      [{ interfaces: [{ ...movedLan, name: 'lo' }] }, /no interface lo/],
      [{ interfaces: [{ ...movedLan, addresses: ['198.51.100.7'] }] }, /with its prefix/],
      [{ interfaces: [{ ...movedLan, addresses: [] }] }, /DHCP or an address/],
      [{ interfaces: [{ ...movedLan, addresses: ['192.0.2.11/24'] }] }, /router 198.51.100.1 is not on any/],
      [{ interfaces: [{ ...movedLan, name: 'other0' }] }, /could not be undone/],
      [{}, /nothing is changed/],
    ];
    for (const [change, problem] of invalidChanges)
      await assert.rejects(
        createNetworkClient(machine.socket).begin({ id: randomUUID(), change, seconds: 60 }),
        problem,
      );
    assert.equal((await readView()).trial, null);
  });

  it('reverts an unconfirmed change', async () => {
    const { id } = await tryChange(
      { interfaces: [movedLan, { ...movedLan, name: 'spare0', addresses: ['2001:db8::7/64'], routes: [] }] },
      1,
    );
    await waitForView((view) => view.last?.id === id && isAsBefore(view));
    assert.equal((await readView()).last?.end, 'not-confirmed');
    assert.doesNotMatch(machine.run('ip', 'address'), /2001:db8::7/);
    assert.deepEqual(readdirSync(join(machine.root, 'etc/systemd/network')), ['50-lan.network']);
    await assert.rejects(gateway.admin.mutate('network.keep', { id }), /no longer awaiting confirmation/);
  });

  it('reverts a change at startup after a power cut', async () => {
    await tryChange({
      hostname: 'new-name',
      interfaces: [movedLan],
      dns: { servers: ['198.51.100.53'], search: [] },
    });
    await waitForView(({ trial }) => trial?.stage === 'waits');
    assert.match(readAddressesAndRoutes(), /198\.51\.100\.7\/24.*default via 198\.51\.100\.1/s);
    assert.doesNotMatch(readAddressesAndRoutes(), /192\.0\.2\./);
    await assert.rejects(tryChange({ hostname: 'third' }), /Another change is awaiting confirmation/);
    assert.match(JSON.stringify(await gateway.admin.query('status.overview')), /network-trial/);
    await machine.kill();
    await machine.serve();
    await waitForView(isAsBefore);
    assert.equal(machine.run('hostname'), 'old-name\n');
    assert.equal(readMachineFile('etc/hosts'), '127.0.0.1\tlocalhost\n127.0.1.1\told-name\n');
    assert.equal(readMachineFile('etc/resolv.conf'), 'nameserver 192.0.2.53\n');
  });

  it('keeps a confirmed change, and records every step in the audit log', async () => {
    const link = [
      '--interface',
      'lan0',
      '--addresses',
      '198.51.100.7/24',
      '--routes',
      'default=198.51.100.1,10.0.0.0/8=198.51.100.2',
    ];
    const names = [
      '--hostname',
      'gw.example.org',
      '--search',
      'example.org',
      '--time-servers',
      'time.example.org',
    ];
    await sealgate(
      'network',
      'try',
      ...link,
      ...names,
      '--seconds',
      `${LONG_TRIAL_SECONDS}`,
      '--reason',
      'new rack',
    );
    await waitForView(({ trial }) => trial?.stage === 'waits');
    await sealgate('network', 'keep');
    await machine.kill();
    await machine.serve();
    const { stdout } = await sealgate('network');
    for (const line of [
      /host name +gw\.example\.org/,
      /192\.0\.2\.53, search example\.org/,
      /time\.example\.org/,
      /10\.0\.0\.0\/8 via 198\.51\.100\.2/,
      /: confirmed/,
    ])
      assert.match(stdout, line);
    assert.match(readMachineFile('etc/systemd/network/00-sealgate-lan0.network'), /^DNS=192\.0\.2\.54$/m);
    assert.match(readMachineFile('systemctl.log'), /restart systemd-timesyncd/);
    const { rows } = await gateway.admin.query<{ rows: { kind: string }[] }>('audit.events', {
      search: 'NetworkChange',
    });
    const kinds = rows.map(({ kind }) => kind.replace('NetworkChange', ''));
    assert.deepEqual(kinds.sort(), ['Kept', 'Tried', 'Tried', 'Tried', 'Undone', 'Undone']);
  });
});
