/** How shared settings are merged, changed, moved out of `sealgate.yaml` and compared. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { parse } from 'yaml';
import {
  type SharedSettings,
  type SharedValue,
  sharedSettingsDecider,
} from '#domain/admin/setup/shared-settings.ts';
import { listDataFiles } from '#node/admin/backup/data-files.ts';
import {
  buildSettingsReport,
  findDifferences,
} from '#node/admin/features/system/settings/compare-gateways.ts';
import { planChange, scopeToSource } from '#node/admin/features/system/settings/plan-change.ts';
import { planShare } from '#node/admin/features/system/settings/plan-share.ts';
import { createValueLookup } from '#node/admin/features/system/settings/settings-entries.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { formatSharedFile } from '#node/platform/config/shared-file.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-shared-'));
after(() => rmSync(root, { recursive: true }));

const clusterValue = (name: string, value: string): SharedValue => ({ scope: 'cluster', name, value });

const buildState = (values: readonly SharedValue[], isDefault = true): SharedSettings => ({
  ...sharedSettingsDecider.initialState,
  isDefault,
  values,
  revision: 1,
});

/** A cluster member with this file and these shared values. */
function loadMemberSettings(text: string, values: readonly SharedValue[] = []): Settings {
  const folder = mkdtempSync(join(root, 'gateway-'));
  const layout = dataLayout(join(folder, 'data'));
  for (const path of [layout.levels, layout.cluster]) mkdirSync(path, { recursive: true });
  writeFileSync(layout.clusterFile, '');
  writeFileSync(layout.sharedSettings, formatSharedFile({ revision: 1, values }));
  writeFileSync(join(folder, 'sealgate.yaml'), text);
  return loadSettings(join(folder, 'sealgate.yaml'), undefined);
}

const RELAY = 'host: relay.example, port: 587, tls: verified, user: gw';
const SHARED_RELAY = [clusterValue('send.routes', `[{ domain: "*", ${RELAY} }]`)];
const CREDENTIALS = `send: { credentials: [{ ${RELAY}, passwordFile: /secret }] }`;

describe('the merged settings', () => {
  it('prefer the file, then the gateway, the site and the cluster', () => {
    const values = [
      { scope: 'gateway:a', name: 'send.lifetimeMs', value: '1s' },
      { scope: 'site:north', name: 'send.lifetimeMs', value: '2s' },
      clusterValue('send.lifetimeMs', '3s'),
    ];
    const files = [
      'node: a\ncluster: { site: north }',
      'cluster: { site: north }',
      'cluster: { site: south }',
    ];
    const lifetimes = [...files, 'node: a\nsend: { lifetimeMs: 4s }'].map(
      (text) => loadMemberSettings(text, values).send.lifetimeMs,
    );
    assert.deepEqual(lifetimes, [1000, 2000, 3000, 4000]);
  });

  it('give a route only the password that is listed for exactly its server', () => {
    assert.equal(loadMemberSettings(CREDENTIALS, SHARED_RELAY).send.routes[0]?.passwordFile, '/secret');
    for (const [from, to] of [
      ['relay.example', 'other.example'],
      ['verified', 'none'],
      ['587', '25'],
      ['user', 'otherHosts: [other.example], user'],
    ] as const) {
      const values = SHARED_RELAY.map((shared) => ({ ...shared, value: shared.value.replace(from, to) }));
      const { send, ignored = [] } = loadMemberSettings(CREDENTIALS, values);
      assert.equal(send.routes.length, 1, to);
      assert.equal(send.routes[0]?.passwordFile, undefined, to);
      assert.equal(ignored[0]?.place, 'shared setting send.routes.0.user');
    }
  });

  it("never combine a shared proxy with the file's password", () => {
    const values = [clusterValue('fetch.proxy', 'url: http://other.example')];
    assert.throws(
      () => loadMemberSettings('fetch: { proxy: { user: a, passwordFile: b } }', values),
      /fetch\.proxy\.url/,
    );
  });

  it('allow a load balancer in front of an inside listener only with peers', () => {
    const text = (more: string): string =>
      `receive: { listeners: [{ name: a, port: 25, proxyProtocol: [127.0.0.1], ${more} }] }`;
    assert.throws(
      () => loadMemberSettings(text('zone: inside')),
      /proxyProtocol: anyone could send mail .* in peers/,
    );
    for (const more of ['zone: outside', 'zone: inside, peers: [10.0.0.25]'])
      assert.deepEqual(loadMemberSettings(text(more)).receive.listeners[0]?.proxyProtocol, ['127.0.0.1']);
  });

  it('reject a file path, a program or demo mode among the shared settings', () => {
    for (const [name, value, entry] of [
      ['render.program', '/bin/sh', 'render.program'],
      ['render', '{ program: /bin/sh }', 'render'],
      ['tryOut', 'true', 'tryOut'],
      ['portal', '{ tlsCertificate: /a, tlsKey: /b }', 'portal.tlsCertificate'],
      ['fetch.proxy', '{ url: "http://p.example", user: a, passwordFile: /b }', 'fetch.proxy.passwordFile'],
      ['send.routes', `[{ domain: "*", ${RELAY}, passwordFile: /b }]`, 'send.routes.0.passwordFile'],
    ] as const)
      assert.throws(() => loadMemberSettings('', [clusterValue(name, value)]), {
        message: `shared setting ${entry}: only sealgate.yaml can set this`,
      });
  });

  it('open no shared listener in demo mode', () => {
    const values = [
      clusterValue('receive.listeners', '[{ name: mx, address: 0.0.0.0, port: 25, zone: outside }]'),
    ];
    assert.equal(loadMemberSettings('', values).receive.listeners[0]?.address, '0.0.0.0');
    assert.equal(loadMemberSettings('tryOut: true', values).receive.listeners[0]?.address, '127.0.0.1');
  });

  it("ignore the cluster's webmail settings on a demo gateway", () => {
    const values = [clusterValue('webmail', '{ builtIn: true, address: 0.0.0.0, port: 443 }')];
    assert.equal(loadMemberSettings('', values).webmail?.builtIn, true);
    assert.equal(loadMemberSettings('tryOut: true', values).webmail, undefined);
  });

  it('are backed up, and fail to load if the file of shared settings is damaged', () => {
    const { file, data } = loadMemberSettings('', SHARED_RELAY);
    const layout = dataLayout(data);
    assert.ok([...listDataFiles(layout)].includes(layout.sharedSettings));
    writeFileSync(layout.sharedSettings, '{');
    assert.throws(() => loadSettings(file, undefined), /it is damaged/);
  });
});

