/**
 * Replies are encrypted without an import: when a signer's CA is trusted later, and by trust on first use. OpenSSL and GnuPG play
 * the external users.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import type { Conflict, ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { FirstUseKey } from '#node/admin/features/pki/certificates/first-use.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import type { MessageTrace } from '#node/history/traces/model/trace-model.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { DKIM_RECORD, withDkim } from '#test/support/gateway/dkim-sender.ts';
import { type DkimStage, dkimStage, publishRules } from '#test/support/gateway/dkim-stage.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const alice = 'alice@example.org';
const DOMAIN = 'partner.example';
let stage: DkimStage;
let gateway: Gateway;
let laterTrustedCa: OpensslCa;
let partnerCa: OpensslCa;
const gnupgs: GnupgPartner[] = [];

before(async () => {
  stage = await dkimStage();
  gateway = stage.gateway;
  await publishRules(gateway, [
    {
      name: 'pdf',
      when: { subjectContains: 'as pdf' },
      passes: [{ actions: [{ do: 'encrypt', methods: ['pdf'], otherwise: 'hold', headers: 'copied' }] }],
    },
    {
      name: 'if possible',
      when: { direction: 'outgoing' },
      passes: [
        {
          actions: [
            { do: 'sign', form: 'clear' },
            { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'clear', headers: 'copied' },
          ],
        },
      ],
    },
    ...DEFAULT_RULE_SET.rules.filter(({ name }) => name === 'Incoming'),
  ]);
  for (const domain of [DOMAIN, 'other.example'])
    stage.resolver.add(`s._domainkey.${domain}. 60 IN TXT "${DKIM_RECORD}"`);
  laterTrustedCa = opensslCa('Later');
  partnerCa = opensslCa('Theirs');
});
after(async () => {
  await stage?.remove();
  for (const fixture of [laterTrustedCa, partnerCa, ...gnupgs]) fixture?.remove();
});

const change = <T>(name: string, input: object): Promise<T> =>
  gateway.admin.mutate<T>(name, { ...input, reason: 'test' });
const eventually = (condition: () => boolean | Promise<boolean>) =>
  until(condition, 40_000, () => gateway.output());
const listConflicts = async (): Promise<string[]> =>
  (await gateway.admin.query<Page<Conflict>>('certificates.conflicts', {})).rows.map(
    ({ address }) => address,
  );
const findAcceptedKey = async (search: string): Promise<FirstUseKey> =>
  (await gateway.admin.query<Page<FirstUseKey>>('certificates.firstUseKeys', { search })).rows[0] ??
  assert.fail(search);

let messageCount = 0;
/** The spool id of the last message whose key was accepted. */
let lastAcceptedSpoolId = '';
const nextSubject = (): string => `m${++messageCount}.`;
type Compose = (subject: string) => string;

/** Returns the subject tag, and what the trace says about first use. */
async function receive(from: string, compose: Compose, signingDomain: string | null = DOMAIN) {
  const subject = nextSubject();
  const mail = signingDomain ? await withDkim(compose(subject), signingDomain) : compose(subject);
  await submit(gateway.outsidePort, { from, to: [alice], mail });
  const { text } = await gateway.arrival(alice, (message) => message.text.includes(` ${subject}\r\n`));
  const spoolId = /with E?SMTP\w*\s+id\s+([^\s;]+)/.exec(text)?.[1];
  let decision: MessageTrace['decision'] | undefined;
  await eventually(async () => {
    const found = await gateway.admin.query<{ mail: MessageTrace | null }>('mails.get', { spoolId });
    decision = found.mail?.decision;
    return Boolean(decision);
  });
  if (decision?.firstUse?.outcome === 'accepted') lastAcceptedSpoolId = spoolId ?? '';
  return { tag: /^Subject: \[(.*)\]/m.exec(text)?.[1], firstUse: decision?.firstUse?.outcome };
}

