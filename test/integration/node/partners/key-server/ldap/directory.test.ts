/** The LDAP key server, queried by OpenLDAP, GnuPG and a library. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { Client } from 'ldapts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import {
  type ProgramResult,
  type RunningDirectory,
  runningDirectory,
  runProgram,
} from '#test/support/node/partners/key-server/ldap/running-directory.ts';
import {
  ALICE,
  BERT,
  type PublishedUsers,
  publishedUsers,
} from '#test/support/node/partners/key-server/published-users.ts';

/** RFC 4511 §4.1.9. The OpenLDAP tools exit with the result code. */
const RESULT = {
  protocolError: 2,
  sizeLimitExceeded: 4,
  adminLimitExceeded: 11,
  unavailableCriticalExtension: 12,
  invalidCredentials: 49,
  unwillingToPerform: 53,
};

let users: PublishedUsers;
let directory: RunningDirectory;
before(async () => {
  users = await publishedUsers();
  directory = await runningDirectory(users.keys);
});
after(async () => {
  await directory?.stop();
  await users?.gateway.stop();
});

const url = (): string => `ldap://127.0.0.1:${directory.port}`;
const ldapsearch = (...args: string[]): Promise<ProgramResult> =>
  runProgram('ldapsearch', ['-x', '-LLL', '-H', url(), ...args]);
/** The addresses of the entries that a filter finds, under any base. */
async function searchAddresses(filter: string, base = ''): Promise<string[]> {
  const { output } = await ldapsearch('-b', base, filter, 'mail');
  return [...output.matchAll(/^mail: (.*)$/gm)].map(([, address]) => address as string);
}

