/**
 * An employee joins, sends mail, changes her name and leaves, while the administrator changes only the company
 * directory.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes, X509Certificate } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { keyAssignmentDecider, keyAssignmentStream } from '#domain/pki/partners/key-assignments.ts';
import { directorySchema } from '#domain/users/directories.ts';
import { exportMany } from '#node/admin/features/pki/certificates/bulk-export.ts';
import type { DirectoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import { directoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import { planSync } from '#node/admin/features/users/directory-sync/plan-sync.ts';
import { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { PendingKeys } from '#node/mail/protect/keys/learning/pending-keys.ts';
import { createCertificateImporter } from '#node/mail/protect/keys/learning/store-certificate.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { searchDirectory } from '#node/platform/fetch/directory.ts';
import type { DirectoryEntry, DirectorySearch } from '#node/platform/fetch/port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { recordFact } from '#node/storage/pending/outbox.ts';
import { listUndecidedKeys } from '#projections/pending-keys.ts';
import { ReadModels } from '#projections/read-models.ts';
import { type SendingStage, sendingStage } from '#test/integration/node/mail/pipeline/sending-stage.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { LDAP_ADMIN, LDAP_BASE, type Slapd, startSlapd } from '#test/support/gateway/slapd.ts';
import { readByPython } from '#test/support/mail-reader.ts';
import {
  type CertificateShape,
  DAY,
  makeCertificate,
  root,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';

const bob = 'bob@partner.example';
const nina = 'nina@example.org';
const marriedAddress = 'nina.berg@example.org';
const omar = 'omar@example.org';

let sending: SendingStage;
let slapd: Slapd;
let partner: OpensslPartner;
let directories: DirectoriesService;
let requests = 0;
/** Per response that contains certificates. */
let certificateBytesMax = Number.POSITIVE_INFINITY;
let tooLargeCount = 0;

before(async () => {
  [sending, slapd] = await Promise.all([sendingStage(), startSlapd()]);
  partner = opensslPartner(bob);
  await sending.importCertificate(partner.certificate);
  const { keys } = sending.gateway.ports;
  const head = async () => ({ position: BigInt((await sending.gateway.events()).length) });
  const ledger = { ...sending.gateway.ports.ledger, head } as unknown as LedgerPort;
  directories = directoriesService({
    ledger,
    keys,
    models: sending.models,
    readScheduler: createReadScheduler(),
    nowMs: Date.now,
    layout: sending.gateway.layout,
    settings: settingsSchema.parse({}),
    log: pino({ level: 'silent' }),
    feed: {
      waitForPosition: () => sending.refresh(),
      done: new Promise(() => {}),
      stop: async () => {},
      fork: () => assert.fail(),
    },
    fetch: {
      modifyDirectory: () => assert.fail('nothing is written here'),
      exchange: () => assert.fail('only LDAP is used here'),
      async searchDirectory(search: DirectorySearch) {
        const limit = search.attributes.includes('userCertificate') ? certificateBytesMax : search.bytesMax;
        const bytesMax = Math.min(limit, search.bytesMax);
        const result = await searchDirectory({ ...search, bytesMax }, parseAllowedRanges(['127.0.0.0/8']));
        if (result.kind === 'too-large') tooLargeCount += 1;
        return result;
      },
    },
  });
});
after(async () => {
  partner?.remove();
  await slapd?.stop();
  await sending?.stop();
});

const asActor = () => ({
  actor: 'operator/uwe',
  reason: 'test',
  requestId: `${++requests}`,
  atMs: Date.now(),
});
const sync = (confirmed = false) => directories.sync({ name: 'Office', confirmed }, asActor());
const getDn = (uid: string): string => `uid=${uid},${LDAP_BASE}`;
const addUser = (uid: string): void =>
  slapd.add(
    `dn: ${getDn(uid)}\nobjectClass: inetOrgPerson\nuid: ${uid}\ncn: ${uid}\nsn: ${uid}\nmail: ${uid}@example.org\n`,
  );
const changeStaffGroup = (change: string): void =>
  slapd.modify(`dn: cn=Staff,${LDAP_BASE}\nchangetype: modify\n${change}\n`);

/** A reply from an external user whose mail client remembers the certificate from her first message. */
function encryptReply(subject: string, address: string, sha256: string): string {
  partner.file('nina.der', Buffer.from(fromBase64Url(sending.models.certificates.get(sha256)!.facts.der)));
  partner.run(['x509', '-inform', 'DER', '-in', 'nina.der', '-out', 'nina.pem']);
  const args = ['cms', '-encrypt', '-aes256', '-from', bob, '-to', address, '-subject', subject, 'nina.pem'];
  return partner.run(args, 'Content-Type: text/plain\r\n\r\nthe secret plan\r\n').toString('latin1');
}