describe('a change', () => {
  const mtaSts = { path: ['send', 'mtaSts'], value: false };

  it('is shared if the setting already is, or if sharing is the default and the file lacks the setting', () => {
    const getScope = (text: string, shared: SharedSettings): string =>
      planChange(loadMemberSettings(text, shared.values), shared, [mtaSts]).difference[0]?.scope ?? 'file';
    const written = 'send: { mtaSts: true }';
    assert.equal(getScope('', buildState([], false)), 'file');
    assert.equal(getScope('', buildState([])), 'cluster');
    assert.equal(getScope(written, buildState([])), 'file');
    assert.equal(getScope(written, buildState([clusterValue('send.mtaSts', 'true')], false)), 'cluster');
  });

  it('from the setup wizard is written to the file or the cluster, whichever holds the current value', () => {
    const shared = buildState([clusterValue('send.mtaSts', 'true'), ...SHARED_RELAY]);
    const text = 'send: { mtaSts: true }';
    const changes = [
      mtaSts,
      { path: ['send', 'routes'], value: [] },
      { path: ['hostname'], value: 'a.example' },
    ];
    const scoped = scopeToSource(
      changes,
      createValueLookup(text, shared.values),
      shared,
      loadMemberSettings(text, shared.values),
    );
    assert.deepEqual(
      scoped.map(({ scope }) => scope),
      ['file', 'cluster', 'file'],
    );
  });

  it('is validated even if it does not apply to this gateway', () => {
    const running = loadMemberSettings('');
    for (const [name, value, problem] of [
      ['send.lifetimeMs', '5', /5 means 5 ms/],
      ['send.routes', '[{ domain: "*", host: a.example, port: x }]', /: send\.routes\.0\.port: /],
      ['send.routes', '[{ domain: "*", host: a.example, user: a, passwordFile: /x }]', /cannot name a file/],
      ['send.routes', '[{ domain: "*", host: "smtp://a:secret@a.example" }]', /cannot contain a password/],
      ['portal', '{ tlsCertificate: /a, tlsKey: /b }', /cannot name a file/],
      // A gateway reads these no-break spaces as spaces.
      ['portal', '{ "\u00a0tlsCertificate": /a, "\u00a0tlsKey": /b }', /cannot name a file/],
      [
        'send.routes',
        '[{ domain: "*", host: a.example, user: a, "passwordFile:\u00a0&a": /x }]',
        /cannot name a file/,
      ],
      ['hostname', 'a.example', /cannot be shared/],
      ['receive.listeners', '[{ name: in, port: 25, zone: inside }]', /anyone could send mail/],
      [
        'receive.listeners',
        '[{ name: in, address: 127.0.0.1, port: 25, zone: inside, peers: [0.0.0.0/0], proxyProtocol: [127.0.0.1] }]',
        /anyone could send mail/,
      ],
      ['receive.listeners', '[{ name: mx, address: 10.0.0.1, port: 25, zone: outside }]', /only one gateway/],
    ] as const) {
      const change = { path: name.split('.'), value: parse(value), scope: 'site:south' };
      assert.throws(() => planChange(running, buildState([]), [change]), problem);
    }
  });

  it('cannot make every gateway listen on the virtual address, which only one has', () => {
    const running = loadMemberSettings('service: { addresses: [192.0.2.10/24] }');
    const change = { path: ['web', 'address'], value: '192.0.2.10' };
    assert.throws(() => planChange(running, buildState([]), [change]), /only one gateway can listen/);
  });

  it('can replace a shared value with which this gateway cannot start', () => {
    const change = { path: ['protect', 'workers'], value: 4 };
    const { values } = planChange(
      loadMemberSettings(''),
      buildState([clusterValue('protect.workers', 'many')]),
      [change],
    );
    assert.deepEqual(values, [clusterValue('protect.workers', '4')]);
  });

  it('is refused if it is based on an older revision, and rolled back only once', () => {
    const { decide, evolve } = sharedSettingsDecider;
    const before = buildState([clusterValue('send.mtaSts', 'true')]);
    const values = [clusterValue('send.mtaSts', 'false'), clusterValue('protect.workers', '4')];
    const change = {
      type: 'ChangeSharedSettings',
      gateway: 'a',
      values,
      setAsDefault: false,
      at: 0,
    } as const;
    const run = (state: SharedSettings, command: Parameters<typeof decide>[0]): SharedSettings => {
      const decision = decide(command, state);
      return decision.kind === 'accepted' ? decision.events.reduce(evolve, state) : assert.fail('refused');
    };
    assert.equal(decide({ ...change, revision: 0 }, before).kind, 'refused');
    const rollBack = { type: 'RollBackSharedSettings', revision: 2, problem: 'no start', at: 0 } as const;
    const restored = run(run(before, { ...change, revision: 1 }), rollBack);
    assert.deepEqual(restored.values, before.values);
    assert.equal(restored.revision, 3);
    assert.deepEqual(run(restored, { ...rollBack, revision: 3 }), restored);
  });
});

