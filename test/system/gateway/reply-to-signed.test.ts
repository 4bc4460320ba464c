/**
 * An external user sends a signed message, and the reply is encrypted although nobody imported a certificate. OpenSSL
 * plays the external user, with certificates from a CA that the administrator trusts.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type {
  CertificateDetail,
  CertificateRow,
  ImportReport,
} from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import type { Alert } from '#node/admin/server/api/alert-source.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type CapturedMail, decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslCa, opensslCa, type SignedMail } from '#test/support/gateway/openssl-ca.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const alice = 'alice@example.org';
const WAIT_MS = 30_000;
let gateway: Gateway;
let trustedCa: OpensslCa;
let unknownCa: OpensslCa;

before(async () => {
  gateway = await runGateway();
  await addOurDomain(gateway, 'example.org');
  trustedCa = opensslCa('Trusted');
  unknownCa = opensslCa('Unknown');
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName: 'root.pem',
    base64: trustedCa.root.toString('base64'),
    password: '',
    reason: 'test',
  });
  const id = report.entries[0]?.id;
  await gateway.admin.mutate('certificates.setTrust', { id, trust: 'trusted', reason: 'test' });
});
after(async () => {
  await gateway?.remove();
  trustedCa?.remove();
  unknownCa?.remove();
});

async function receiveSigned(
  authority: OpensslCa,
  mail: Omit<SignedMail, 'to'>,
  change = (text: string): string => text,
): Promise<CapturedMail> {
  const text = change(authority.signedMail({ ...mail, to: alice }));
  await submit(gateway.outsidePort, { from: mail.from, to: [alice], mail: text });
  return gateway.arrival(alice, (m) => m.text.includes(` ${mail.subject}\r\n`));
}

const listCertificates = async (address: string): Promise<readonly CertificateRow[]> =>
  (await gateway.admin.query<Page<CertificateRow>>('certificates.list', { search: address })).rows;

async function waitForCertificates(address: string, count = 1): Promise<readonly CertificateRow[]> {
  await until(
    async () => (await listCertificates(address)).length >= count,
    WAIT_MS,
    () => `no certificate of ${address} was kept\n${gateway.output()}`,
  );
  return listCertificates(address);
}

const trustCertificate = (id: string | undefined): Promise<unknown> =>
  gateway.admin.mutate('certificates.setTrust', { id, trust: 'trusted', reason: 'test' });

/** The overview's alert about keys that await a trust decision. */
async function readUndecidedAlert(): Promise<Alert['facts'] | null> {
  const { alarms } = await gateway.admin.query<{ alarms: readonly Alert[] }>('status.overview');
  return alarms.find(({ code }) => code === 'keys-undecided')?.facts ?? null;
}

let replyCount = 0;
async function replyTo(address: string): Promise<CapturedMail> {
  const subject = `answer-${++replyCount}`;
  const mail = `From: ${alice}\r\nTo: ${address}\r\nSubject: ${subject}\r\n\r\nthe answer\r\n`;
  await submit(gateway.insidePort, { from: alice, to: [address], mail });
  return gateway.arrival(address, (m) => m.text.includes(`Subject: ${subject}\r\n`));
}