async function reply(to: string, subjectPrefix = ''): Promise<CapturedMail> {
  const id = nextSubject();
  const mail = `From: ${alice}\r\nTo: ${to}\r\nSubject: ${subjectPrefix} reply\r\nMessage-ID: <${id}x@example.org>\r\n\r\nthe secret\r\n`;
  await submit(gateway.insidePort, { from: alice, to: [to], mail });
  const isReply = ({ recipients, text }: CapturedMail): boolean =>
    recipients.includes(to) && (subjectPrefix !== '' || text.includes(`<${id}x@`));
  await eventually(() => gateway.delivered.some(isReply));
  return gateway.arrival(to, isReply);
}
const isReplyUnencrypted = async (to: string): Promise<boolean> =>
  (await reply(to)).text.includes('the secret');
const replyAndDecrypt = async (authority: OpensslCa, name: string, to: string): Promise<string> =>
  authority.decrypt(name, Buffer.from((await reply(to)).text, 'latin1'));

function smimeComposer(authority: OpensslCa, by: string, from: string, use?: 'sign'): Compose {
  authority.issue(by, from, use);
  return (subject) => authority.signedMail({ by, from, to: alice, subject });
}

function createGnupg(address: string): GnupgPartner {
  gnupgs.push(gnupgPartner(address));
  return gnupgs.at(-1)!;
}

const crlf = (text: Buffer): string => text.toString().replace(/\r?\n/g, '\r\n');

function openPgpComposer(
  from: string,
  owner: GnupgPartner,
  keyIn: 'file' | 'header',
  isSigned = true,
): Compose {
  const text = 'Content-Type: text/plain\r\n\r\nhello\r\n';
  const file = `Content-Type: application/pgp-keys\r\n\r\n${crlf(owner.run(['--armor', '--export']))}`;
  const keydata = owner.run(['--export']).toString('base64').replace(/.{72}/g, '$&\r\n ').trim();
  const autocrypt = keyIn === 'header' ? `Autocrypt: addr=${from}; keydata=\r\n ${keydata}\r\n` : '';
  const part =
    keyIn === 'header'
      ? text
      : `Content-Type: multipart/mixed; boundary=m\r\n\r\n--m\r\n${text}--m\r\n${file}--m--\r\n`;
  const signature = `Content-Type: application/pgp-signature\r\n\r\n${crlf(owner.run(['--armor', '--detach-sign'], part))}`;
  const signed = `Content-Type: multipart/signed; protocol="application/pgp-signature"; boundary=s\r\n\r\n--s\r\n${part}\r\n--s\r\n${signature}--s--\r\n`;
  return (subject) =>
    `From: ${from}\r\nTo: ${alice}\r\nSubject: ${subject}\r\n${autocrypt}MIME-Version: 1.0\r\n${isSigned ? signed : part}`;
}

const ISSUER_UNKNOWN = 'signed, issuer unknown';
const NOT_VERIFIED = 'signed, key not verified';

describe('a certificate from an untrusted CA', () => {
  const paul = `paul@${DOMAIN}`;
  const gone = `gone@${DOMAIN}`;
  const isKept = (address: string): boolean => {
    const path = dataLayout(join(gateway.folder, 'data')).inactiveCertificates;
    return existsSync(path) && readFileSync(path, 'utf8').includes(address);
  };

  it('is stored but not used for encryption, even if the message has a DKIM signature', async () => {
    assert.deepEqual(await receive(paul, smimeComposer(laterTrustedCa, 'paul', paul)), {
      tag: ISSUER_UNKNOWN,
      firstUse: undefined,
    });
    await receive(paul, smimeComposer(partnerCa, 'forged', paul), null);
    await eventually(() => isKept(paul));
    assert.ok(await isReplyUnencrypted(paul));
  });

  it('is erased with its owner', async () => {
    await receive(gone, smimeComposer(laterTrustedCa, 'gone', gone));
    await eventually(() => isKept(gone));
    await change('erasure.erase', { address: gone, confirm: gone, despiteWaiting: true });
    await eventually(() => !isKept(gone));
  });

  it('is used for the very next reply once its root is trusted', async () => {
    const file = { fileName: 'root.pem', base64: laterTrustedCa.root.toString('base64') };
    const { entries } = await change<ImportReport>('certificates.import', file);
    await change('certificates.setTrust', { id: entries[0]?.id, trust: 'trusted' });
    assert.match(await replyAndDecrypt(laterTrustedCa, 'paul', paul), /the secret/);
    assert.deepEqual(await listConflicts(), []);
    assert.ok(await isReplyUnencrypted(gone));
  });
});

