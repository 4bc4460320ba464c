/** Settings that would work only on the gateway that holds the service address. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseSettingsText } from '#node/platform/config/load-settings.ts';

const SERVICE = 'service: { name: mail.example.org, addresses: [192.0.2.10/24, "2001:db8::10/64"] }\n';
const load = (text: string) =>
  parseSettingsText(
    { text, findEncodingLoss: () => null },
    '/nowhere/sealgate.yaml',
    'sealgate.yaml',
    undefined,
    [],
  );
const listener = (address: string): string =>
  `receive: { listeners: [{ name: mx, address: "${address}", port: 25, zone: outside }] }`;

test('a listener on a virtual address is rejected, with the address to use instead', () => {
  for (const [text, message] of [
    [
      listener('192.0.2.10'),
      /sealgate\.yaml:2: receive\.listeners\.0\.address: 192\.0\.2\.10 .* Use 0\.0\.0\.0 or/,
    ],
    [listener('2001:DB8:0::10'), /receive\.listeners\.0\.address: .* Use :: or/],
    ['web: { address: 192.0.2.10, tls: own-ca }', /web\.address: .* Use 0\.0\.0\.0 or/],
    ['portal: { address: 192.0.2.10 }', /portal\.address: .* Use 0\.0\.0\.0 or/],
  ] as const)
    assert.throws(() => load(SERVICE + text), message);
});

test('outgoing mail, the health check and the cluster cannot use a virtual address or the service name', () => {
  for (const [text, message] of [
    ['send: { bindAddress: 192.0.2.10 }', /send\.bindAddress: .* own addresses/],
    ['health: { address: 192.0.2.10 }', /health\.address: .* own addresses/],
    ['cluster: { peer: { advertise: "[2001:db8::10]:2528" } }', /cluster\.peer\.advertise: .* own addresses/],
    [
      'cluster: { peer: { advertise: "Mail.example.org:2528" } }',
      /cluster\.peer\.advertise: .* service\.name/,
    ],
    [
      'cluster: { etcd: { advertiseHost: mail.example.org } }',
      /cluster\.etcd\.advertiseHost: .* service\.name/,
    ],
  ] as const)
    assert.throws(() => load(SERVICE + text), message);
});

test("the machine's own addresses are accepted, as is any address while it is not virtual", () => {
  for (const address of ['0.0.0.0', '::', '192.0.2.1', '192.0.2.100']) load(SERVICE + listener(address));
  load(`${SERVICE}hostname: mail.example.org\nacme: { address: 192.0.2.10 }`);
  load(`service: { name: mail.example.org }\n${listener('192.0.2.10')}`);
});