describe('the reply to a signed message', () => {
  it('is encrypted with the certificate that came with the message, under a CA that came with it too', async () => {
    const bob = 'bob@partner.example';
    trustedCa.issue('bob', bob);
    await receiveSigned(trustedCa, { by: 'bob', from: bob, subject: 'first' });
    const [row] = await waitForCertificates(bob);
    assert.equal(row?.origin, 'mail');
    assert.match(trustedCa.decrypt('bob', (await replyTo(bob)).raw), /the answer/);
    const detail = await gateway.admin.query<CertificateDetail>('certificates.get', { id: row?.id });
    assert.match(detail.history.at(-1)?.reason ?? '', /came with the signed message \S+, Message-ID <first@/);
  });

  it('uses the encryption certificate of a sender who signs with a different one', async () => {
    const mona = 'mona@partner.example';
    trustedCa.issue('mona-sign', mona, 'sign');
    trustedCa.issue('mona-encrypt', mona, 'encrypt');
    await receiveSigned(trustedCa, { by: 'mona-sign', along: ['mona-encrypt'], from: mona, subject: 'two' });
    await waitForCertificates(mona);
    assert.match(trustedCa.decrypt('mona-encrypt', (await replyTo(mona)).raw), /the answer/);
  });

  it('is encrypted with a certificate that arrived as an attachment', async () => {
    const paul = 'paul@partner.example';
    trustedCa.issue('paul', paul);
    const files = ['paul', 'issuing'].map((name) => {
      const type = 'Content-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64';
      const body = trustedCa.run(['x509', '-in', `${name}.pem`, '-outform', 'DER']).toString('base64');
      const lines = body.replace(/.{76}/g, '$&\r\n');
      return `--x\r\n${type}\r\nContent-Disposition: attachment; filename="${name}.cer"\r\n\r\n${lines}\r\n`;
    });
    const text = '--x\r\nContent-Type: text/plain\r\n\r\nmy certificate\r\n';
    const header = `From: ${paul}\r\nTo: ${alice}\r\nSubject: as you asked\r\nMessage-ID: <p@x>\r\nMIME-Version: 1.0`;
    const type = 'Content-Type: multipart/mixed; boundary=x';
    const mail = `${header}\r\n${type}\r\n\r\n${text}${files.join('')}--x--\r\n`;
    await submit(gateway.outsidePort, { from: paul, to: [alice], mail });
    const [row] = await waitForCertificates(paul);
    assert.match(trustedCa.decrypt('paul', (await replyTo(paul)).raw), /the answer/);
    const detail = await gateway.admin.query<CertificateDetail>('certificates.get', { id: row?.id });
    assert.match(detail.history.at(-1)?.reason ?? '', /came attached to the message \S+, Message-ID <p@x>/);
  });

  it("uses nothing from a signature that is invalid, not the sender's, or from an unknown CA", async () => {
    const eve = 'eve@partner.example';
    const joe = 'joe@partner.example';
    const zoe = 'zoe@partner.example';
    trustedCa.issue('eve', eve);
    trustedCa.issue('joe', joe);
    unknownCa.issue('zoe', zoe);
    const tamperWith = (text: string): string => text.replace('\r\nsigned\r\n', '\r\nSIGNED\r\n');
    await receiveSigned(trustedCa, { by: 'eve', from: eve, subject: 'altered' }, tamperWith);
    await receiveSigned(trustedCa, { by: 'joe', from: eve, subject: 'of-another' });
    await receiveSigned(unknownCa, { by: 'zoe', from: zoe, subject: 'unknown-ca' });
    // Send a valid one last: once it is stored, the others would have been stored too.
    const last = 'last@partner.example';
    trustedCa.issue('last', last);
    await receiveSigned(trustedCa, { by: 'last', from: last, subject: 'good' });
    await waitForCertificates(last);
    for (const address of [eve, joe, zoe]) assert.deepEqual(await listCertificates(address), [], address);
  });
});

async function importPem(fileName: string, pem: Buffer): Promise<string> {
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName,
    base64: pem.toString('base64'),
    password: '',
    reason: 'test',
  });
  assert.equal(report.entries[0]?.outcome, 'imported');
  return report.entries[0].id ?? '';
}

describe('a second certificate for an external user who already has one', () => {
  const ben = 'ben@partner.example';

  it('is stored and reported, but used only after an administrator approves it', async () => {
    trustedCa.issue('ben', ben);
    trustedCa.issue('ben-new', ben);
    await receiveSigned(trustedCa, { by: 'ben', from: ben, subject: 'old' });
    const [first] = await waitForCertificates(ben);
    await receiveSigned(trustedCa, { by: 'ben-new', from: ben, subject: 'new' });
    const second = (await waitForCertificates(ben, 2)).find(({ id }) => id !== first?.id);
    assert.match(trustedCa.decrypt('ben', (await replyTo(ben)).raw), /the answer/);
    assert.deepEqual(await readUndecidedAlert(), { count: 1, address: ben });
    // The list shows which of the two is in use and which awaits a decision.
    assert.equal(first?.usable, true);
    assert.equal(second?.usable, false);
    assert.equal(second?.trust, 'undecided');
    await trustCertificate(second?.id);
    assert.ok((await listCertificates(ben)).find(({ id }) => id === second?.id)?.usable);
    assert.match(trustedCa.decrypt('ben-new', (await replyTo(ben)).raw), /the answer/);
    assert.equal(await readUndecidedAlert(), null);
  });
});