const FIRST_GATEWAY_FILE = `
node: a
hostname: a.example.org
receive:
  sizeBytesMax: 50MB
  listeners:
    - { name: inside, address: 10.0.0.1, port: 25, zone: inside, peers: [10.0.0.0/24] }
    - { name: outside, address: 0.0.0.0, port: 2526, zone: outside }
send:
  routes:
    - { domain: acme.example, host: mail.acme.example, tls: mandatory, lifetimeMs: 2d }
    - { domain: "*", ${RELAY}, passwordFile: /secret }
web: { address: 0.0.0.0, tlsCertificate: /web.pem, tlsKey: /web.key }
portal: { address: 0.0.0.0, filesMax: 5, tlsCertificate: /portal.pem, tlsKey: /portal.key }
`;

const shareFirst = () =>
  planShare(loadMemberSettings(FIRST_GATEWAY_FILE), buildState([], false), { isFirstToShare: true });

function listDifferences(...gateways: readonly (readonly [string, readonly SharedValue[]])[]): string[] {
  const progress = { revision: 1, state: 'applied', problem: '' } as const;
  const reports = gateways.map(([text, values]) => {
    const running = loadMemberSettings(text, values);
    return {
      name: running.node,
      site: '',
      isDown: false,
      report: buildSettingsReport(running, values, progress),
    };
  });
  return findDifferences(reports, 1).map(({ name }) => name);
}