describe('trust on first use', () => {
  const sam = `sam@${DOMAIN}`;
  const pia = `pia@${DOMAIN}`;

  it('accepts a certificate only with aligned DKIM, and only for encryption', async () => {
    await change('certificates.chooseFirstUse', { domain: '*', enabled: true });
    const signed = smimeComposer(partnerCa, 'sam', sam);
    assert.deepEqual(await receive(sam, signed, null), { tag: ISSUER_UNKNOWN, firstUse: 'dkim-missing' });
    assert.deepEqual(await receive(sam, signed, 'other.example'), {
      tag: ISSUER_UNKNOWN,
      firstUse: 'dkim-not-aligned',
    });
    assert.ok(await isReplyUnencrypted(sam));
    assert.deepEqual(await receive(sam, signed), { tag: ISSUER_UNKNOWN, firstUse: 'accepted' });
    assert.match(await replyAndDecrypt(partnerCa, 'sam', sam), /the secret/);
    assert.deepEqual(await receive(sam, signed), { tag: ISSUER_UNKNOWN, firstUse: undefined });
    const { key } = await findAcceptedKey(sam);
    assert.equal(key.isTrustedOnFirstUse, true);
    assert.equal(key.usable, true);
    assert.equal(key.trust, 'undecided');
  });

  it('accepts a renewal with the same key', async () => {
    const previousKeyId = (await findAcceptedKey(sam)).key.id;
    const renew =
      'x509 -req -in csr -extfile extensions -CA issuing.pem -CAkey issuing.key -set_serial 7'.split(' ');
    partnerCa.run([...renew, '-days', '60', '-out', 'sam.pem']);
    const signed: Compose = (subject) => partnerCa.signedMail({ by: 'sam', from: sam, to: alice, subject });
    assert.deepEqual(await receive(sam, signed), { tag: ISSUER_UNKNOWN, firstUse: 'accepted' });
    assert.notEqual((await findAcceptedKey(sam)).key.id, previousKeyId);
    assert.deepEqual(await listConflicts(), []);
  });

  it('leaves a changed certificate to an operator, also after the first is distrusted', async () => {
    const changed = smimeComposer(partnerCa, 'sam2', sam);
    assert.deepEqual(await receive(sam, changed), { tag: ISSUER_UNKNOWN, firstUse: 'changed' });
    assert.match(await replyAndDecrypt(partnerCa, 'sam', sam), /the secret/);
    await change('certificates.setTrust', { id: (await findAcceptedKey(sam)).key.id, trust: 'distrusted' });
    assert.deepEqual(await receive(sam, changed), { tag: ISSUER_UNKNOWN, firstUse: 'changed' });
    assert.ok(await isReplyUnencrypted(sam));
    assert.deepEqual(await listConflicts(), [sam]);
  });

  it('accepts the OpenPGP key that signed a message, even if another key came earlier in an unsigned one', async () => {
    const impostor = createGnupg(pia);
    const owner = createGnupg(pia);
    assert.deepEqual(await receive(pia, openPgpComposer(pia, impostor, 'file', false)), {
      tag: undefined,
      firstUse: 'not-signed',
    });
    assert.deepEqual(await receive(pia, openPgpComposer(pia, owner, 'header')), {
      tag: NOT_VERIFIED,
      firstUse: 'accepted',
    });
    assert.deepEqual(await receive(pia, openPgpComposer(pia, impostor, 'file')), {
      tag: NOT_VERIFIED,
      firstUse: 'changed',
    });
    assert.deepEqual(await receive(pia, openPgpComposer(pia, owner, 'file')), {
      tag: NOT_VERIFIED,
      firstUse: undefined,
    });
    assert.match(owner.decrypt((await reply(pia)).text).output, /the secret/);
    assert.deepEqual((await listConflicts()).sort(), [pia, sam]);
  });

  it('never displaces a key of the other kind, a PDF password or a domain key', async () => {
    assert.deepEqual(await receive(pia, smimeComposer(partnerCa, 'pia', pia)), {
      tag: ISSUER_UNKNOWN,
      firstUse: 'has-key',
    });
    const reader = `reader@${DOMAIN}`;
    await reply(reader, 'as pdf');
    assert.deepEqual(await receive(reader, smimeComposer(partnerCa, 'reader', reader)), {
      tag: ISSUER_UNKNOWN,
      firstUse: 'has-password',
    });
    await change('certificates.assign', { id: (await findAcceptedKey(pia)).key.id, to: 'other.example' });
    const olga = 'olga@other.example';
    assert.deepEqual(await receive(olga, smimeComposer(partnerCa, 'olga', olga), 'other.example'), {
      tag: ISSUER_UNKNOWN,
      firstUse: 'has-key',
    });
  });

  it('does not accept a certificate that only signs', async () => {
    const sid = `sid@${DOMAIN}`;
    assert.deepEqual(await receive(sid, smimeComposer(partnerCa, 'sid', sid, 'sign')), {
      tag: ISSUER_UNKNOWN,
      firstUse: 'unusable',
    });
  });

  it('stops using a key that its owner revokes', async () => {
    const rita = `rita@${DOMAIN}`;
    const owner = createGnupg(rita);
    assert.deepEqual(await receive(rita, openPgpComposer(rita, owner, 'file')), {
      tag: NOT_VERIFIED,
      firstUse: 'accepted',
    });
    const { fingerprint } = (await findAcceptedKey(rita)).key;
    const signedEarlier = openPgpComposer(rita, owner, 'file');
    const revocation = readFileSync(
      `${owner.folder}/openpgp-revocs.d/${fingerprint.toUpperCase()}.rev`,
      'utf8',
    );
    owner.run(['--import'], revocation.replace(':-----BEGIN', '-----BEGIN'));
    const file = `Content-Type: application/pgp-keys\r\n\r\n${crlf(owner.run(['--armor', '--export']))}`;
    await receive(rita, (subject) => `From: ${rita}\r\nTo: ${alice}\r\nSubject: ${subject}\r\n${file}`);
    await eventually(async () => (await findAcceptedKey(rita)).key.revoked);
    assert.ok(await isReplyUnencrypted(rita));
    assert.deepEqual(await receive(rita, signedEarlier), { tag: 'signature NOT valid', firstUse: undefined });
  });

  it('accepts nothing for a domain that is turned off, and keeps what it has accepted', async () => {
    const run = cli('--config', gateway.settingsFile);
    const settings = await expectSuccess(run('certs', 'first-use', DOMAIN, 'off', '--reason', 'test'));
    assert.match(settings, /^\* +on\npartner\.example +off$/m);
    assert.match(
      await expectSuccess(run('certs', 'first-use-keys')),
      /pia@partner\.example .* trusted on first use/,
    );
    assert.match(
      await expectSuccess(run('trace', lastAcceptedSpoolId)),
      /signed, key not verified\ntrust on first use, openpgp\/\w+: The key was accepted/,
    );
    const tom = `tom@${DOMAIN}`;
    assert.deepEqual(await receive(tom, smimeComposer(partnerCa, 'tom', tom)), {
      tag: ISSUER_UNKNOWN,
      firstUse: undefined,
    });
    assert.equal(await isReplyUnencrypted(tom), true);
    assert.equal(await isReplyUnencrypted(pia), false);
  });
});