describe('the reply to a message signed with OpenPGP', () => {
  const partners: GnupgPartner[] = [];
  after(() => {
    for (const partner of partners) partner.remove();
  });

  /** As Thunderbird writes it, with the key attached or in the header. */
  function buildSignedMessage(
    by: GnupgPartner,
    from: string,
    subject: string,
    key: 'attached' | 'header',
  ): string {
    const armour = by.run(['--armor', '--export']).toString().replace(/\r?\n/g, '\r\n');
    const text = '--m\r\nContent-Type: text/plain\r\n\r\nsigned\r\n';
    const file = `--m\r\nContent-Type: application/pgp-keys; name=key.asc\r\n\r\n${armour}\r\n`;
    const parts = `${text}${key === 'attached' ? file : ''}--m--`;
    const signed = `Content-Type: multipart/mixed; boundary=m\r\n\r\n${parts}\r\n`;
    const signature = by
      .run(['--armor', '--detach-sign', '--textmode'], signed)
      .toString()
      .replace(/\r?\n/g, '\r\n');
    const keydata = by.run(['--export']).toString('base64').replace(/.{70}/g, '$&\r\n ');
    return [
      `From: ${from}`,
      `To: ${alice}`,
      `Subject: ${subject}`,
      ...(key === 'header'
        ? [`Autocrypt: addr=${from}; prefer-encrypt=mutual; keydata=\r\n ${keydata}`]
        : []),
      'Content-Type: multipart/signed; protocol="application/pgp-signature"; micalg=pgp-sha512; boundary=s',
      '',
      `--s\r\n${signed}\r\n--s\r\nContent-Type: application/pgp-signature\r\n\r\n${signature}\r\n--s--`,
      '',
    ].join('\r\n');
  }

  /** The signatures that GnuPG lists on the exported key, including local certifications. */
  async function listSignatures(partner: GnupgPartner, id: string | undefined): Promise<string> {
    const request = { id, format: 'openpgp-binary' };
    const { base64 } = await gateway.admin.query<{ base64: string }>('certificates.export', request);
    partner.run(['--import-options', 'import-local-sigs', '--import'], Buffer.from(base64, 'base64'));
    return partner.run(['--with-colons', '--list-sigs']).toString();
  }

  for (const key of ['attached', 'header'] as const) {
    it(`is encrypted with the key that came with it once an administrator trusts it: ${key}`, async () => {
      const address = `${key}@pgp.example`;
      const partner = gnupgPartner(address);
      partners.push(partner);
      const mail = buildSignedMessage(partner, address, `pgp-${key}`, key);
      await submit(gateway.outsidePort, { from: address, to: [alice], mail });
      const [row] = await waitForCertificates(address);
      assert.equal(row?.origin, 'mail');
      assert.equal(row?.trust, 'undecided');
      assert.equal(row?.isAutocrypt, key === 'header' ? true : undefined);
      assert.deepEqual(await readUndecidedAlert(), { count: 1, address });
      await trustCertificate(row?.id);
      assert.equal(await readUndecidedAlert(), null);
      assert.match(await listSignatures(partner, row?.id), /^sig:[^\n]*:10l:/m);
      const armour = /-----BEGIN PGP MESSAGE[\s\S]*END PGP MESSAGE-----/.exec((await replyTo(address)).text);
      assert.match(partner.decrypt(armour?.[0] ?? '').output, /the answer/);
    });
  }

  it('imports no key that did not sign the message or that names another address', async () => {
    const eve = gnupgPartner('eve@pgp.example');
    const ida = gnupgPartner('ida@pgp.example');
    partners.push(eve, ida);
    const altered = buildSignedMessage(eve, 'eve@pgp.example', 'altered-pgp', 'header').replace(
      '\r\nsigned',
      '\r\nSIGNED',
    );
    const another = buildSignedMessage(ida, 'joe@pgp.example', 'another-pgp', 'attached');
    const good = buildSignedMessage(ida, 'ida@pgp.example', 'good-pgp', 'attached');
    for (const [from, mail] of [
      ['eve@pgp.example', altered],
      ['joe@pgp.example', another],
      ['ida@pgp.example', good],
    ] as const)
      await submit(gateway.outsidePort, { from, to: [alice], mail });
    for (const subject of ['altered-pgp', 'another-pgp', 'good-pgp'])
      await gateway.arrival(alice, (m) => m.text.includes(` ${subject}\r\n`)); // A warning tag may precede the subject.
    await waitForCertificates('ida@pgp.example');
    assert.deepEqual(await listCertificates('eve@pgp.example'), []);
    assert.deepEqual(await listCertificates('joe@pgp.example'), []);
  });
});

