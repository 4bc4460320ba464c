/**
 * A realistic Active Directory domain, served by Samba.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { keySourceSchema } from '#domain/pki/partners/key-search.ts';
import { directorySchema } from '#domain/users/directories.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import type { DirectoryService } from '#node/admin/features/users/directory/directory-service.ts';
import { directoryService } from '#node/admin/features/users/directory/directory-service.ts';
import type {
  CertificatesPreview,
  ImportPreview,
} from '#node/admin/features/users/directory/directory-types.ts';
import { entriesToLdif } from '#node/admin/features/users/directory/exported-entries.ts';
import {
  type ServerRequest,
  searchServer,
  toDirectoryServer,
} from '#node/admin/features/users/directory/read-server.ts';
import { directoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import { findDirectoryProblems } from '#node/admin/features/users/directory-sync/directory-problems.ts';
import { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import { querySource } from '#node/pki/key-search/sources.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { modifyDirectory, searchDirectory } from '#node/platform/fetch/directory.ts';
import type {
  DirectoryChangeResult,
  DirectoryModifyRequest,
  DirectoryResult,
  DirectorySearch,
  FetchPort,
} from '#node/platform/fetch/port.ts';
import { AD_ADMIN, AD_BASE, type Samba, startSamba } from '#test/support/gateway/samba.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { DAY, root, userCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const STAFF = `OU=Staff,${AD_BASE}`;
const MEMBER_COUNT = 350; // Requested 100 at a time; Active Directory returns 1,500 at a time.
const ALICE = 'alice@example.org';
const FOREIGN = 'S-1-5-21-1-2-3-1105';

const entry = (dn: string, ...lines: string[]): string => `dn: ${dn}\n${lines.join('\n')}\n\n`;
/** The encoding of `unicodePwd`. */
const password = (text: string): string =>
  `unicodePwd:: ${Buffer.from(`"${text}"`, 'utf16le').toString('base64')}`;
const user = (rdn: string, account: string, ...lines: string[]): string =>
  entry(`CN=${rdn},${STAFF}`, 'objectClass: user', `sAMAccountName: ${account}`, ...lines);
const group = (rdn: string, account: string, ...members: string[]): string =>
  entry(
    `CN=${rdn},${STAFF}`,
    'objectClass: group',
    `sAMAccountName: ${account}`,
    ...members.map((name) => `member: ${name.startsWith('<') ? name : `CN=${name},${STAFF}`}`),
  );

const addresses = (...values: string[]): string[] => values.map((address) => `proxyAddresses: ${address}`);
/** Another CA has issued a certificate to Alice. */
const validity = { notBefore: Date.now() - DAY, notAfter: Date.now() + DAY };
const OTHER_CA_CERTIFICATE = Buffer.from(
  userCertificate(root({ name: 'Company CA', ...validity }), {
    name: 'Alice',
    mail: [ALICE],
    usage: ['keyAgreement'],
    ...validity,
  }).certificate.der,
);
const memberNames = Array.from({ length: MEMBER_COUNT }, (_, n) => `c${n}`);
const LDIF = [
  entry(STAFF, 'objectClass: organizationalUnit'),
  user(
    'Müller\\, Zoë (R&D \\"7\\" * \\\\ \\; | #1)',
    'zoe',
    'mail: zoe.old@ad.example',
    ...addresses(
      'smtp:z@ad.example',
      'SMTP:Zoe@ad.example',
      'sip:zoe@ad.example',
      'X400:C=DE;A= ;P=AD;S=Zoe;',
    ),
    'department: R&D',
  ),
  user('Login Only', 'login', 'userPrincipalName: login@ad.example'),
  user('Left', 'left', 'mail: left@ad.example', 'userAccountControl: 514', password('Passw0rd-left')),
  user('New', 'new', 'userAccountControl: 512', 'pwdLastSet: 0', password('Passw0rd-new')),
  user(
    'Alice',
    'alice',
    `mail: ${ALICE}`,
    'userAccountControl: 544',
    `userCertificate:: ${OTHER_CA_CERTIFICATE.toString('base64')}`,
  ),
  user('Reader', 'reader', 'userAccountControl: 512', password('Passw0rd-reader')),
  entry(`CN=PC7,${STAFF}`, 'objectClass: computer', 'sAMAccountName: PC7$', 'mail: pc7@ad.example'),
  entry(`CN=Partner,${STAFF}`, 'objectClass: contact', 'mail: partner@partner.example'),
  ...memberNames.map((name) => entry(`CN=${name},${STAFF}`, 'objectClass: contact')),
  group('All', 'all', ...memberNames),
  group('Ärzte\\, Süd | Nord\\; (A*)', 'doctors', 'Müller\\, Zoë (R&D \\"7\\" * \\\\ \\; | #1)', 'Partner'),
  group('Clinic', 'clinic', 'Ärzte\\, Süd | Nord\\; (A*)'),
  group('House', 'house', 'Clinic', `<SID=${FOREIGN}>`),
].join('');