describe('the directory', () => {
  it('returns certificates for the queries that mail clients send', async () => {
    const filters = [
      `(mail=${ALICE})`,
      '(mail=Alice@Example.ORG)',
      `(|(mail=${ALICE})(cn=${ALICE}))`,
      // Outlook and Thunderbird, when the whole address was typed.
      `(&(mail=*)(|(mail=${ALICE}*)(|(cn=${ALICE}*)(|(sn=${ALICE}*)(givenName=${ALICE}*)))))`,
      `(|(displayName=*${ALICE}*)(mail=*${ALICE}*))`,
      `(&(objectClass=inetOrgPerson)(rfc822Mailbox=${ALICE}))`,
    ];
    for (const filter of filters) assert.deepEqual(await searchAddresses(filter), [ALICE], filter);
    const { output } = await ldapsearch('-b', '', `(mail=${ALICE})`, 'userCertificate;binary', 'cn');
    const published = await users.keys.findByAddress({ address: ALICE });
    const values = [...output.replace(/\n /g, '').matchAll(/^userCertificate;binary:: (.*)$/gm)];
    assert.deepEqual(
      values.map(([, value]) => value),
      published?.certificates.map(({ der }) => Buffer.from(der).toString('base64')),
    );
    assert.match(output, /^cn: Alice Adams$/m);
    assert.doesNotMatch(output, /^pgp/im);
  });

  it('finds users under any base, and each entry by its name', async () => {
    for (const base of ['o=keys', 'dc=example,dc=org', 'ou=People,o=Example\\, Inc.'])
      assert.deepEqual(await searchAddresses(`(mail=${ALICE})`, base), [ALICE]);
    const { output } = await ldapsearch('-b', `mail=${ALICE},o=keys`, '-s', 'base', 'cn');
    assert.match(output, /^dn: mail=alice@example\.org,o=keys\ncn: Alice Adams$/m);
  });

  it('finds nobody without a full address', async () => {
    const filters = [
      '(objectClass=*)',
      '(mail=*)',
      '(mail=a*)',
      '(mail=*@example.org)',
      '(cn=Alice Adams)',
      '(sn=Adams)',
    ];
    filters.push(
      `(!(mail=${ALICE}))`,
      '(mail>=a)',
      '(mail=no@example.org)',
      `(&(mail=${ALICE})(mail=${BERT}))`,
    );
    for (const filter of filters) assert.deepEqual(await searchAddresses(filter), [], filter);
  });

  it("answers a query for several users, up to 20 addresses and the client's size limit", async () => {
    assert.deepEqual(await searchAddresses(`(|(mail=${ALICE})(mail=${BERT})(mail=no@example.org))`), [
      ALICE,
      BERT,
    ]);
    const many = Array.from({ length: 21 }, (_, i) => `(mail=p${i}@example.org)`).join('');
    const { code, output } = await ldapsearch('-b', '', `(|${many})`);
    assert.equal(code, RESULT.adminLimitExceeded, output);
    assert.match(output, /at most 20 addresses/);
    assert.equal(
      (await ldapsearch('-b', '', '-z', '1', `(|(mail=${ALICE})(mail=${BERT}))`)).code,
      RESULT.sizeLimitExceeded,
    );
  });

  it('serves its root DSE, its schema and its base entry', async () => {
    const root = await ldapsearch('-b', '', '-s', 'base');
    assert.match(root.output, /^namingContexts: o=keys$/m);
    assert.match((await ldapsearch('-b', 'cn=Subschema', '-s', 'base')).output, /^objectClasses: /m);
    assert.match((await ldapsearch('-b', 'o=keys', '-s', 'base')).output, /^dn: o=keys$/m);
  });

  it('supports implicit TLS and StartTLS', async () => {
    const env = { LDAPTLS_CACERT: directory.authority };
    const queryArgs = ['-b', '', `(mail=${ALICE})`, 'mail'];
    const startTls = await runProgram('ldapsearch', ['-x', '-LLL', '-ZZ', '-H', url(), ...queryArgs], env);
    const implicitTls = await runProgram(
      'ldapsearch',
      ['-x', '-LLL', '-H', `ldaps://127.0.0.1:${directory.tlsPort}`, ...queryArgs],
      env,
    );
    for (const { output } of [startTls, implicitTls]) assert.match(output, /^mail: alice@example\.org$/m);
  });

  it('rejects passwords, changes and unsupported requests with the matching result codes', async () => {
    const results = {
      'name and password': [await ldapsearch('-D', 'cn=admin', '-w', 'x'), RESULT.invalidCredentials],
      'version 2': [await ldapsearch('-P', '2', '-b', '', `(mail=${ALICE})`), RESULT.protocolError],
      'a critical control': [
        await ldapsearch('-E', '!sss=cn', '-b', '', `(mail=${ALICE})`),
        RESULT.unavailableCriticalExtension,
      ],
      delete: [
        await runProgram('ldapdelete', ['-x', '-H', url(), `mail=${ALICE},o=keys`]),
        RESULT.unwillingToPerform,
      ],
      rename: [
        await runProgram('ldapmodrdn', ['-x', '-H', url(), `mail=${ALICE},o=keys`, 'cn=x']),
        RESULT.unwillingToPerform,
      ],
      compare: [
        await runProgram('ldapcompare', ['-x', '-H', url(), `mail=${ALICE},o=keys`, 'cn:x']),
        RESULT.unwillingToPerform,
      ],
    } as const;
    for (const [what, [{ code, output }, expectedCode]] of Object.entries(results))
      assert.equal(code, expectedCode, `${what}: ${output}`);
  });

  it('works with a library that keeps its connection and requests paged results', async () => {
    const client = new Client({ url: url(), timeout: 10_000 });
    await client.bind('', '');
    for (const address of [ALICE, BERT, ALICE]) {
      const options = { filter: `(mail=${address})`, attributes: ['mail'], paged: true };
      const { searchEntries } = await client.search('dc=example,dc=org', options);
      assert.deepEqual(searchEntries, [{ dn: `mail=${address},dc=example,dc=org`, mail: address }]);
    }
    await client.startTLS({ ca: readFileSync(directory.authority), servername: 'localhost' });
    assert.equal((await client.search('', { filter: `(mail=${ALICE})` })).searchEntries.length, 1);
    await client.unbind();
  });

  it('gives GnuPG its keys, by address, fingerprint and key id', async () => {
    const gnupg = new Gnupg('gpg');
    const gpg = (...args: string[]): Promise<ProgramResult> =>
      runProgram('gpg', ['--homedir', gnupg.home, '--batch', '--no-tty', '--keyserver', url(), ...args]);
    try {
      const { openPgp } = users.models.users.findEnrolled(ALICE) ?? assert.fail();
      const fingerprint = openPgp?.fingerprint.toUpperCase() ?? '';
      assert.match((await gpg('--search-keys', ALICE)).output, /Alice Adams <alice@example\.org>/);
      assert.match((await gpg('--recv-keys', fingerprint)).output, /imported: 1/);
      assert.match((await gpg('--recv-keys', fingerprint.slice(-16))).output, /unchanged: 1/);
      assert.match((await gpg('--search-keys', BERT)).output, /not found on keyserver/);
    } finally {
      gnupg.close();
    }
  });
});