describe('mail to an address without a certificate of its own', () => {
  const bob = 'bob@partner.example';

  it('uses the certificate of the untagged address, unless subaddresses are turned off for the domain', async () => {
    assert.match(trustedCa.decrypt('bob', (await replyTo('bob+orders@partner.example')).raw), /the answer/);
    const setTagMark = (mark: string) =>
      gateway.admin.mutate('certificates.chooseTagMark', { domain: 'partner.example', mark, reason: 'test' });
    await setTagMark('none');
    const mail = `From: ${alice}\r\nTo: ${bob}\r\nMessage-ID: <tag@example.org>\r\n\r\ntagged\r\n`;
    await submit(gateway.insidePort, { from: alice, to: ['bob+orders@partner.example'], mail });
    await gateway.arrival(alice, (m) => m.text.includes('In-Reply-To: <tag@example.org>'));
    await setTagMark('-');
    assert.match(trustedCa.decrypt('bob', (await replyTo('bob-orders@partner.example')).raw), /the answer/);
    await setTagMark('+');
  });

  it('uses its own OpenPGP key in preference to the certificate of the untagged address', async () => {
    const address = 'bob+keys@partner.example';
    const partner = gnupgPartner(address);
    try {
      await importPem('keys.asc', partner.run(['--armor', '--export']));
      const armour = /-----BEGIN PGP MESSAGE[\s\S]*END PGP MESSAGE-----/.exec((await replyTo(address)).text);
      assert.match(partner.decrypt(armour?.[0] ?? '').output, /the answer/);
    } finally {
      partner.remove();
    }
  });

  it('uses a certificate that an administrator assigned to it or to its whole domain', async () => {
    trustedCa.issue('company', null);
    const id = await importPem('company.pem', trustedCa.run(['x509', '-in', 'company.pem']));
    for (const [to, address] of [
      ['company.example', 'anna@company.example'],
      ['sales@shop.example', 'sales@shop.example'],
    ] as const) {
      await gateway.admin.mutate('certificates.assign', { id, to, reason: 'their gateway has one for all' });
      assert.match(trustedCa.decrypt('company', (await replyTo(address)).raw), /the answer/);
    }
    const { reach } = await gateway.admin.query<CertificateDetail>('certificates.get', { id });
    assert.deepEqual(reach.assignedTo, ['company.example', 'sales@shop.example']);
    // A recipient with a trusted certificate of their own does not get the company's.
    trustedCa.issue('joan', 'joan@company.example');
    await importPem('joan.pem', trustedCa.run(['x509', '-in', 'joan.pem']));
    assert.match(trustedCa.decrypt('joan', (await replyTo('joan@company.example')).raw), /the answer/);
    await gateway.admin.mutate('certificates.unassign', { id, to: 'sales@shop.example', reason: 'test' });
    const mail = `From: ${alice}\r\nTo: ${bob}\r\nMessage-ID: <gone@example.org>\r\n\r\ngone\r\n`;
    await submit(gateway.insidePort, { from: alice, to: ['sales@shop.example'], mail });
    await gateway.arrival(alice, (m) => m.text.includes('In-Reply-To: <gone@example.org>'));
  });

  it("uses the keys of the untagged address to decrypt mail, if it is an internal user's subaddress", async () => {
    const { rows } = await gateway.admin.query<Page<CertificateRow>>('certificates.list', { search: alice });
    const exported = await gateway.admin.query<{ base64: string }>('certificates.export', {
      id: rows.find(
        ({ kind, technology, usage }) =>
          kind === 'own' && technology === 'smime' && usage.includes('encrypt'),
      )?.id,
      format: 'pem',
    });
    trustedCa.run(['x509', '-out', 'alice.pem'], Buffer.from(exported.base64, 'base64'));
    const text = 'Content-Type: text/plain\r\n\r\nfor the shop\r\n';
    const der = trustedCa.run(
      ['cms', '-encrypt', '-aes256', '-binary', '-outform', 'DER', 'alice.pem'],
      text,
    );
    const type = 'Content-Type: application/pkcs7-mime; smime-type=enveloped-data';
    const body = der.toString('base64').replace(/.{76}/g, '$&\r\n');
    const mail = `From: ${bob}\r\n${type}\r\nContent-Transfer-Encoding: base64\r\n\r\n${body}\r\n`;
    const to = 'alice+shop@example.org';
    await submit(gateway.outsidePort, { from: bob, to: [to], mail });
    assert.match((await gateway.arrival(to)).text, /for the shop/);
  });
});

describe('a reply that becomes a PDF', () => {
  const unverified = 'ida@pgp.example';
  const HINT = /A key for this address is on file, but has not been verified/;

  async function readNotice(from: string, to: string, subject: string): Promise<string> {
    const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\n\r\nthe answer\r\n`;
    await submit(gateway.insidePort, { from, to: [to], mail });
    const notice = await gateway.arrival(from, (m) => m.text.includes(subject));
    return decodeQuotedPrintable(notice.text).replace(/\s+/g, ' ');
  }

  it("tells the sender about the recipient's unverified key, if the rule would use it", async () => {
    const encrypt = (...methods: ('openpgp' | 'pdf')[]): RuleSet['rules'][number]['passes'] => [
      { actions: [{ do: 'encrypt', methods, otherwise: 'hold', headers: 'copied' }] },
    ];
    await publishRules(gateway, [
      { name: 'only PDF', when: { subjectContains: 'only-pdf' }, passes: encrypt('pdf') },
      { name: 'key or PDF', when: { always: true }, passes: encrypt('openpgp', 'pdf') },
    ]);
    assert.match(await readNotice(alice, unverified, 'with-key'), HINT);
    assert.doesNotMatch(await readNotice(alice, 'keyless@pgp.example', 'without-key'), HINT);
    assert.doesNotMatch(await readNotice('carl@example.org', unverified, 'only-pdf'), HINT);
  });
});
