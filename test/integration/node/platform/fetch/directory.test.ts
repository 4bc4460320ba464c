/** LDAP queries against a real OpenLDAP. */
import assert from 'node:assert/strict';
import { createServer, type Server, type Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { getFromDirectory, searchDirectory } from '#node/platform/fetch/directory.ts';
import { parseLdapUrl } from '#node/platform/fetch/ldap-url.ts';
import { LDAP_ADMIN, LDAP_BASE, type Slapd, startSlapd, userLdif } from '#test/support/gateway/slapd.ts';
import { DAY, root, userCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { makeCrl } from '#test/support/node/formats/crypto/x509/build-crl.ts';

const loopback = parseAllowedRanges(['127.0.0.0/8']);
const limits = { timeoutMs: 5000, bytesMax: 1_000_000 };
const nowMs = Math.floor(Date.now() / 1000) * 1000;
const validity = { notBefore: nowMs - DAY, notAfter: nowMs + DAY };
const ca = root({ name: 'My CA', ...validity });
const crlDer = Buffer.from(makeCrl(ca, { thisUpdateMs: nowMs - DAY }));
const certificates = ['one', 'two'].map((name) => {
  return Buffer.from(
    userCertificate(ca, { name, mail: ['bob@partner.example'], ...validity }).certificate.der,
  );
});
let slapd: Slapd;

before(async () => {
  slapd = await startSlapd();
  slapd.add(userLdif('Bob', 'bob@partner.example', certificates));
  const crl = `certificateRevocationList;binary:: ${crlDer.toString('base64')}`;
  slapd.add(`dn: cn=My CA,${LDAP_BASE}\nobjectClass: cRLDistributionPoint\ncn: My CA\n${crl}\n`);
});
after(() => slapd?.stop());

const searchForBob = {
  base: LDAP_BASE,
  scope: 'sub',
  filter: '(mail=bob@partner.example)',
  attributes: ['userCertificate;binary', 'mail'],
  entriesMax: 10,
} as const;

describe('a directory search', () => {
  it('returns all values as bytes', async () => {
    const toSortedHex = (values: readonly Uint8Array[]): string[] =>
      values.map((value) => Buffer.from(value).toString('hex')).sort();
    for (const name of ['userCertificate;binary', 'userCertificate']) {
      const query = { server: slapd.url, ...searchForBob, ...limits, attributes: [name, 'mail'] };
      const result = await searchDirectory(query, loopback);
      const [entry] = result.kind === 'ok' ? result.entries : [];
      const { usercertificate = [], mail = [] } = entry?.attributes ?? {};
      assert.deepEqual(toSortedHex(usercertificate), toSortedHex(certificates), name);
      assert.equal(Buffer.from(mail[0] ?? []).toString(), 'bob@partner.example');
    }
  });

  it('accepts filter characters both literally and as escaped bytes', async () => {
    slapd.add(userLdif('Zürich', 'zurich@partner.example', []));
    for (const filter of ['(cn=Zürich)', '(cn=Z\\c3\\bcrich)', '(cn=Z\\C3\\BCr*)']) {
      const result = await searchDirectory(
        { server: slapd.url, ...searchForBob, ...limits, filter },
        loopback,
      );
      assert.equal(result.kind === 'ok' && result.entries.length, 1, filter);
    }
  });

  it('binds if configured to, and reports a rejected bind', async () => {
    const query = { server: slapd.url, ...searchForBob, ...limits };
    assert.equal((await searchDirectory({ ...query, user: LDAP_ADMIN }, loopback)).kind, 'ok');
    const wrongPassword = { ...LDAP_ADMIN, password: 'wrong' };
    const result = await searchDirectory({ ...query, user: wrongPassword }, loopback);
    assert.equal(result.kind, 'failed');
  });

  it('uses implicit TLS or StartTLS with a server whose certificate is trusted', async () => {
    const { url, secureUrl, certificate } = slapd;
    for (const connection of [{ server: secureUrl }, { server: url, startTls: true }]) {
      const query = { ...searchForBob, ...limits, ...connection };
      const result = await searchDirectory({ ...query, trust: certificate }, loopback);
      assert.equal(result.kind === 'ok' && result.entries.length, 1, JSON.stringify(result));
      assert.equal((await searchDirectory(query, loopback)).kind, 'failed');
    }
  });

  it('accepts a filter with spaces between its parts', async () => {
    const filter = ' (& (cn=Bob) (| (mail=bob@partner.example) (cn=My CA) ) ) ';
    const result = await searchDirectory({ server: slapd.url, ...searchForBob, ...limits, filter }, loopback);
    assert.equal(result.kind === 'ok' && result.entries.length, 1, JSON.stringify(result));
  });

  it('returns no more entries than the limit', async () => {
    for (const name of ['Ann', 'Ben']) slapd.add(userLdif(name, 'team@partner.example', []));
    const query = { server: slapd.url, ...searchForBob, ...limits, filter: '(mail=team@*)', entriesMax: 1 };
    const result = await searchDirectory(query, loopback);
    assert.equal(result.kind === 'ok' && result.entries.length, 1, JSON.stringify(result));
  });

  it('connects to no private address that is not allowed', async () => {
    const result = await searchDirectory({ server: slapd.url, ...searchForBob, ...limits }, null);
    assert.equal(result.kind, 'refused');
    const byHostName = slapd.url.replace('127.0.0.1', 'localhost');
    assert.equal(
      (await searchDirectory({ server: byHostName, ...searchForBob, ...limits }, null)).kind,
      'refused',
    );
  });

  it('fails if the response is too large', async () => {
    const result = await searchDirectory(
      { server: slapd.url, ...searchForBob, ...limits, bytesMax: 50 },
      loopback,
    );
    assert.equal(result.kind, 'too-large');
  });

  it('times out if the server is silent', async () => {
    const sockets: Socket[] = [];
    const silent: Server = createServer((socket) => void sockets.push(socket)).listen(0, '127.0.0.1');
    await new Promise((resolve) => silent.once('listening', resolve));
    const { port } = silent.address() as { port: number };
    const query = { ...searchForBob, ...limits, server: `ldap://127.0.0.1:${port}`, timeoutMs: 200 };
    assert.equal((await searchDirectory(query, loopback)).kind, 'timeout');
    for (const socket of sockets) socket.destroy();
    silent.close();
  });
});

describe('the LDAP URL of a CRL', () => {
  it('returns the CRL, in the forms that Windows and others write', async () => {
    for (const attribute of ['certificateRevocationList;binary', 'certificaterevocationlist']) {
      const url = `${slapd.url}/CN=My%20CA,${LDAP_BASE}?${attribute}?base?objectClass=cRLDistributionPoint`;
      const result = await getFromDirectory({ url, ...limits }, loopback);
      assert.deepEqual(result.kind === 'ok' && Buffer.from(result.bytes), crlDer, JSON.stringify(result));
    }
  });

  it('is rejected without a server or an attribute, or with invalid percent-encoding', () => {
    assert.equal(parseLdapUrl('ldap:///CN=My%20CA?certificateRevocationList?base'), null);
    assert.equal(parseLdapUrl('ldap://directory.example/CN=My%20CA'), null);
    assert.equal(parseLdapUrl('ldap://directory.example/CN=%ZZ?a'), null);
  });
});
