/** Loading and validating `sealgate.yaml`. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { separateServerSettings } from '#node/partners/webmail/server-settings.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { UNTRUSTED_ADDRESSES_ENV } from '#node/platform/config/open-relay-guard.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-settings-'));
after(() => rmSync(folder, { recursive: true }));

function load(text: string | Uint8Array) {
  const file = join(folder, 'sealgate.yaml');
  writeFileSync(file, text);
  return loadSettings(file, undefined);
}
const expectLoadError = (text: string | Uint8Array): string => {
  try {
    load(text);
  } catch (error) {
    assert.ok(error instanceof SettingsError);
    return error.message;
  }
  throw new assert.AssertionError({ message: 'the settings were accepted' });
};

describe('sealgate.yaml', () => {
  it('applies defaults for omitted keys, and puts the data folder next to the file', () => {
    const settings = load('node: gw-1\n');
    assert.equal(settings.node, 'gw-1');
    assert.equal(settings.receive.listeners.length, 2);
    assert.equal(settings.tryOut, false);
    assert.equal(settings.data, join(folder, 'data'));
  });

  it('rejects an inside listener for addresses that outsiders may appear to have behind a port mapping', (t) => {
    const listener = (more: string): string =>
      `receive:\n  listeners:\n    - {name: a, port: 25, address: 0.0.0.0, zone: outside}\n    - {name: b, port: 2525, ${more}}\n`;
    const insideListener = (peers: string): string =>
      listener(`address: 0.0.0.0, zone: inside, peers: [${peers}]`);
    load(insideListener('172.16.0.0/12'));
    process.env[UNTRUSTED_ADDRESSES_ENV] = '172.18.0.1 fd00::1';
    t.after(() => delete process.env[UNTRUSTED_ADDRESSES_ENV]);
    for (const peers of ['', '172.18.0.1', '192.0.2.25, 172.16.0.0/12', '"::ffff:172.18.0.1"', '"fd00::/8"'])
      assert.match(
        expectLoadError(insideListener(peers)),
        /:4: receive.listeners.1.peers: \S+ would count as inside/,
        peers,
      );
    load(insideListener('172.18.0.5, 192.0.2.0/24'));
    load(listener('address: 127.0.0.1, zone: inside'));
  });

  it('enables a webmail server if configured, and a local-only one in demo mode', () => {
    assert.equal(separateServerSettings(load('node: gw-1\n')), undefined);
    const { file: _, ...withoutFile } = load('tryOut: true\n');
    assert.equal(withoutFile.webmail, undefined);
    const webmail = separateServerSettings(withoutFile);
    assert.equal(webmail?.address, '127.0.0.1');
    assert.equal(webmail?.linkAddress, '127.0.0.1');
  });

  it('names the line of an unknown key', () => {
    const message = expectLoadError('node: gw-1\nreceive:\n  sizeBytesMax: 1000\n  sizeByteMax: 1000\n');
    assert.match(message, /sealgate\.yaml:4: .*unknown key 'sizeByteMax'/);
  });

  it('names the line of an invalid value', () => {
    assert.match(expectLoadError('node: gw-1\nweb:\n  port: 99999\n'), /sealgate\.yaml:3: web\.port:/);
    assert.match(expectLoadError('node: GW\n'), /sealgate\.yaml:1: node: lower-case/);
  });

  it('requires the certificate and its key together', () => {
    const certificateOnly = 'receive:\n  tlsCertificate: tls.pem\n';
    assert.match(
      expectLoadError(certificateOnly),
      /sealgate\.yaml:2: receive\.tlsCertificate: tlsCertificate and tlsKey/,
    );
    assert.match(
      expectLoadError('web:\n  tlsKey: tls.key\n'),
      /web\.tlsCertificate: tlsCertificate and tlsKey/,
    );
  });

  it('reports which key is missing and which is superfluous', () => {
    assert.match(expectLoadError('hsm:\n  module: /m.so\n'), /hsm\.token: `token` is required/);
    const listener = 'receive:\n  listeners:\n    - name: a\n      port: 2525\n';
    assert.match(expectLoadError(listener), /:3: receive\.listeners\.0\.zone: `zone` is required$/);
    assert.match(
      expectLoadError(`${listener}      zone:\n`),
      /one of inside, outside is expected; the value is empty/,
    );
    const twoPinSources = 'hsm:\n  module: m.so\n  token: t\n  pin: {file: a, credential: b}\n';
    assert.match(
      expectLoadError(twoPinSources),
      /sealgate\.yaml:4: hsm\.pin: needs one of credential and file/,
    );
    assert.match(
      expectLoadError(twoPinSources.replace('pin', 'pim')),
      /sealgate\.yaml:4: .*unknown key 'pim'/,
    );
  });

  it('names the line of broken YAML and of a duplicate key', () => {
    assert.match(expectLoadError('node: gw-1\nweb: {port: 1\n'), /sealgate\.yaml:\d+: /);
    assert.match(expectLoadError('node: a\nnode: b\n'), /sealgate\.yaml:2: .*unique/);
  });

  it('explains each common syntax or value error in plain words, with its line', () => {
    const route = (domain: string): string =>
      `send:\n  routes:\n    - domain: ${domain}\n      host: relay.example\n`;
    for (const [text, line, cause] of [
      [route('*'), 3, /must be quoted: "\*"/],
      [route('*.example.org'), 3, /must be quoted: "\*\.example\.org"/],
      [route('@example.org'), 3, /must be quoted: "@example\.org"/],
      ['node: a\nweb\n  port: 1\n', 2, /colon and a space are missing/],
      ['web:\n  port 8080\n  address: x\n', 2, /colon and a space are missing/],
      ['node: a\nweb:\n  port 8080\n', 2, /colon and a space are missing \(`port: 8080`\)/],
      ['port:8080\n', 1, /colon and a space are missing \(`port: 8080`\)/],
      ['web:\n\tport: 1\n', 2, /use spaces/],
      ['web:\n  port: 1\n    address: x\n', 2, /below is indented too far/],
      ['web: port: 1\n', 1, /two colons in one line/],
      ['node: 7\n', 1, /put it in quotes/],
      ['web:\n  port: "8080"\n', 2, /a number is expected, not '8080'/],
      ['send:\n  lifetimeMs: 5MB\n', 2, /a duration such as 30s, 5m, 4h or 5d is expected, not '5MB'/],
      ['send:\n  retryAfterMs: [soon]\n', 2, /a duration such as .* is expected, not 'soon'/],
      ['receive:\n  sizeBytesMax: 5 megs\n', 2, /a size such as 500KB or 50MB is expected/],
      ['protect:\n  lookupWaitMs: 2d\n', 2, /must be at most 1d$/],
      ['protect:\n  tracesKeptDays: 0\n', 2, /must be at least 1d$/],
      ['web:\n  port: 80800\n', 2, /must be at most 65535$/],
    ] as const) {
      const message = expectLoadError(text);
      assert.match(message, new RegExp(`^[^\n]*sealgate\\.yaml:${line}: `), text);
      assert.match(message, cause, text);
    }
  });

  it('accepts no-break spaces, and lines that end in CR', () => {
    assert.equal(load('web:\n\u00a0\u00a0port:\u00a01\n').web.port, 1); // Copied from a web page.
    assert.equal(load('node: a\rweb:\r  port: 1\r').web.port, 1);
  });

  it('parses route domains and address ranges in the usual notations', () => {
    const rows = ['@Example.org', '"*.example.net, bücher.example"', 'Jo@b.example, mail-*.b.example', '"*"'];
    const routes = rows.map(
      (domain) => `    - {domain: '${domain.replaceAll('"', '')}', host: relay.example}`,
    );
    const settings = load(
      `send:\n  routes:\n${routes.join('\n')}\nfetch: {allowPrivate: "10.0.0.0/8, 192.0.2.1"}\n`,
    );
    assert.deepEqual(
      settings.send.routes.map((row) => row.domain),
      ['example.org', '.example.net', 'xn--bcher-kva.example', 'jo@b.example', 'mail-*.b.example', '*'],
    );
    assert.deepEqual(settings.fetch.allowPrivate, ['10.0.0.0/8', '192.0.2.1']);
    assert.deepEqual(load('web: {trustedProxies: [loopback, 10.0.0.1]}').web.trustedProxies, [
      'loopback',
      '10.0.0.1',
    ]);
  });

  it('accepts unambiguous variants: a host with its port, in brackets or as a URL', () => {
    for (const [host, port, expected] of [
      ['relay.example:2525', '', 'relay.example 2525'],
      ['relay.example:2525', ', port: 2525', 'relay.example 2525'],
      ['[192.0.2.1]', ', port: 26', '192.0.2.1 26'],
      ['[2001:db8::1]:2525', '', '2001:db8::1 2525'],
      ['2001:db8::1', '', '2001:db8::1 25'],
      ['smtp://relay.example', '', 'relay.example 25'],
      ['smtp:[relay.example]:587', '', 'relay.example 587'],
      ['mx:Example.net', '', 'mx:example.net 25'],
      ['mx:*', '', 'mx:* 25'],
      ['mx:example.net:2525', '', 'mx:example.net 2525'],
      ['mx:2525', '', 'mx 2525'],
    ]) {
      const { send, ignored } = load(`send: {routes: [{domain: '*', host: '${host}'${port}}]}`);
      assert.equal(`${send.routes[0]?.host} ${send.routes[0]?.port}`, expected);
      assert.deepEqual(ignored, []);
    }
  });

  it('starts despite entries that have no effect, and reports each with its line', () => {
    const ignoredSettings = (text: string | Uint8Array): string =>
      (load(text).ignored ?? []).map(({ place, problem }) => `${place}: ${problem}`).join('\n');
    const route = (fields: string): string => ignoredSettings(`send:\n  routes:\n    - {${fields}}\n`);
    for (const domain of [
      '*jo@example.org',
      'exa mple.org',
      'mail_*.example.org',
      'a.example, *jo@b.example',
    ])
      assert.match(
        route(`domain: '${domain}', host: a`),
        /yaml:3: send\.routes\.0\.domain: '.*' can never match/,
      );
    for (const host of ['a.example, b.example', 'smtps://relay.example', 'jo@relay.example', 'a:99999'])
      assert.match(
        route(`domain: '*', host: '${host}'`),
        /yaml:3: send\.routes\.0\.host: .* stays in the queue$/,
      );
    assert.match(route("domain: '*', host: 'a:26', port: 27"), /has a different port from `port`, 27/);
    assert.match(
      ignoredSettings('web:\n  trustedProxies:\n    - 10.0.0.0/8\n    - proxy.example\n'),
      /yaml:4: web\.trustedProxies\.1: 'proxy\.example' is not an IP/,
    );
    assert.match(
      ignoredSettings('portal:\n  tlsCertificate: a.pem\n'),
      /yaml:2: portal\.tlsCertificate: needs tlsKey/,
    );
    assert.match(
      ignoredSettings('fetch: {allowPrivate: 10.0.0/8}\n'),
      /yaml:1: fetch\.allowPrivate: '10\.0\.0\/8'/,
    );
  });

  it('skips an invalid proxy of webmail, and reports it', () => {
    const { webmail, ignored } = load('webmail: {trustedProxies: [proxy.example, 10.0.0.0/8]}\n');
    assert.deepEqual(webmail?.trustedProxies, ['10.0.0.0/8']);
    assert.match(ignored?.[0]?.place ?? '', /yaml:1: webmail\.trustedProxies\.0$/);
  });

  it('skips an invalid host in a list, and reports it', () => {
    const { send, ignored } = load(
      "send:\n  routes:\n    - domain: '*'\n      host: a.example\n      otherHosts: ['b.example:26', 'x y', '[2001:db8::1]']\n",
    );
    assert.deepEqual(send.routes[0]?.otherHosts, ['b.example:26', '[2001:db8::1]']);
    assert.match(ignored?.[0]?.problem ?? '', /'x y' is not a host name/);
  });

  it('drops invalid list entries but keeps the valid ones, and keeps a route whose host is invalid', () => {
    const { send, web, portal, fetch } = load(`
send:
  routes:
    - {domain: 'a.example, jo@b.example', host: relay.example, tls: verified}
    - {domain: c.example, host: 'x, y', tls: verified}
web: {trustedProxies: ['0.0.0.0/0', 10.0.0.0/255.0.0.0, 10.0.0.0/255.0.255.0, loopback]}
portal: {tlsKey: a.key}
fetch: {allowPrivate: [intranet, 10.0.0.0/8]}
`);
    assert.deepEqual(
      send.routes.map(({ domain, host }) => `${domain} ${host}`),
      ['a.example relay.example', 'jo@b.example relay.example', 'c.example x, y'],
    );
    assert.deepEqual(web.trustedProxies, ['10.0.0.0/255.0.0.0', 'loopback']);
    assert.equal(portal?.tlsKey, undefined);
    assert.deepEqual(fetch.allowPrivate, ['10.0.0.0/8']);
  });

  it('is read as UTF-8 or UTF-16, and values in a legacy code page are reported', () => {
    const text = 'node: gw-1\r\nca:\r\n  organization: Müller & Söhne\r\n';
    for (const bytes of [
      `\ufeff${text}`,
      Buffer.from(`\ufeff${text}`, 'utf16le'),
      Buffer.from(text, 'utf16le'),
    ])
      assert.equal(load(bytes).ca.organization, 'Müller & Söhne');
    const ansi = load(Buffer.from(text, 'latin1'));
    assert.deepEqual(
      ansi.ignored?.map(({ place }) => place.replace(/.*\//, '')),
      ['sealgate.yaml:3'],
    );
    assert.match(ansi.ignored?.[0]?.problem ?? '', /save it as UTF-8/);
    assert.deepEqual(load(Buffer.from('# für Müller\nnode: gw-1\n', 'latin1')).ignored, []);
  });

  it('resolves relative paths against its own folder', () => {
    const settings = load(`
data: data
receive: {tlsCertificate: a.pem, tlsKey: sub/a.key}
web: {tlsCertificate: b.pem, tlsKey: /etc/b.key}
portal: {tlsCertificate: c.pem, tlsKey: c.key}
render: {program: ./chromium/chrome}
send:
  tlsCaFile: ca.pem
  routes: [{domain: '*', host: relay.example, user: gw, passwordFile: relay.password}]
cluster:
  etcd: {binary: etcd}
  external: {endpoints: ['a:1'], ca: e.pem, clientCertificate: f.pem, key: f.key, prefix: /s/}
`);
    const pathTo = (name: string): string => join(folder, name);
    const { receive, web, portal, send, cluster } = settings;
    assert.equal(receive.tlsCertificate, pathTo('a.pem'));
    assert.equal(receive.tlsKey, pathTo('sub/a.key'));
    assert.equal(web.tlsCertificate, pathTo('b.pem'));
    assert.equal(web.tlsKey, '/etc/b.key');
    assert.equal(portal?.tlsCertificate, pathTo('c.pem'));
    assert.equal(portal?.tlsKey, pathTo('c.key'));
    assert.equal(send.tlsCaFile, pathTo('ca.pem'));
    assert.equal(send.routes[0]?.passwordFile, pathTo('relay.password'));
    const { ca, clientCertificate, key } = cluster.external!;
    assert.equal(ca, pathTo('e.pem'));
    assert.equal(clientCertificate, pathTo('f.pem'));
    assert.equal(key, pathTo('f.key'));
    assert.equal(settings.render?.program, pathTo('chromium/chrome'));
    assert.equal(cluster.etcd.binary, 'etcd'); // A bare name is looked up in the search path.
  });

  it('uses its own folder as the data folder if `data` is empty', () => {
    assert.equal(load("data: ''\n").data, folder);
  });

  it('must exist if it was specified', () => {
    assert.throws(() => loadSettings(join(folder, 'absent.yaml'), undefined), /no such file/);
  });
});

it('warns of an inside listener that takes mail from any other machine', () => {
  const findWarnings = (fields: string): string[] =>
    load(`receive:\n  listeners:\n    - { name: a, port: 25, ${fields} }\n`).warnings!.map(
      ({ place }) => place,
    );
  for (const peers of ['[]', '[0.0.0.0/0]'])
    assert.match(
      findWarnings(`zone: inside, address: 0.0.0.0, peers: ${peers}`).join(),
      /:3: receive\.listeners/,
    );
  for (const fields of [
    'zone: inside',
    'zone: inside, address: 0.0.0.0, peers: [192.0.2.1]',
    'zone: outside, address: 0.0.0.0',
  ])
    assert.deepEqual(findWarnings(fields), [], fields);
});
