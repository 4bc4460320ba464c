/** Which interface takes a virtual address, what the settings allow, and the priorities that decide the election. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { vrrpPriority } from '#node/host/address/address-holder.ts';
import { placeAddresses } from '#node/host/address/placement.ts';
import { serviceSettings } from '#node/platform/config/service-settings.ts';

const LOCAL = [
  { device: 'eth0', cidr: '198.51.100.1/24' },
  { device: 'eth1', cidr: '192.0.2.10/24' },
  { device: 'eth1', cidr: '192.0.2.1/24' },
  { device: 'eth2', cidr: '2001:db8::1/64' },
];

test('each address goes to the interface of its subnet, and the VRRP source is a non-virtual IPv4 address', () => {
  assert.deepEqual(placeAddresses({ addresses: ['2001:DB8:0::10/64', '192.0.2.10/24'] }, LOCAL), {
    addresses: [
      { device: 'eth1', cidr: '192.0.2.10/32' },
      { device: 'eth2', cidr: '2001:DB8:0::10/64' },
    ],
    source: '192.0.2.1/24',
  });
});

test('an IPv4 address gets a host prefix, and an IPv6 address either a host prefix or that of its subnet', () => {
  for (const [written, assigned] of [
    ['192.0.2.10/8', '192.0.2.10/32'],
    ['192.0.2.10/24', '192.0.2.10/32'],
    ['192.0.2.10/32', '192.0.2.10/32'],
    ['2001:db8::10/32', '2001:db8::10/64'],
    ['2001:db8::10/128', '2001:db8::10/128'],
  ] as const) {
    const placement = placeAddresses({ addresses: [written] }, LOCAL);
    assert.ok('addresses' in placement);
    assert.equal(placement.addresses[0].cidr, assigned);
  }
});

test('an address of another subnet needs a named interface that has an address of its family', () => {
  const addresses = ['203.0.113.5/29'];
  assert.deepEqual(placeAddresses({ addresses, interface: 'eth0' }, LOCAL), {
    addresses: [{ device: 'eth0', cidr: addresses[0] }],
    source: '198.51.100.1/24',
  });
  for (const device of [undefined, 'eth2', 'eth9'])
    assert.deepEqual(placeAddresses({ addresses, interface: device }, LOCAL), { unplaced: addresses[0] });
});

test('only host addresses with a prefix are accepted', () => {
  const isValidAddress = (address: string): boolean =>
    serviceSettings.safeParse({ addresses: [address] }).success;
  for (const address of ['192.0.2.10/24', '192.0.2.0/32', '10.0.1.255/16', 'fd00::1/64'])
    assert.ok(isValidAddress(address), address);
  const rejected = `192.0.2.10 192.0.2.10/0 192.0.2.10/33 192.0.2.0/24 192.0.2.255/24 127.0.0.2/8 224.0.0.18/24
    ::1/128 ::/64 fe80::1/64 ff02::12/64 ::ffff:192.0.2.1/128 fd00::1%eth0/64 example.org/24`;
  for (const address of rejected.split(/\s+/)) assert.ok(!isValidAddress(address), address);
});

test('a healthier gateway always wins, and the holder wins among equals', () => {
  const healthLevels = ['ready', 'degraded', 'not-ready'] as const;
  for (const [index, health] of healthLevels.entries()) {
    assert.ok(vrrpPriority(health, true, 1) > vrrpPriority(health, false, 200));
    for (const worse of healthLevels.slice(index + 1))
      assert.ok(vrrpPriority(health, false, 1) > vrrpPriority(worse, true, 200));
  }
});
