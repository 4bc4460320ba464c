/** What `cluster init --address` says about the address and its name. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { checkServiceName, placeInSubnet } from '#node/admin/cli/commands/cluster-init-address.ts';

it('names the option if the address cannot be assigned', () => {
  const subnets = ['192.0.2.10/24'];
  assert.equal(placeInSubnet('192.0.2.20', subnets).cidr, '192.0.2.20/24');
  for (const address of ['192.0.2.255', '192.0.2.0', '192.0.2.20/33', '192.0.2.20/255.255.255.0'])
    assert.throws(() => placeInSubnet(address, subnets), /--address must be a host address/, address);
});

it('warns, and does not refuse, if the name does not resolve to this address alone', () => {
  const check = (...resolved: string[]) => checkServiceName('mail.example.org', resolved, '192.0.2.20/24');
  assert.deepEqual(check('192.0.2.20', '2001:db8::20'), []);
  for (const resolved of [[], ['192.0.2.10'], ['192.0.2.10', '192.0.2.20'], ['2001:db8::20']])
    assert.equal(check(...resolved)[0]?.isBlocking, false, resolved.join());
  assert.match(check('192.0.2.10')[0]?.text ?? '', /resolves to 192\.0\.2\.10 .* reach 192\.0\.2\.20 /);
});
