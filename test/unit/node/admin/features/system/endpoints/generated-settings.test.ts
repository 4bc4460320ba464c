/** The settings that are generated for mail servers and load balancers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { googleHostFields } from '#domain/mail/cloud-setup/google-steps.ts';
import type { Gateway } from '#node/admin/features/system/endpoints/gateway-endpoints.ts';
import { generateHaproxyConfig } from '#node/admin/features/system/endpoints/haproxy-config.ts';
import {
  buildMailServerSettings,
  sharedTlsName,
} from '#node/admin/features/system/endpoints/mail-server-settings.ts';
import { buildGateway } from '#test/support/node/admin/server/fake-cluster/fake-endpoints.ts';

const PAIR = [buildGateway(1), buildGateway(2)];
const withListeners = (n: number, ...listeners: object[]) => buildGateway(n, { receive: { listeners } });

describe('mail server settings', () => {
  const generateTexts = (gateways: Gateway[], serviceName?: string): Record<string, string> =>
    Object.fromEntries(
      buildMailServerSettings(gateways, ['ours.example'], serviceName).products.map(({ product, text }) => [
        product,
        text,
      ]),
    );

  it('name every gateway, or the service name where only one host fits', () => {
    const texts = generateTexts(PAIR, 'mail.example.org');
    assert.match(
      texts.postfix!,
      /^postconf -e 'relayhost = \[gw1.example.org\]:2525, \[gw2.example.org\]:2525'$/m,
    );
    assert.match(
      texts.exchange!,
      /^New-SendConnector .* -SmartHosts 'gw1.example.org','gw2.example.org' -Port 2525 /,
    );
    assert.match(
      texts['exchange-online']!,
      /-SmartHosts @\('gw1.example.org', 'gw2.example.org'\) -TlsDomain '\*.example.org'/,
    );
    assert.match(
      texts.google!,
      /Primary host name: gw1.example.org\n.*\n.*100\nSecondary host name: gw2.example.org/,
    );
    assert.match(texts.dns!, /^; a:gw1.example.org a:gw2.example.org$/m);
    assert.equal(texts.other, 'mail.example.org:2525');
    assert.equal(generateTexts(PAIR).other, undefined);
  });

  it("shorten Postfix's timeouts for the gateways' transport only, and only if there is another gateway", () => {
    const { postfix = '' } = generateTexts(PAIR);
    assert.match(
      postfix,
      /^postconf -M 'sealgate\/unix = sealgate unix .* smtp -o smtp_connect_timeout=5s -o smtp_helo_timeout=10s'$/m,
    );
    assert.match(postfix, /^postconf -e 'default_transport = sealgate'$/m);
    assert.doesNotMatch(postfix, /^postconf -e .*timeout/m);
    assert.doesNotMatch(generateTexts([buildGateway(1)]).postfix!, /timeout|transport/);
  });

  it('use addresses for gateways that share a host name, and say so', () => {
    const twins = [buildGateway(1), buildGateway(2, { hostname: 'gw1.example.org' })];
    assert.match(generateTexts(twins).postfix!, /\[10.1.0.11\]:2525, \[10.1.0.12\]:2525/);
    assert.match(
      buildMailServerSettings(twins, [], undefined).warnings.join(),
      /gateway-2 has the same hostname as gateway-1/,
    );
  });

  it('leave a gateway that listens on another port out of the Exchange connector', () => {
    const { exchange = '' } = generateTexts([
      buildGateway(1),
      withListeners(2, { name: 'a', zone: 'inside', address: '::', port: 26 }),
    ]);
    assert.match(exchange, /-SmartHosts 'gw1.example.org' -Port 2525 .*# gw2.example.org is left out/s);
  });

  it('keep an invalid host name out of the commands', () => {
    const gateways = [buildGateway(1), buildGateway(2, { hostname: "a'; reboot; '" })];
    assert.doesNotMatch(JSON.stringify(generateTexts(gateways)), /reboot/);
    assert.match(buildMailServerSettings(gateways, [], undefined).warnings.join(), /host name of gateway-2/);
  });

  it('use the service name as the TLS name only if the gateways have no domain in common', () => {
    assert.equal(sharedTlsName(['a.example.org', 'b.example.org'], 'mail.example.net'), '*.example.org');
    const apart = [buildGateway(1), buildGateway(2, { hostname: 'gw2.example.net' })];
    assert.match(
      generateTexts(apart, 'mail.example.org')['exchange-online']!,
      /for its own host name. That certificate must .* mail.example.org.\n.*-TlsDomain 'mail.example.org'/,
    );
  });

  it('use a wildcard as the TLS name only for several gateways in one domain', () => {
    assert.equal(sharedTlsName(['a.example.org', 'b.example.org'], undefined), '*.example.org');
    assert.equal(sharedTlsName(['a.org', 'b.org'], undefined), 'a.org');
    assert.equal(sharedTlsName(['a.example.org', 'b.example.net'], undefined), 'a.example.org');
    assert.equal(sharedTlsName(['a.example.org'], 'mail.example.org'), 'a.example.org');
  });

  it("make the loads of Google's secondary hosts add up to 100", () => {
    for (let count = 2; count < 9; count++) {
      const loads = googleHostFields(Array(count).fill('a')).filter(
        ({ label }) => label === 'Secondary load %',
      );
      assert.equal(
        loads.reduce((sum, { value }) => sum + Number(value), 0),
        100,
      );
    }
  });
});

describe('the HAProxy configuration', () => {
  it('leaves out loopback listeners, and names those that lack the PROXY protocol', () => {
    const { text, warnings } = generateHaproxyConfig(
      [
        buildGateway(1),
        withListeners(2, { name: 'inside', zone: 'inside', address: '2001:db8::2', port: 26 }),
      ],
      [],
    );
    assert.match(text, /server gateway-1 10.1.0.11:2525\n +server gateway-2 \[2001:db8::2\]:26\n/);
    assert.doesNotMatch(text, /listen admin/);
    assert.match(
      warnings.join('\n'),
      /gateway-2: receive.listeners \(inside\) counts as down until .* proxyProtocol/,
    );
    assert.match(warnings.join('\n'), /gateway-1: web listens only on 127.0.0.1/);
  });

  it('gives each listener a name and a port of its own, whatever it is called', () => {
    const gateway = withListeners(
      1,
      { name: 'a\n b', zone: 'inside', address: '10.0.0.1', port: 25 },
      { name: 'a##b', zone: 'outside', address: '10.0.0.2', port: 25 },
    );
    const { text } = generateHaproxyConfig([gateway], ['192.0.2.1']);
    assert.deepEqual(text.match(/^listen .*|bind .*/gm), [
      'listen smtp-a__b',
      'bind 192.0.2.1:25',
      'listen smtp-a__b_',
      'bind 192.0.2.1:2525',
      'listen acme',
      'bind 192.0.2.1:80',
    ]);
  });

  it('forwards port 80 to the listener that answers ACME challenges', () => {
    const open = { address: '0.0.0.0', proxyProtocol: ['10.1.0.5'] };
    const generateConfig = (settings: object) =>
      generateHaproxyConfig([buildGateway(1, settings), buildGateway(2, settings)], []);
    const onPort80 = (settings: object): string =>
      generateConfig(settings)
        .text.split('\n\n')
        .filter((block) => /bind \*:80\n/.test(block))
        .join('\n\n');
    assert.match(onPort80({}), /^listen acme\n.*gateway-2 10.1.0.12:80 no-check no-send-proxy-v2\n$/s);
    assert.match(
      onPort80({ publish: { ...open, httpPort: 80 } }),
      /^listen key-server-http\n.*10.1.0.12:80\n$/s,
    );
    assert.match(
      onPort80({ web: { crl: { ...open, port: 8082 } } }),
      /^listen crl\n +bind \*:8082\n.*10.1.0.12:8082\n$/s,
    );
    assert.match(
      generateConfig({ portal: { ...open, port: 80 } }).warnings.join(),
      /ACME challenges do not reach/,
    );
  });

  it('checks /readyz for the portal only if every gateway exposes it', () => {
    const open = { address: '0.0.0.0' };
    const generateWithHealth = (health: object) =>
      generateHaproxyConfig(
        [buildGateway(1, { portal: open, health: open }), buildGateway(2, { portal: open, health })],
        [],
      ).text;
    assert.match(generateWithHealth(open), /connect port 8081\n.*\/readyz/);
    assert.doesNotMatch(generateWithHealth({}), /readyz/);
  });
});