/** Returns the text that each recipient of the reply gets. */
async function deliverReply(
  subject: string,
  address: string,
  sha256: string,
): Promise<Record<string, string>> {
  const { mails: messages } = await sending.send(
    encryptReply(subject, address, sha256),
    [address],
    bob,
    'outside',
  );
  const texts = readByPython(messages.map(({ bytes }) => bytes)).map(({ texts }) => texts.join());
  return Object.fromEntries(messages.map(({ to }, n) => [to, texts[n] ?? '']));
}

it('an employee joins, sends encrypted mail, changes her name and leaves, and her successor reads later mail', async () => {
  addUser('omar');
  slapd.add(`dn: cn=Staff,${LDAP_BASE}\nobjectClass: groupOfNames\ncn: Staff\nmember: ${getDn('omar')}\n`);
  const settings = directorySchema.parse({
    name: 'Office',
    servers: [slapd.url],
    user: LDAP_ADMIN,
    seats: { groups: ['Staff'] },
  });
  await directories.set({ settings }, asActor());
  await sync(true);

  addUser('nina');
  changeStaffGroup(`add: member\nmember: ${getDn('nina')}`);
  await sync();
  const messageFrom = (from: string) =>
    `From: ${from}\nTo: ${bob}\nSubject: [encrypt] plan\n\nthe first draft\n`;
  const first = await sending.send(messageFrom(nina), [bob], nina);
  const decrypted = partner.run(
    ['cms', '-decrypt', '-inkey', 'key.pem', '-recip', 'cert.pem'],
    first.mails[0]!.bytes,
  );
  assert.match(decrypted.toString(), /the first draft/);
  const certificate = sending.models.users.findEnrolled(nina)!.smime!.encryption.certificate;

  slapd.modify(`dn: ${getDn('nina')}\nchangetype: modify\nreplace: mail\nmail: ${marriedAddress}\n`);
  await sync();
  assert.match(
    (await deliverReply('to the new name', marriedAddress, certificate))[marriedAddress]!,
    /the secret plan/,
  );
  assert.match((await deliverReply('to the old name', nina, certificate))[nina]!, /the secret plan/);

  changeStaffGroup(`delete: member\nmember: ${getDn('nina')}`);
  await sync();
  const last = await sending.send(messageFrom(marriedAddress), [bob], marriedAddress);
  assert.equal(
    sending.models.users.findEnrolled(marriedAddress),
    null,
    'she is no longer enrolled for certificates',
  );
  assert.ok(
    last.mails.every(({ to }) => to !== bob),
    'no message is sent in her name',
  );
  await sending.appointDeputy({ address: marriedAddress, deputy: omar, keepsMail: false });
  assert.deepEqual(Object.keys(await deliverReply('after she left', marriedAddress, certificate)), [omar]);
  assert.match((await deliverReply('once more', marriedAddress, certificate))[omar]!, /the secret plan/);
});

