/** Every address here is one on which a test server listens, so a failing guard cannot reach anyone else. */
import assert from 'node:assert/strict';
import { afterEach, describe, it } from 'node:test';
import { createRouter } from '#node/mail/routing/mailer-table.ts';
import { createDial, type Dial } from '#node/mail/send/connections/dial.ts';
import type { OwnHost } from '#node/mail/send/connections/mx-records.ts';
import { DialError, dialHost, type SourceAddressOptions } from '#node/mail/smtp-client/dial-host.ts';
import type { StsPolicy } from '#node/mail/smtp-client/tls/sts-policy.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { waitUntil } from '#test/support/node/mail/send/running-send.ts';

const hops: NextHop[] = [];
afterEach(async () => {
  for (const hop of hops.splice(0)) await hop.close();
});

async function startHop(): Promise<NextHop> {
  const hop = await nextHop();
  hops.push(hop);
  return hop;
}

type Records = Record<string, unknown[] | string>;

/** Fake DNS. A string is an error code, and a missing entry does not exist. */
function fakeResolver(records: Records): (domain: string, type: string) => Promise<unknown[]> {
  return async (domain, type) => {
    const found = records[`${type} ${domain}`] ?? 'ENOTFOUND';
    if (typeof found !== 'string') return found;
    throw Object.assign(new Error(`${found} ${type} ${domain}`), { code: found });
  };
}

const route = createRouter([]);
const LOOPBACK = '127.0.0.1';

interface DialSetup {
  readonly blockLocalAddresses?: boolean;
  readonly excludedServers?: string[];
  readonly policy?: StsPolicy;
  readonly ownHost?: OwnHost;
  readonly source?: SourceAddressOptions;
}

async function dialTo(domain: string, records: Records, port: number, setup: DialSetup = {}) {
  const { blockLocalAddresses = false, excludedServers = [], policy, ownHost, source } = setup;
  const policies = policy ? { getPolicy: async () => policy } : null;
  const dial: Dial = createDial(
    { resolveRecords: fakeResolver(records), blockLocalAddresses, policies, dns: null, ownHost },
    source,
  );
  const dialled = await dial(
    { ...route(`x@${domain}`, false), port },
    { connectTimeoutMs: 3000, excludedServers },
  );
  dialled.socket.destroy();
  return dialled;
}

async function expectDialError(domain: string, records: Records, port: number, setup: DialSetup = {}) {
  const error = await dialTo(domain, records, port, setup).catch((e: unknown) => e);
  assert.ok(error instanceof DialError);
  return error.result;
}

const mxRecords = (...hosts: [string, number][]) =>
  hosts.map(([exchange, priority]) => ({ exchange, priority }));

describe('in demo mode', () => {
  it('connects to this machine only', async () => {
    const { port } = await startHop();
    // The other address is also excluded, so that it is not contacted if the guard fails.
    const options = { connectTimeoutMs: 3000, excludedServers: [`[192.0.2.80]:${port}`], isDemo: true };
    (await dialHost(LOOPBACK, port, options)).socket.destroy();
    await assert.rejects(dialHost('192.0.2.80', port, options), /not contacted in demo mode/);
  });
});

