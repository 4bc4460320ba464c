/** How a route's server is shown. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { formatHostAndPort } from '../../../admin-ui/src/pages/mail-flow/routes/host-and-port.ts';

it('appends the port unless the host has it, and puts an IPv6 address in brackets', () => {
  for (const [host, expected] of [
    ['relay.example', 'relay.example:587'],
    ['relay.example:587', 'relay.example:587'],
    ['2001:db8::587', '[2001:db8::587]:587'],
    ['[2001:db8::1]', '[2001:db8::1]:587'],
    ['[2001:db8::1]:587', '[2001:db8::1]:587'],
  ] as const)
    assert.equal(formatHostAndPort({ host, port: 587 }), expected);
});
