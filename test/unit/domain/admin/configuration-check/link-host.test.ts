/** Finding portal and webmail URLs that recipients cannot use. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findLinkProblem } from '#domain/admin/configuration-check/link-host.ts';

const HOSTS: Readonly<Record<string, string>> = {
  loopback: `127.0.0.1:8445 127.8.9.10 127.1 2130706433 0x7f.1 0177.0.0.1 localhost LOCALHOST. mail.localhost
    localhost.localdomain [::1] [0:0:0:0:0:0:0:1] [::ffff:127.0.0.1] 0.0.0.0 0 [::]`,
  private: `10.1.2.3 172.16.0.1 172.31.255.254 192.168.1.10 169.254.1.1 100.64.0.1 [fe80::1] [fd00::25]
    [::ffff:10.0.0.1]`,
  internal: 'webmail webmail. webmail:8443 mail.local mail.clinic.internal mail.lan mail.home.arpa %%',
  example: 'example.org mail.example.com mail.example.net clinic.example mail.test 192.0.2.7 [2001:db8::1]',
  public: `secure.clinic.de secure.clinic.de.:8443/mail localhost.clinic.de 127.clinic.de counterexample.org
    example.org.uk local.nl 172.32.0.1 100.128.0.1 [2a01:4f8::1]`,
};

for (const [problem, hosts] of Object.entries(HOSTS)) {
  it(`recognises ${problem} hosts in any spelling`, () => {
    for (const host of hosts.split(/\s+/))
      assert.equal(findLinkProblem(`https://${host}`) ?? 'public', problem, host);
  });
}

it('reports plain HTTP, unless the host is the greater problem', () => {
  assert.equal(findLinkProblem('http://secure.clinic.de/'), 'http');
  assert.equal(findLinkProblem('http://127.0.0.1:8445/'), 'loopback');
});