describe('without a row in the mailer table', () => {
  it('the most preferred reachable MX is used, unless it is excluded', async () => {
    const { port } = await startHop();
    const records = {
      'MX o.example': mxRecords(['b.example', 20], ['a.example', 10]),
      'A b.example': [LOOPBACK],
    };
    assert.equal((await dialTo('o.example', records, port)).hostname, 'b.example');
    const both = { ...records, 'A a.example': [LOOPBACK] };
    assert.equal((await dialTo('o.example', both, port)).hostname, 'a.example');
    assert.equal(
      (await expectDialError('o.example', both, port, { excludedServers: [`[${LOOPBACK}]:${port}`] }))
        .outcome,
      'deferred',
    );
  });

  it('every host of the best preference is chosen at some point (RFC 5321 §5.1)', async () => {
    const { port } = await startHop();
    const names = ['a.example', 'b.example', 'c.example'];
    const records: Records = Object.fromEntries(names.map((name) => [`A ${name}`, [LOOPBACK]]));
    records['MX o.example'] = mxRecords(...names.map((name): [string, number] => [name, 10]), [
      'last.example',
      20,
    ]);
    records['A last.example'] = [LOOPBACK];
    const chosenHosts = new Set<string>();
    for (let n = 0; n < 100; n++) chosenHosts.add((await dialTo('o.example', records, port)).hostname);
    assert.deepEqual([...chosenHosts].sort(), names); // One is missed once in 10^17 runs.
  });

  it('a domain without MX is its own host (RFC 5321 §5.1)', async () => {
    const { port } = await startHop();
    assert.equal((await dialTo('o.example', { 'A o.example': [LOOPBACK] }, port)).hostname, 'o.example');
    const noData = { 'MX o.example': 'ENODATA', 'A o.example': [LOOPBACK] };
    assert.equal((await dialTo('o.example', noData, port)).hostname, 'o.example');
  });

  it('a null MX and a domain that does not exist are permanent failures (RFC 7505)', async () => {
    const { port } = await startHop();
    const nullMx = await expectDialError('o.example', { 'MX o.example': mxRecords(['', 0]) }, port);
    assert.equal(nullMx.outcome, 'refused');
    assert.equal(nullMx.status, '5.1.10');
    const unknown = await expectDialError('o.example', {}, port);
    assert.equal(unknown.outcome, 'refused');
    assert.equal(unknown.status, '5.1.2');
  });

  it('a DNS failure is temporary', async () => {
    const { port } = await startHop();
    for (const code of ['ETIMEOUT', 'ESERVFAIL']) {
      const result = await expectDialError('o.example', { 'MX o.example': code }, port);
      assert.equal(result.outcome, 'deferred', code);
      assert.equal(result.status, '4.4.3', code);
    }
  });

  it('an MX at an address that no mail server can have is a permanent failure, with the reason, and is not tried', async () => {
    const hop = await startHop();
    const cases: [string, Records][] = [
      ['o.example', { 'MX o.example': mxRecords(['m.example', 1]), 'A m.example': [LOOPBACK] }],
      [
        'o.example',
        { 'MX o.example': mxRecords(['m.example', 1]), 'AAAA m.example': [`::ffff:${LOOPBACK}`] },
      ],
      ['o.example', { 'MX o.example': mxRecords([LOOPBACK, 1]) }],
      ['o.example', { 'A o.example': [LOOPBACK] }],
      [`[${LOOPBACK}]`, {}],
    ];
    for (const [domain, records] of cases) {
      const result = await expectDialError(domain, records, hop.port, { blockLocalAddresses: true });
      assert.equal(result.outcome, 'refused', JSON.stringify(records));
      assert.equal(result.status, '5.1.2', JSON.stringify(records));
      assert.match(result.text, /127\.0\.0\.1.*loopback/);
    }
    assert.equal(hop.sessions, 0);
  });

  it('an MX at an unusable address only defers the message while another MX cannot be looked up', async () => {
    const { port } = await startHop();
    const records: Records = {
      'MX o.example': mxRecords(['m.example', 1], ['n.example', 2]),
      'A m.example': [LOOPBACK],
      'A n.example': 'ESERVFAIL',
    };
    const result = await expectDialError('o.example', records, port, { blockLocalAddresses: true });
    assert.equal(result.outcome, 'deferred');
  });
});

describe('an MX that is the gateway itself', () => {
  const byAddress: OwnHost = { names: ['other.example'], addresses: () => [LOOPBACK] };
  const byName: OwnHost = { names: ['own.example', 'Gateway.example'], addresses: () => [] };
  const hosts = { 'A gateway.example': [LOOPBACK], 'A b.example': ['127.0.0.2'] };

  it('defers the message, and no server of equal or lower preference is tried (RFC 5321 §5.1)', async () => {
    const hop = await startHop();
    const backup = await nextHop({}, hop.port, '127.0.0.2');
    hops.push(backup);
    const cases: [OwnHost, Records][] = [
      [byAddress, { 'MX o.example': mxRecords(['gateway.example', 10]) }],
      [byAddress, { 'MX o.example': mxRecords(['b.example', 10], ['gateway.example', 10]) }],
      [byAddress, { 'A o.example': [LOOPBACK] }],
      [byName, { 'MX o.example': mxRecords(['gateway.example', 10], ['b.example', 20]) }],
    ];
    for (const [ownHost, records] of cases) {
      for (const blockLocalAddresses of [true, false]) {
        const result = await expectDialError('o.example', { ...hosts, ...records }, hop.port, {
          ownHost,
          blockLocalAddresses,
        });
        assert.equal(result.outcome, 'deferred', JSON.stringify(records));
        assert.equal(result.status, '4.4.6', JSON.stringify(records));
      }
    }
    assert.equal(hop.sessions + backup.sessions, 0);
    const asBackup = { ...hosts, 'MX o.example': mxRecords(['b.example', 5], ['gateway.example', 10]) };
    assert.equal(
      (await dialTo('o.example', asBackup, hop.port, { ownHost: byAddress })).hostname,
      'b.example',
    );
  });
});