describe('mail client certificates in the directory', () => {
  const paula = 'paula@example.org';
  const validity = { notBefore: Date.now() - 2 * DAY, notAfter: Date.now() + DAY };
  const createCertificate = (address: string, shape: CertificateShape = {}) =>
    makeCertificate({ ...validity, mail: [address], usage: ['keyAgreement'], ...shape });
  const createCertificateDer = (address: string, shape: CertificateShape = {}): Uint8Array =>
    createCertificate(address, shape).certificate.der;
  const writeCertificates = (
    uid: string,
    values: readonly Uint8Array[],
    attribute = 'userCertificate;binary',
  ): void => {
    const lines = values.map((value) => `${attribute}:: ${Buffer.from(value).toString('base64')}\n`);
    slapd.modify(`dn: ${getDn(uid)}\nchangetype: modify\nreplace: ${attribute}\n${lines.join('')}`);
  };
  const setReadsCertificates = (readsCertificates: boolean): Promise<void> => {
    const given = { name: 'Office', servers: [slapd.url], user: LDAP_ADMIN, readsCertificates };
    return directories.set({ settings: directorySchema.parse(given) }, asActor());
  };
  const previewCertificates = async () => (await directories.preview({ name: 'Office' })).certificates;
  /** Null if there is no key to encrypt to. */
  async function sendAndReceive(address: string, from = bob): Promise<Buffer | null> {
    const message = `From: ${from}\nTo: ${address}\nSubject: plan\n\nthe secret plan\n`;
    const { mails: messages } = await sending.send(
      message,
      [address],
      from,
      from === bob ? 'outside' : 'inside',
    );
    return messages.find(({ to }) => to === address)?.bytes ?? null;
  }
  async function distrust(sha256: string): Promise<void> {
    const command = { type: 'DistrustCertificate', at: Date.now() } as const;
    await execute(
      sending.gateway.ports.ledger,
      certificateDecider,
      certificateStream(sha256),
      command,
      meta(),
    );
    await sending.refresh();
  }
  let mailClient: OpensslPartner;
  let clientCertificate: Buffer;
  const decrypt = (message: Buffer | null): string =>
    mailClient.run(['cms', '-decrypt', '-inkey', 'key.pem', '-recip', 'cert.pem'], message ?? '').toString();

  before(async () => {
    mailClient = opensslPartner(paula);
    clientCertificate = new X509Certificate(mailClient.certificate).raw;
    await sending.send(`From: ${omar}\nTo: ${bob}\nSubject: [encrypt] hello\n\nhello\n`, [bob], omar);
    const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
    await sending.publish({
      rules: [
        {
          name: 'in',
          when: { direction: 'incoming' },
          passes: [{ actions: [{ ...encrypt, to: 'client' }] }],
        },
        { name: 'out', when: { always: true }, passes: [{ actions: [encrypt] }] },
      ],
    });
    for (const uid of ['paula', 'quinn', 'rosa', 'sam', '_tim']) addUser(uid);
    slapd.modify(`dn: ${getDn('paula')}\nchangetype: modify\nadd: mail\nmail: p.roth@example.org\n`);
  });
  after(() => mailClient?.remove());

  it("are imported only after an operator has enabled and previewed that, for all of the user's addresses", async () => {
    writeCertificates('paula', [clientCertificate]);
    assert.equal((await sync()).certificates, null);
    await setReadsCertificates(true);
    assert.deepEqual((await previewCertificates())?.taken.first, [paula]);
    await assert.rejects(sync(), /Review the preview/);
    assert.equal(await sendAndReceive(paula), null);
    await sync(true);
    for (const address of [paula, 'p.roth@example.org'])
      assert.match(decrypt(await sendAndReceive(address)), /the secret plan/);
    const { position } = sending.models;
    await sync();
    assert.equal(sending.models.position, position, 'nothing is recorded again');
  });

  it('stop being used when they are removed, and are used again in the format that Outlook writes', async () => {
    writeCertificates('paula', []);
    assert.deepEqual((await sync()).certificates?.gone.first, [paula]);
    assert.equal(await sendAndReceive(paula), null);
    const signed = [
      'cms',
      '-sign',
      '-nodetach',
      '-outform',
      'DER',
      '-signer',
      'cert.pem',
      '-inkey',
      'key.pem',
    ];
    writeCertificates('paula', [mailClient.run(signed, 'x')], 'userSMIMECertificate');
    await sync();
    assert.match(decrypt(await sendAndReceive(paula)), /the secret plan/);
  });

  it("exclude the gateway's own and unusable certificates, and the preview says why", async () => {
    const published = sending.models.users.findEnrolled(omar)!.smime!.encryption.certificate;
    writeCertificates('omar', [fromBase64Url(sending.models.certificates.get(published)!.facts.der)]);
    writeCertificates('quinn', [
      createCertificateDer(paula),
      createCertificateDer('quinn@example.org', { usage: ['digitalSignature'] }),
      createCertificateDer('quinn@example.org', { notAfter: Date.now() - DAY }),
      createCertificateDer('quinn@example.org', {
        key: generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey,
        issuer: root(validity),
      }),
      root(validity).certificate.der,
    ]);
    writeCertificates('quinn', [randomBytes(200)], 'userSMIMECertificate');
    const { size, passedOver: skipped } = (await sync()).certificates!;
    assert.equal(size, 1);
    assert.deepEqual(skipped.first.map(({ why }) => why).toSorted(), [
      'expired',
      'no-encryption',
      'other-address',
      'unreadable',
      'weak-key',
    ]);
    for (const address of [omar, 'quinn@example.org']) assert.equal(await sendAndReceive(address), null);
    assert.match(decrypt(await sendAndReceive(paula)), /the secret plan/);
  });

  it('do not apply to other addresses that they name, and are not trusted for signatures', async () => {
    const rosa = 'rosa@example.org';
    const carl = 'carl@partner.example';
    const { certificate, key } = createCertificate(rosa, {
      mail: [rosa, omar, carl],
      usage: ['keyAgreement', 'digitalSignature'],
    });
    writeCertificates('rosa', [certificate.der]);
    await sync();
    assert.ok(await sendAndReceive(rosa));
    assert.equal(await sendAndReceive(omar), null);
    assert.equal(await sendAndReceive(carl, omar), null);
    assert.deepEqual(listUndecidedKeys(sending.models, Date.now()), []);
    assert.deepEqual(sending.models.certificates.listAddressesByKey(certificate.publicKeySha256), []);
    mailClient.file(
      'rosa.pem',
      `${new X509Certificate(certificate.der)}${key.export({ format: 'pem', type: 'pkcs8' })}`,
    );
    const signed = mailClient.run(
      ['cms', '-sign', '-signer', 'rosa.pem', '-from', carl, '-to', omar],
      'hello',
    );
    const { published } = sending.models.policy;
    await sending.publish({
      rules: [{ name: 'in', when: { always: true }, passes: [{ actions: [{ do: 'verify' }] }] }],
    });
    const { mails: messages } = await sending.send(signed.toString('latin1'), [omar], carl, 'outside');
    assert.match(messages[0]!.bytes.toString(), /not-trusted/);
    await sending.publish(published!.book);
    await distrust(certificate.sha256);
    assert.equal(await sendAndReceive(rosa), null, 'the change by an operator takes effect at once');
  });

  it('are read in batches if one response cannot hold them, and a mass removal needs confirmation', async () => {
    const uids = ['rosa', 'sam', '_tim'];
    for (const uid of uids) writeCertificates(uid, [createCertificateDer(`${uid}@example.org`)]);
    certificateBytesMax = 5000;
    assert.equal((await sync()).certificates?.size, 4);
    assert.equal(tooLargeCount, 1);
    certificateBytesMax = Number.POSITIVE_INFINITY;
    for (const uid of uids) writeCertificates(uid, []);
    await assert.rejects(sync(), /certificates Office: 4 → 1/);
    assert.ok(await sendAndReceive('sam@example.org'));
    await sync(true);
    assert.equal(await sendAndReceive('sam@example.org'), null);
  });

  it('stop being used when an operator distrusts their CA', async () => {
    const issuer = root({ ...validity, name: 'Outer gateway' });
    writeCertificates('sam', [createCertificateDer('sam@example.org', { issuer })]);
    await sending.importCertificate(issuer.certificate.der);
    assert.deepEqual((await sync()).certificates?.taken.first, ['sam@example.org']);
    await distrust(issuer.certificate.sha256);
    assert.deepEqual((await sync()).certificates?.gone.first, ['sam@example.org']);
  });

  describe('when entries share or change addresses,', () => {
    const change = (uid: string, lines: string): void =>
      slapd.modify(`dn: ${getDn(uid)}\nchangetype: modify\n${lines}\n`);
    const addEntry = (uid: string, addresses: readonly string[], der?: Uint8Array): void =>
      slapd.add(
        [
          `dn: ${getDn(uid)}\nobjectClass: inetOrgPerson\nuid: ${uid}\ncn: ${uid}\nsn: ${uid}`,
          ...addresses.map((address) => `mail: ${address}`),
          ...(der ? [`userCertificate;binary:: ${Buffer.from(der).toString('base64')}`] : []),
          '',
        ].join('\n'),
      );

    it('stay with a group member whose primary address changes', async () => {
      const before = 'ute@example.org';
      const later = 'ute.falk@example.org';
      addEntry('ute', [before], createCertificateDer(before));
      changeStaffGroup(`add: member\nmember: ${getDn('ute')}`);
      await sync(true);
      const { position } = sending.models;
      change('ute', `replace: mail\nmail: ${later}\nmail: ${before}`);
      await sync(true);
      const models = new ReadModels();
      for (const event of await sending.gateway.events()) {
        models.apply(event);
        if (event.position < position) continue;
        assert.equal(models.clientCertificates.listByAddress(before, models.directory).length, 1, event.kind);
        if (models.directory.findPrimaryAddress(later))
          assert.deepEqual(models.directory.getUserFacts([later]).groups, ['Staff']);
      }
      assert.ok(await sendAndReceive(later));
    });

    it('are not used for a colleague who shares a team address with their owner', async () => {
      const team = 'desk@example.org';
      const vera = 'vera@example.org';
      addEntry('vera', [team, vera]);
      addEntry('trainee', [team], createCertificateDer(team));
      const named = (await sync(true)).certificates?.passedOver.first.filter(
        ({ address }) => address === team,
      );
      assert.deepEqual(named, [{ address: team, why: 'shared-address' }]);
      assert.equal(await sendAndReceive(vera), null);
    });

    it("are not used for a colleague whose address looks like their owner's with a tag", async () => {
      const command = {
        type: 'SetSubaddressSeparator',
        target: 'example.org',
        mark: '-',
        at: Date.now(),
      } as const;
      await execute(
        sending.gateway.ports.ledger,
        keyAssignmentDecider,
        keyAssignmentStream('example.org'),
        command,
        meta(),
      );
      const marie = 'paula-marie@example.org';
      addEntry('marie', [marie]);
      await sync(true);
      assert.match(decrypt(await sendAndReceive('paula-news@example.org')), /the secret plan/);
      assert.equal(await sendAndReceive(marie), null);
      writeCertificates('marie', [createCertificateDer(marie)]);
      await sync(true);
      const toMarie = await sendAndReceive(marie);
      assert.ok(toMarie);
      assert.throws(() => decrypt(toMarie));
    });

    it('are not exported as certificates of the external users that they name', async () => {
      const dora = 'dora@partner.example';
      addEntry('wim', ['wim@example.org'], createCertificateDer(dora, { mail: ['wim@example.org', dora] }));
      await sync(true);
      const parts = { models: sending.models } as ServiceDeps;
      await assert.rejects(
        exportMany(parts, { search: dora, kind: 'partner' }, Date.now()),
        /No usable certificate/,
      );
    });

    it('do not hide the certificate that a directory contact sends in a signed message', async () => {
      const { models, gateway, refresh } = sending;
      const address = 'xaver@partner.example';
      const { certificate } = createCertificate(address);
      addEntry('xaver', [address, 'xaver@example.org'], certificate.der);
      await sync(true);
      const { position } = models;
      assert.deepEqual(models.certificates.listByAddress(address), []);
      const pendingImports: PendingKeys = new Map();
      const learn = createCertificateImporter({
        keepInactive: () => {},
        models,
        pendingImports,
        node: 'gateway-1',
        nowMs: Date.now,
        log: pino({ level: 'silent' }),
        validator: { buildEncryptionPath: async () => ({ path: [certificate], problem: null }) },
        outbox: { record: (fact) => recordFact(gateway.ports.ledger, fact).then(() => 'recorded') },
        ledger: { head: async () => ({ position }) } as unknown as LedgerPort,
        feed: { waitForPosition: refresh },
      });
      learn({
        address,
        capabilities: null,
        certificate: certificate.sha256,
        signedAtMs: null,
        replyCertificate: { certificate: certificate.der, others: [] },
        messageRef: { spoolId: 'mail', messageId: null },
      });
      await Promise.all(pendingImports.values());
      const [kept] = models.certificates.listByAddress(address);
      assert.equal(kept?.origin, 'signed-mail');
      assert.equal(kept?.trust, 'by-path');
      assert.ok(kept!.firstPosition > position, 'its first position is after the earlier events');
    });

    it("leave a user's seat unaffected by a locked account whose display name is that user's DN", async () => {
      const { models } = sending;
      const text = (value: string): Uint8Array[] => [Buffer.from(value)];
      const entries: DirectoryEntry[] = [
        { dn: getDn('yara'), attributes: { mail: text('yara@example.org') } },
        {
          dn: getDn('zeno'),
          attributes: {
            mail: text('zeno@example.org'),
            displayname: text(getDn('yara')),
            nsaccountlock: text('true'),
          },
        },
      ];
      const given = { name: 'Other', servers: [slapd.url], peopleList: 'other', seats: {} };
      const { seats } = planSync(
        models,
        { settings: directorySchema.parse(given), isStarted: true, condition: { kind: 'well' } },
        { server: slapd.url, users: entries, groups: [], certificates: [], notAsked: [] },
        Date.now(),
      ).preview;
      assert.deepEqual(seats?.given.first, ['yara@example.org']);
    });
  });

  it('stop being used when the import is turned off or the directory is disconnected', async () => {
    await setReadsCertificates(false);
    assert.ok((await sync(true)).certificates?.gone.first.includes(paula));
    assert.equal(await sendAndReceive(paula), null);
    await setReadsCertificates(true);
    await sync(true);
    assert.ok(await sendAndReceive(paula));
    await directories.remove({ name: 'Office' }, asActor());
    assert.equal(await sendAndReceive(paula), null);
  });
});
