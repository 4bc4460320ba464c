/**
 * The fixture for tests with hostile mail: one running gateway, the internal users alice and carol, and the external
 * user bob (OpenSSL).
 *
 * Each message is identified by an ID in its Message-ID.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

export const alice = 'alice@example.org';
export const carol = 'carol@example.org';
export const bob = 'bob@partner.example';

const QUARANTINE_TIMEOUT_MS = 30_000; // Allows for two attempts in separate workers on a busy machine.

export interface ThreatStage {
  readonly gateway: Gateway;
  readonly partner: OpensslPartner;
  /** Sends a message from outside and returns it as the recipient got it. */
  incoming(mail: HostileMail): Promise<CapturedMail>;
  /** Waits until the message is quarantined, and returns what an administrator sees of it. */
  held(spoolId: string): Promise<{ reason: string; recipients: string[] }>;
  /** Waits for the outcome, and returns `delivered` or the reason for quarantine. */
  waitForOutcome(id: string, spoolId: string): Promise<string>;
  /** `openssl cms -encrypt` to these certificates (files in the partner's folder): DER. */
  encrypt(entity: string | Buffer, certificates?: readonly string[], cipher?: string): Buffer;
  /** `openssl cms -sign` by bob: DER of SignedData with the content inside, or detached. */
  sign(entity: string | Buffer, args?: readonly string[]): Buffer;
  remove(): Promise<void>;
}

export interface HostileMail {
  readonly id: string;
  readonly from?: string;
  /** Envelope recipient. */
  readonly to?: string;
  /** Header fields in place of `From: bob`, each ended by CRLF. */
  readonly fields?: string;
  /** Content-Type field, further content fields, empty line, body. */
  readonly entity: string;
}

export async function threatStage(settings: Record<string, object> = {}): Promise<ThreatStage> {
  const gateway = await runGateway(settings);
  const partner = opensslPartner(bob);
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName: 'bob.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
  assert.equal(report.entries[0]?.outcome, 'imported');
  for (const address of [alice, carol]) {
    await gateway.admin.mutate('certificates.createKeys', { address, technology: 'smime' });
    partner.file(`${address.split('@')[0]}.pem`, await encryptionCertificate(gateway, address));
  }
  const findQuarantineFile = (spoolId: string): string | undefined =>
    readdirSync(gateway.layout.spoolQuarantine).find(
      (name) => name.startsWith(spoolId) && name.endsWith('.json'),
    );
  async function waitForQuarantined(spoolId: string): Promise<{ reason: string; recipients: string[] }> {
    const findQuarantined = (): string | undefined => findQuarantineFile(spoolId);
    await until(
      () => findQuarantined() !== undefined,
      QUARANTINE_TIMEOUT_MS,
      () => `not held\n${gateway.output()}`,
    );
    return JSON.parse(
      readFileSync(join(gateway.layout.spoolQuarantine, findQuarantined() as string), 'utf8'),
    );
  }
  return {
    gateway,
    partner,
    async incoming({ id, from = bob, to = alice, fields = `From: Bob <${bob}>\r\n`, entity }) {
      const mail = `${fields}To: ${to}\r\nSubject: ${id}\r\nMessage-ID: <${id}@threats.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMIME-Version: 1.0\r\n${entity}`;
      await submit(gateway.outsidePort, { from, to: [to], mail: Buffer.from(mail, 'latin1') });
      return gateway.arrival(to, (m) => m.text.includes(`<${id}@threats.example>`));
    },
    async waitForOutcome(id, spoolId) {
      const isDelivered = (): boolean =>
        gateway.delivered.some((m) => m.text.includes(`<${id}@threats.example>`));
      await until(
        () => isDelivered() || findQuarantineFile(spoolId) !== undefined,
        QUARANTINE_TIMEOUT_MS,
        () => `neither delivered nor held\n${gateway.output()}`,
      );
      return isDelivered() ? 'delivered' : (await waitForQuarantined(spoolId)).reason;
    },
    held: waitForQuarantined,
    encrypt: (entity, certificates = ['alice.pem'], cipher = '-aes256') =>
      partner.run(['cms', '-encrypt', cipher, '-binary', '-outform', 'DER', ...certificates], entity),
    sign: (entity, args = ['-nodetach']) =>
      partner.run(
        [
          'cms',
          '-sign',
          '-binary',
          '-outform',
          'DER',
          '-md',
          'sha256',
          '-signer',
          'cert.pem',
          '-inkey',
          'key.pem',
          ...args,
        ],
        entity,
      ),
    async remove() {
      await gateway.remove();
      partner.remove();
    },
  };
}

async function encryptionCertificate(gateway: Gateway, address: string): Promise<Buffer> {
  const { rows } = await gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>(
    'certificates.list',
    { search: address, kind: 'own' },
  );
  const id = rows.find((row) => row.usage.includes('encrypt'))?.id;
  const pem = await gateway.admin.query<{ base64: string }>('certificates.export', { id, format: 'pem' });
  return Buffer.from(pem.base64, 'base64');
}

/** An application/pkcs7-mime entity around DER. */
export function pkcs7(der: Buffer, smimeType: string): string {
  const body = der.toString('base64').replace(/(.{76})/g, '$1\r\n');
  return `Content-Type: application/pkcs7-mime; smime-type=${smimeType}; name=smime.p7m\r\nContent-Transfer-Encoding: base64\r\n\r\n${body}\r\n`;
}

/** A multipart/signed entity of a part and the DER of a signature. */
export function multipartSigned(part: string, signature: Buffer): string {
  const base64 = signature.toString('base64').replace(/(.{76})/g, '$1\r\n');
  return `Content-Type: multipart/signed; protocol="application/pkcs7-signature"; micalg=sha-256; boundary=s\r\n\r\n--s\r\n${part}\r\n--s\r\nContent-Type: application/pkcs7-signature\r\nContent-Transfer-Encoding: base64\r\n\r\n${base64}\r\n--s--\r\n`;
}

/** The value of our status field, or `none` if the field is absent. */
export function getStatus(mail: CapturedMail): string {
  const found = [...mail.text.matchAll(/^X-Sealgate-Status: [\s\S]*?status=([a-z-]+)/gm)];
  assert.ok(found.length <= 1, 'more than one status');
  return found[0]?.[1] ?? 'none';
}

/** The status field without the parts that vary between messages. */
export function statusLine(mail: CapturedMail): string {
  const field = /^X-Sealgate-Status: ([\s\S]*?)\r\n(?![ \t])/m.exec(mail.text)?.[1] ?? '';
  return field
    .replace(/\s+/g, ' ')
    .replace(/id=[^;]*;/, '')
    .replace(/mac=.*$/, '');
}

/** The raw message followed by the decoded text of every base64 part: everything that a mail client could show. */
export function shownText(mail: CapturedMail): string {
  const blocks = [...mail.text.matchAll(/base64\r\n(?:[^\r\n]+\r\n)*\r\n([A-Za-z0-9+/=\r\n]+)/g)];
  return [mail.text, ...blocks.map(([, text]) => Buffer.from(text ?? '', 'base64').toString('utf8'))].join(
    '\n',
  );
}