let samba: Samba;
let gateway: RealParts;
let directory: DirectoryService;
before(async () => {
  [samba, gateway] = await Promise.all([startSamba(LDIF), realParts()]);
  const fetch = { searchDirectory: search, modifyDirectory: modify };
  directory = directoryService({
    ...gateway.parts,
    fetch,
    directoryCache: createDirectoryCache({ ...gateway.parts, fetch }),
  });
});
after(() => Promise.all([samba?.stop(), gateway?.stop()]));

const loopback = parseAllowedRanges(['127.0.0.0/8']);
const search = (ldapRequest: DirectorySearch): Promise<DirectoryResult> =>
  searchDirectory(ldapRequest, loopback);
const modify = (ldapRequest: DirectoryModifyRequest): Promise<DirectoryChangeResult> =>
  modifyDirectory(ldapRequest, loopback);

const buildRequest = (overrides: Partial<ServerRequest> = {}): ServerRequest => ({
  server: samba.secureUrl,
  startTls: false,
  authority: samba.certificate,
  user: AD_ADMIN,
  follow: [],
  base: '',
  filter: '',
  what: 'people',
  columns: [],
  ...overrides,
});

async function readAndImport(overrides: Partial<ServerRequest> = {}): Promise<ImportPreview> {
  const ldapRequest = buildRequest(overrides);
  const { file: bytes } = await directory.read(ldapRequest);
  const file = { bytes, encoding: null, columns: ldapRequest.columns };
  return directory.import({ ...file, list: '', isPartial: false, confirmed: true }, gateway.asActor('uwe'));
}

describe('an Active Directory domain', () => {
  it('yields users by primary address, with their aliases and primary group, and no computers', async () => {
    const { added, problems } = await readAndImport();
    assert.deepEqual(problems.first, []);
    assert.deepEqual(added.first.toSorted(), [
      ALICE,
      'left@ad.example',
      'partner@partner.example',
      'zoe@ad.example',
    ]);
    const doctors = 'Ärzte, Süd | Nord; (A*)';
    for (const address of ['zoe@ad.example', 'z@ad.example', 'zoe.old@ad.example'])
      assert.deepEqual(await directory.about({ address }), {
        attributes: { department: ['R&D'] },
        groups: ['Domain Users', doctors],
      });
  });

  it('yields nested groups, and reports members from another forest until that is read too', async () => {
    const groups = { what: 'groups', base: STAFF } as const;
    const { problems } = await readAndImport(groups);
    assert.deepEqual(
      problems.first.map(({ message }) => message),
      [`no user is known as ${FOREIGN}; import the user list first`],
    );
    const { groups: found } = await directory.about({ address: 'zoe@ad.example' });
    assert.deepEqual(found, ['Clinic', 'Domain Users', 'House', 'Ärzte, Süd | Nord; (A*)']);
    const other = `mail,objectSid\nana@forest.example,${FOREIGN}\n`;
    const list = { bytes: Buffer.from(other), encoding: null, columns: [], list: 'forest', isPartial: false };
    await directory.import({ ...list, confirmed: false }, gateway.asActor('uwe'));
    assert.deepEqual((await readAndImport(groups)).problems.first, []);
    assert.deepEqual((await directory.about({ address: 'ana@forest.example' })).groups, ['House']);
  });

  it('treats the sign-in name as an address only if configured to', async () => {
    const { added, gone } = await readAndImport({ columns: ['userPrincipalName'] });
    assert.deepEqual(added.first, ['login@ad.example']);
    assert.equal(gone.count, 0);
  });

  it('yields all members of a group that is returned in ranges, including nested members', async () => {
    const limits = { timeoutMs: 20_000, bytesMax: 10_000_000, entriesMax: 1000 };
    const { server, authority: ca, user } = buildRequest();
    const common = {
      server,
      trust: ca!,
      user: user!,
      base: AD_BASE,
      scope: 'sub',
      ...limits,
    } as const;
    const result = await search({
      ...common,
      filter: '(|(cn=All)(cn=Clinic))',
      attributes: ['member;range=0-99'],
    });
    assert.ok(result.kind === 'ok', JSON.stringify(result));
    const sizes = result.entries.map(({ attributes }) => new Set(attributes.member?.map(String)).size);
    assert.deepEqual(new Set(sizes), new Set([1, MEMBER_COUNT]));
    const below = '(memberOf:1.2.840.113556.1.4.1941:=CN=House,OU=Staff,DC=ad,DC=example)';
    const inside = await search({ ...common, filter: `(&(mail=zoe*)${below})`, attributes: ['mail'] });
    assert.equal(inside.kind === 'ok' && inside.entries.length, 1, JSON.stringify(inside));
  });

  it('can be read through its global catalogue, and with StartTLS', async () => {
    for (const overrides of [{ server: samba.globalCatalogue }, { server: samba.url, startTls: true }])
      assert.ok((await directory.read(buildRequest(overrides))).file.length > 0);
  });

  it('explains why a bind is rejected', async () => {
    const assertReadRejected = (overrides: Partial<ServerRequest>, message: RegExp): Promise<void> =>
      assert.rejects(directory.read(buildRequest(overrides)), { message });
    await assertReadRejected({ server: samba.url }, /TLS: use ldaps/);
    const bindAs = (name: string, secret: string) => ({
      user: { dn: `${name}@ad.example`, password: secret },
    });
    await assertReadRejected(bindAs('administrator', 'wrong'), /wrong user or password/);
    await assertReadRejected(bindAs('left', 'Passw0rd-left'), /this account is disabled/);
    await assertReadRejected(bindAs('new', 'Passw0rd-new'), /has to change its password first/);
  });
});