describe('the source address of connections', () => {
  it('is the bind address, for an MX and for a route', async () => {
    const hop = await startHop();
    const source = { bindAddress: '127.0.0.7' };
    await dialTo('o.example', { 'A o.example': [LOOPBACK] }, hop.port, { source });
    const spec = createRouter([{ domain: '*', host: LOOPBACK, port: hop.port, tls: 'none' }])(
      'x@o.example',
      false,
    );
    const dial = createDial(
      { resolveRecords: fakeResolver({}), blockLocalAddresses: true, policies: null, dns: null },
      source,
    );
    const { socket } = await dial(spec, { connectTimeoutMs: 3000, excludedServers: [] });
    await waitUntil(() => hop.sessions === 2, 'both connections');
    socket.destroy();
    assert.deepEqual(hop.clients, ['127.0.0.7', '127.0.0.7']);
  });

  it('belongs to an enabled IP version, and the message is deferred if no server has an address of that version', async () => {
    const hop = await startHop();
    const records = {
      'MX o.example': mxRecords(['a.example', 1], ['b.example', 2]),
      'AAAA a.example': [`::ffff:${LOOPBACK}`],
    };
    const ipv4 = { source: { ipVersions: 'ipv4' } } as const;
    const results = [
      await expectDialError('o.example', records, hop.port, ipv4),
      await expectDialError('o.example', { 'A o.example': [LOOPBACK] }, hop.port, {
        source: { ipVersions: 'ipv6' },
      }),
    ];
    for (const { outcome, text } of results)
      assert.match(`${outcome} ${text}`, /^deferred .*send\.ipVersions/);
    assert.equal(hop.sessions, 0);
    const dialled = await dialTo('o.example', { ...records, 'A b.example': [LOOPBACK] }, hop.port, ipv4);
    assert.equal(dialled.hostname, 'b.example');
  });
});

describe('with an enforced MTA-STS policy', () => {
  const policy: StsPolicy = { mode: 'enforce', maxAgeS: 1000, mx: ['*.good.example'] };
  const hosts = { 'A evil.example': [LOOPBACK], 'A m.good.example': [LOOPBACK], 'A o.example': [LOOPBACK] };

  it('only the listed hosts are tried, and TLS is required', async () => {
    const { port } = await startHop();
    const records = { ...hosts, 'MX o.example': mxRecords(['evil.example', 1], ['m.good.example', 9]) };
    const dialled = await dialTo('o.example', records, port, { policy });
    assert.equal(dialled.hostname, 'm.good.example');
    assert.equal(dialled.requirement.kind, 'mta-sts');
    assert.equal((await dialTo('o.example', records, port)).requirement.kind, 'none');
  });

  it('mail waits if the policy lists none of the MX hosts', async () => {
    const hop = await startHop();
    for (const records of [hosts, { ...hosts, 'MX o.example': mxRecords(['evil.example', 1]) }]) {
      const result = await expectDialError('o.example', records, hop.port, { policy });
      assert.equal(result.outcome, 'deferred');
      assert.match(result.text, /MTA-STS/);
    }
    assert.equal(hop.sessions, 0);
  });
});

describe('a route', () => {
  it('defers the message if its host refuses the connection', async () => {
    const hop = await nextHop();
    await hop.close();
    const spec = createRouter([{ domain: '*', host: LOOPBACK, port: hop.port, tls: 'none' }])(
      'x@o.example',
      false,
    );
    const dial = createDial({
      resolveRecords: fakeResolver({}),
      blockLocalAddresses: true,
      policies: null,
      dns: null,
    });
    const error = await dial(spec, { connectTimeoutMs: 3000, excludedServers: [] }).catch((e: unknown) => e);
    assert.ok(error instanceof DialError);
    assert.equal(error.result.outcome, 'deferred');
    assert.equal(error.result.status, '4.4.1');
  });
});
