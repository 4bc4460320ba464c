/**
 * A stand-in for Microsoft NDES, for what `scepserver` lacks: RA certificates, one-time passwords, pending requests and
 * CertPoll. OpenSSL verifies and decrypts the requests, issues the certificates and encrypts the responses.
 */

import { createPrivateKey, randomBytes, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { octetString, oid, printableString, sequence, set } from '#node/formats/crypto/asn1/der-writer.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import { signDetached, signOpaque } from '#node/formats/crypto/cms/sign.ts';
import { readAttributeValues } from '#node/formats/crypto/cms/signer-info.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { SCEP_OID, SCEP_SCHEME } from '#node/formats/crypto/scep/pki-message.ts';
import { issuingServer } from './issuing-server.ts';

export const NDES_USER = { name: 'EXAMPLE\\scep', password: 'correct horse' };

export type NdesServer = Awaited<ReturnType<typeof ndesServer>>;

export async function ndesServer() {
  const ca = issuingServer('Ndes Ltd');
  const { run, file } = ca;
  ca.issue('ra-sign', null, 'sign');
  ca.issue('ra-encrypt', null, 'encrypt');
  const readCertificate = (name: string) => readCertificateFile(file(`${name}.pem`))[0]!;
  const bundle = (...names: string[]): Buffer =>
    run(['crl2pkcs7', '-nocrl', '-outform', 'DER', ...names.flatMap((name) => ['-certfile', `${name}.pem`])]);
  const passwords = new Set<string>();
  const waiting = new Map<string, Buffer>();
  const defaults = () => ({
    capabilities: 'POSTPKIOperation\r\nRenewal\r\nSHA-512\r\nSHA-256\r\nSHA-1\r\nDES3',
    /** The certificates that GetCACert returns. */
    offered: ['ra-sign', 'ra-encrypt', 'issuing', 'root'],
    signer: 'ra-sign',
    needsApproval: false,
    allowsRenewal: true,
    allowsBasic: true,
    echoesNonce: true,
  });
  const behaviour = defaults();
  const messages: { method: string; type: string; transaction: string; csr: string }[] = [];

  function isAuthorised(type: string, csr: string): boolean {
    if (type !== '17') return passwords.delete(/challengePassword\s*:(\S+)/.exec(csr)?.[1] ?? '');
    return behaviour.allowsRenewal && readCertificate('client').isSignedBy(readCertificate('issuing'));
  }

  async function certRep(method: string, message: Buffer): Promise<Buffer> {
    const envelope = run(
      ['cms', '-verify', '-noverify', '-binary', '-inform', 'DER', '-signer', 'client.pem'],
      message,
    );
    const recipient = ['-recip', 'ra-encrypt.pem', '-inkey', 'ra-encrypt.key'];
    const content = run(['cms', '-decrypt', '-binary', '-inform', 'DER', ...recipient], envelope);
    const values = readAttributeValues(readBer(readSigned({ cms: [message] }).signers[0]!.signedAttributes!));
    const type = values.get(SCEP_OID.messageType)!.text();
    const transaction = values.get(SCEP_OID.transactionId)!.text();
    const csr =
      type === '20' ? '' : run(['req', '-inform', 'DER', '-verify', '-noout', '-text'], content).toString();
    messages.push({ method, type, transaction, csr });
    if (type !== '20' && isAuthorised(type, csr)) waiting.set(transaction, content);
    const request = waiting.get(transaction);
    const status = request ? (behaviour.needsApproval ? '3' : '0') : '2';
    const nonce = behaviour.echoesNonce ? values.get(SCEP_OID.senderNonce)!.octets() : randomBytes(16);
    const attributes = [
      sequence(oid(SCEP_OID.messageType), set(printableString('3'))),
      sequence(oid(SCEP_OID.transactionId), set(printableString(transaction))),
      sequence(oid(SCEP_OID.pkiStatus), set(printableString(status))),
      sequence(oid(SCEP_OID.recipientNonce), set(octetString(nonce))),
      ...(request ? [] : [sequence(oid(SCEP_OID.failInfo), set(printableString('2')))]),
    ];
    const signer = {
      certificate: readCertificate(behaviour.signer),
      sign: async (_: unknown, tbs: Uint8Array) =>
        sign('sha256', tbs, createPrivateKey(file(`${behaviour.signer}.key`))),
      scheme: SCEP_SCHEME,
      signingTimeMs: Date.now(),
      attributes,
      otherCertificates: [],
      encryptionCertificate: null,
    };
    if (!request || status !== '0') return signDetached([], signer);
    ca.answer(request);
    const encrypted = run(
      ['cms', '-encrypt', '-binary', '-des3', '-outform', 'DER', 'client.pem'],
      bundle('issued'),
    );
    return toBuffer(await signOpaque(toOctets(encrypted), signer));
  }

  function passwordPage(request: IncomingMessage, response: ServerResponse): void {
    const basic = `Basic ${Buffer.from(`${NDES_USER.name}:${NDES_USER.password}`).toString('base64')}`;
    if (!behaviour.allowsBasic || request.headers.authorization !== basic) {
      const schemes = ['Negotiate', 'NTLM', ...(behaviour.allowsBasic ? ['Basic realm="ndes"'] : [])];
      return void response.writeHead(401, { 'www-authenticate': schemes }).end();
    }
    const password = randomBytes(8).toString('hex').toUpperCase();
    passwords.add(password);
    const page =
      '<P> The thumbprint (hash value) for the CA certificate is: <B> A656FA66 AB12B433 A2DA5CF7 CC153D9A </B>' +
      `<P> The enrollment challenge password is: <B> ${password} </B>`;
    response.end(Buffer.from(page, 'utf16le'));
  }

  const scep = createHttpServer(async (request, response) => {
    const query = new URL(request.url ?? '', 'http://ndes.example').searchParams;
    if (query.get('operation') === 'GetCACaps') return response.end(behaviour.capabilities);
    if (query.get('operation') === 'GetCACert') return response.end(bundle(...behaviour.offered));
    const { method = '' } = request;
    const message =
      method === 'POST' ? await buffer(request) : Buffer.from(query.get('message') ?? '', 'base64');
    return response.end(await certRep(method, message));
  });
  const admin = createServer({ key: file('tls.key'), cert: file('tls.pem') }, passwordPage);
  await Promise.all([scep, admin].map((item) => once(item.listen(0, '127.0.0.1'), 'listening')));
  return {
    url: `http://127.0.0.1:${(scep.address() as AddressInfo).port}/certsrv/mscep/mscep.dll`,
    challengeUrl: `https://127.0.0.1:${(admin.address() as AddressInfo).port}/certsrv/mscep_admin/`,
    trust: file('tls.pem').toString(),
    fingerprintOf: (name: string): string => readCertificate(name).sha256,
    behaviour,
    messages,
    passwords,
    run,
    reset: () => void Object.assign(behaviour, defaults()),
    async close(): Promise<void> {
      await Promise.all([scep, admin].map((item) => once(item.close(), 'close')));
      ca.remove();
    },
  };
}