/** Samba lacks Exchange and its attributes. */
describe('Exchange mailboxes', () => {
  it('include users and shared mailboxes, but not rooms or system mailboxes', async () => {
    const kinds = { jo: '1', info: '34359738368', room: '16', beamer: '17179869184', health: '549755813888' };
    const entries = Object.entries(kinds).map(([name, kind]) => {
      const attributes = { mail: `${name}@ad.example`, msexchrecipienttypedetails: kind };
      const bytes = Object.entries(attributes).map(([key, value]) => [key, [Buffer.from(value)]]);
      return { dn: `CN=${name},${AD_BASE}`, attributes: Object.fromEntries(bytes) };
    });
    const fetch = { searchDirectory: async () => ({ kind: 'ok', entries }) as const };
    const result = await searchServer(fetch, buildRequest({ base: AD_BASE }));
    const file = entriesToLdif(
      result.kind === 'ok' ? result.entries : [],
      'people',
      [],
      gateway.parts.models.directory,
    );
    const preview = await directory.preview({
      bytes: file,
      encoding: null,
      columns: [],
      list: 'exchange',
      isPartial: false,
    });
    assert.deepEqual(preview.added.first, ['jo@ad.example', 'info@ad.example']);
    assert.deepEqual(preview.leftOut, []);
  });
});