describe('sharing the settings of a gateway', () => {
  it("leaves only the host's parts in the file, and does not change how it runs", () => {
    const { draft, values } = shareFirst();
    assert.deepEqual(parse(draft.after), {
      node: 'a',
      hostname: 'a.example.org',
      receive: { addresses: { inside: '10.0.0.1' } },
      ...parse(CREDENTIALS),
      web: { tlsCertificate: '/web.pem', tlsKey: '/web.key' },
      portal: { tlsCertificate: '/portal.pem', tlsKey: '/portal.key' },
    });
    assert.doesNotMatch(JSON.stringify(values), /secret|\.pem|10\.0\.0\.1/);
    const behaviour = ({ receive, send, portal }: Settings) => ({
      listeners: receive.listeners,
      sizeBytesMax: receive.sizeBytesMax,
      routes: send.routes,
      portal,
    });
    assert.deepEqual(
      behaviour(loadMemberSettings(draft.after, values)),
      behaviour(loadMemberSettings(FIRST_GATEWAY_FILE)),
    );
    assert.deepEqual(
      planShare(loadMemberSettings(draft.after, values), buildState(values), { isFirstToShare: false }).rows,
      [],
    );
  });

  it('gives a new gateway the same TLS policy, and reports the parts that it lacks', () => {
    const { draft, values } = shareFirst();
    const { send, web, receive } = loadMemberSettings('node: b', values);
    assert.deepEqual(
      send.routes.map(({ tls }) => tls),
      ['mandatory', 'verified'],
    );
    assert.equal(web.tls, 'own-ca');
    assert.equal(receive.listeners[0]?.address, '127.0.0.1');
    const first = [draft.after, values] as const;
    assert.deepEqual(listDifferences(first, ['node: b', values]), [
      'receive.listeners',
      'portal',
      'send.routes password (gw, relay.example:587)',
    ]);
    const complete = draft.after.replace('node: a', 'node: b').replace('10.0.0.1', '10.0.0.2');
    const withPassword = (text: string, name: string): string => {
      writeFileSync(join(root, name), 'the same password');
      return text.replace('/secret', join(root, name));
    };
    assert.deepEqual(
      listDifferences([withPassword(first[0], 'one'), values], [withPassword(complete, 'other'), values]),
      [],
    );
  });

  it("removes matching values from the second gateway's file, and shares differing ones only on request", () => {
    const { values } = shareFirst();
    const text = `${FIRST_GATEWAY_FILE.replace('node: a', 'node: b').replace('10.0.0.1', '10.0.0.2').replace('mandatory', 'none')}protect: { workers: 8 }`;
    const plan = (target?: 'gateway') =>
      planShare(loadMemberSettings(text, values), buildState(values), {
        isFirstToShare: false,
        differing: target,
      });
    const notDropped = plan().rows.filter(({ action }) => action !== 'dropped');
    assert.deepEqual(
      notDropped.map(({ name, action }) => `${name} ${action}`),
      ['protect.workers differs', 'send.routes differs'],
    );
    assert.deepEqual(plan().values, []);
    assert.deepEqual(
      plan('gateway').values.map(({ name, scope }) => `${name} ${scope}`),
      ['protect.workers gateway:b', 'send.routes gateway:b'],
    );
  });

  it('keeps a local IP address in the file, and shares the proxy settings without the password file', () => {
    const text =
      'web: { address: 10.0.0.1 }\nfetch: { proxy: { url: "http://p.example", user: a, passwordFile: b } }';
    const { rows, draft, values } = planShare(loadMemberSettings(text), buildState([], false), {
      isFirstToShare: true,
    });
    assert.deepEqual(
      rows.map(({ action }) => action),
      ['kept', 'shared'],
    );
    assert.equal(draft.after, text);
    assert.deepEqual(loadMemberSettings('', values).fetch.proxy, {
      url: 'http://p.example',
      user: 'a',
      except: [],
    });
    const again = planShare(loadMemberSettings(text, values), buildState(values, true), {
      isFirstToShare: false,
    });
    assert.equal(again.rows.length, 1);
    assert.deepEqual(again.values, []);
  });
});

describe('differences between gateways', () => {
  it('are found although nothing is shared, but not for an explicit override', () => {
    const routes = (tls: string): string => `[{ domain: "*", host: relay.example, tls: ${tls} }]`;
    const first = [`node: a\nsend: { routes: ${routes('mandatory')} }`, []] as const;
    const second = `node: b\nsend: { routes: ${routes('none')}, tlsCaFile: /missing }`;
    assert.deepEqual(listDifferences(first, [second, []]), ['send.routes', 'send.tlsCaFile']);
    const override = { scope: 'gateway:b', name: 'send.routes', value: routes('none') };
    assert.deepEqual(listDifferences(first, ['node: b', [override]]), []);
  });

  it('include a password that every gateway lacks, and files that stay on their machine', () => {
    assert.deepEqual(listDifferences(['node: a', SHARED_RELAY], ['node: b', SHARED_RELAY]), [
      'send.routes password (gw, relay.example:587)',
    ]);
    const files = 'statusKeyFile: a\nreceive: { tlsCertificate: b, tlsKey: c }\nvalidate: { listsFolder: d }';
    assert.deepEqual(listDifferences([`node: a\n${files}`, []], ['node: b', []]), [
      'receive.tlsCertificate',
      'statusKeyFile',
      'validate.listsFolder',
    ]);
  });
});