describe("users' certificates in Active Directory", () => {
  const keys = { openToken: async () => Buffer.from(AD_ADMIN.password) };
  /** Looks Alice up as a gateway or Outlook would. Returns how many certificates are from the other CA, and how many from ours. */
  async function countPublishedCertificates(): Promise<{ otherCa: number; ours: number }> {
    const { server, authority } = buildRequest();
    const user = { dn: AD_ADMIN.dn, password: 'token' };
    const source = keySourceSchema.parse({ name: 'ad', kind: 'ldap', server, authority, user });
    const fetch = { searchDirectory: search } as FetchPort;
    const result = await querySource(source, keys, { fetch, address: ALICE, timeoutMs: 10_000 });
    assert.equal(result.kind, 'success');
    const certificates = result.kind === 'success' ? result.found.certificates : [];
    const gatewayFiles = certificates.filter((file) => !OTHER_CA_CERTIFICATE.equals(file));
    return {
      otherCa: certificates.length - gatewayFiles.length,
      ours: gatewayFiles.flatMap((file) => readCertificateFile(file)).length,
    };
  }
  function gatewayCertificate(): Uint8Array {
    const { users, certificates } = gateway.parts.models;
    return fromBase64Url(
      certificates.get(users.findEnrolled(ALICE)!.smime!.encryption.certificate)!.facts.der,
    );
  }
  const request = (overrides: Partial<ServerRequest> = {}) => ({
    ...buildRequest(overrides),
    alsoSmime: false,
  });
  const counts = ({ added, removed, refused }: CertificatesPreview) => ({
    added: added.count,
    removed: removed.count,
    refused: refused.count,
  });

  it('are previewed, written once and found there, and other certificates are kept', async () => {
    await certificatesService(gateway.parts).createKeys(
      { address: ALICE, technology: 'smime' },
      gateway.asActor('uwe'),
    );
    assert.deepEqual((await directory.certificates(request())).added.first, [ALICE]);
    assert.deepEqual(await countPublishedCertificates(), { otherCa: 1, ours: 0 });
    const reader = { dn: 'reader@ad.example', password: 'Passw0rd-reader' };
    const asReader = await directory.writeCertificates(request({ user: reader }), gateway.asActor('uwe'));
    assert.match(
      asReader.refused.first.join(),
      /alice@example.org: this user has insufficient access rights/,
    );
    assert.deepEqual(counts(await directory.writeCertificates(request(), gateway.asActor('uwe'))), {
      added: 1,
      removed: 0,
      refused: 0,
    });
    assert.deepEqual(await countPublishedCertificates(), { otherCa: 1, ours: 1 });
    assert.deepEqual(counts(await directory.writeCertificates(request(), gateway.asActor('uwe'))), {
      added: 0,
      removed: 0,
      refused: 0,
    });
    const events = await gateway.parts.ledger.readStream('directory-certificates');
    assert.deepEqual(
      events.map(({ kind }) => kind),
      ['DirectoryCertificatesWritten'],
    );
  });

  it('are also written to the attribute that Outlook prefers, with their chain', async () => {
    const withSmimeAttribute = { ...request(), alsoSmime: true };
    assert.deepEqual(counts(await directory.writeCertificates(withSmimeAttribute, gateway.asActor('uwe'))), {
      added: 1,
      removed: 0,
      refused: 0,
    });
    assert.deepEqual(counts(await directory.writeCertificates(withSmimeAttribute, gateway.asActor('uwe'))), {
      added: 0,
      removed: 0,
      refused: 0,
    });
    assert.ok((await countPublishedCertificates()).ours > 2);
  });

  it('are written at each synchronisation, and never read back as mail client certificates', async () => {
    const { models } = gateway.parts;
    const fetch = { searchDirectory: search, modifyDirectory: modify, exchange: () => assert.fail() };
    const directories = directoriesService({ ...gateway.parts, fetch, readScheduler: createReadScheduler() });
    const { server, authority } = buildRequest();
    const set = (overrides: object) => {
      const given = { name: 'AD', servers: [server], authority, user: AD_ADMIN, readsCertificates: true };
      const settings = directorySchema.parse({ ...given, publishes: 'outlook', ...overrides });
      return directories.set({ settings }, gateway.asActor('uwe'));
    };
    const sync = () => directories.sync({ name: 'AD', confirmed: true }, gateway.asActor('uwe'));
    const listProblemCodes = () =>
      findDirectoryProblems(models.directories.all(), Date.now()).map(({ code }) => code);
    const values = [{ attribute: 'userCertificate', add: [], remove: [gatewayCertificate()] }];
    await modify({ ...toDirectoryServer(buildRequest()), changes: [{ dn: `CN=Alice,${STAFF}`, values }] });
    await assert.rejects(set({ servers: [samba.url] }), /requires a bind user and either ldaps/);
    await set({ user: { dn: 'reader@ad.example', password: 'Passw0rd-reader' } });
    assert.deepEqual((await directories.preview({ name: 'AD' })).published?.added.first, [ALICE]);
    assert.deepEqual(counts((await sync()).published!), { added: 1, removed: 0, refused: 1 });
    assert.deepEqual(listProblemCodes(), ['directory-unwritten']);
    await set({});
    assert.deepEqual(counts((await sync()).published!), { added: 1, removed: 0, refused: 0 });
    assert.deepEqual(listProblemCodes(), []);
    const { published, certificates } = await sync();
    assert.deepEqual(counts(published!), { added: 0, removed: 0, refused: 0 });
    assert.equal(certificates?.passedOver.count, 0);
    assert.deepEqual(models.clientCertificates.listByAddress(ALICE, models.directory), [
      readCertificate(OTHER_CA_CERTIFICATE).sha256,
    ]);
  });

  it('are removed when they have expired', async () => {
    gateway.advance(5 * 365 * DAY);
    assert.deepEqual(counts(await directory.writeCertificates(request(), gateway.asActor('uwe'))), {
      added: 0,
      removed: 1,
      refused: 0,
    });
    assert.deepEqual(await countPublishedCertificates(), { otherCa: 1, ours: 0 });
  });

  it('are never written without TLS', async () => {
    const { server: _, ...rest } = buildRequest();
    const result = await modify({
      ...rest,
      server: samba.url,
      changes: [],
    } as unknown as DirectoryModifyRequest);
    assert.equal(result.kind, 'refused');
  });
});
