/** The request schemas of the `keys` process. Every request on the socket is validated against them first. */

import { z } from 'zod';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { PASSWORD_FORMS } from '#domain/partners/pdf/password-form.ts';
import { ACCOUNT_OPENED, PASSWORD_RESET } from '#domain/partners/webmail/webmail-account.ts';
import { HSM_OPENPGP_ALGORITHMS } from '#domain/pki/keys/key-storage-policy.ts';
import { SIGN_IN_METHODS } from '#domain/policy/sign-in-methods.ts';
import { KEYS_MAX } from '#node/formats/crypto/pkcs12/write-pkcs12.ts';
import type { ForwardedOperationsPort } from '#node/pki/keys/forwarding-port.ts';
import { algorithm, hash, scheme, transport, wrappedKey } from '#node/pki/keys/operation-schemas.ts';
import { type KeysPort, TOKEN_PURPOSES } from '#node/pki/keys/port.ts';
import type { PdfKeysPort, WebKeysPort } from '#node/pki/keys/restricted-ports.ts';
import type { RequestSchemas } from '#node/platform/ipc/validated-calls.ts';
import { recordedSecretSchema } from './sealed-secret.ts';

const octets = z.instanceof(Uint8Array);
const keyId = z.string().regex(/^[0-9A-Za-z._-]{1,128}$/);
/** The owner of a secret, whose data key encrypts it. `|` is excluded because it separates the fields of the additional data. */
const subject = z.string().regex(/^(person|authority|partner|connection|import)\/[^|\p{Cc}]{1,400}$/u);
/** The event that will carry the sealed secret, which is bound to it. */
const eventRef = z.strictObject({
  stream: z.string().regex(/^key\/[0-9A-Za-z._-]{1,128}$/),
  version: z.number().int().positive(),
  kind: z.string().regex(/^[A-Za-z]{1,64}$/),
});
const pdfStream = z.string().regex(/^pdf-pair\/[^\p{Cc}]{1,600}$/u);
const pdfSubject = z.string().regex(/^partner\/[^\p{Cc}]{1,400}$/u);
const phoneOwner = z.string().regex(/^[^\p{Cc}]{3,400}$/u);
const version = z.number().int().positive();
const pdfEventRef = z.strictObject({ stream: pdfStream, version, kind: z.literal('PdfPasswordSet') });
const webmailStream = z.string().regex(/^webmail-account\/[^\p{Cc}]{3,400}$/u);
const webmailEventRef = z.strictObject({
  stream: webmailStream,
  version,
  kind: z.enum([ACCOUNT_OPENED, PASSWORD_RESET]),
});
const newPassword = { form: z.enum(PASSWORD_FORMS), bits: z.number().int().min(80).max(256) };
const PASSWORD_CHARS_MAX = 1000; // For login attempts from outside; stored passwords are shorter.
const pdfPassword = z.string().min(1).max(PASSWORD_CHARS_MAX);
const tokenPurpose = z.enum(TOKEN_PURPOSES);
/** Most tokens must fit in a link, but a webhook's holds CA certificates, and refresh tokens can be long. */
const tokenBytesMax = (purpose: string): number =>
  ['server-password', 'sign-in-secret'].includes(purpose) ? 20_000 : 4096;
const MESSENGER_REQUEST_BYTES_MAX = 65_536;

const SESSION_KEY_BYTES_MAX = 64;
const LIFETIME_SECONDS_MAX = 100 * 366 * 86_400;

const OWNERS_MAX = 1000; // The number of our addresses in one key.

const TEMPORARY_KEY_MS_MAX = HOUR_MS; // Long enough to create a CA and sign CRLs.

const nodeId = z.string().regex(/^[a-z0-9-]{3,80}$/);
const nodeKey = octets.refine((key) => key.length === 32);
/** The SubjectPublicKeyInfo of the RSA wrapping key in a gateway's HSM. */
const tokenKey = octets.refine((key) => key.length <= 2048).optional();
const holder = z.strictObject({ node: nodeId, nodeKey, tokenKey });
const authority = z.enum(['gateway', 'peer', 'client']);
/** The version number of a cluster CA's key or of the cluster's shared secrets. Each rotation increments it. */
const keyVersion = z.number().int().positive();

const sign = { keyId, scheme, tbs: octets };
const unwrapRsa = {
  keyId,
  transport,
  ciphertext: octets,
  lengthBytes: z.number().int().min(1).max(SESSION_KEY_BYTES_MAX),
};
const deriveSharedSecret = { keyId, peerPublicKey: octets };

const part = keyId.optional();
const newOpenPgpKey = {
  userId: z.strictObject({ name: z.string().max(200), address: z.string().min(3).max(320).optional() }),
  certifiesOnly: z.boolean().optional(),
  eventRef,
  expiresInSeconds: z.number().int().min(0).max(LIFETIME_SECONDS_MAX),
};

export const REQUESTS: RequestSchemas<KeysPort> = {
  generate: z.strictObject({ algorithm, subject, eventRef }),
  generateInHsm: z.strictObject({ algorithm, eventRef }),
  testHsmKey: z.strictObject({ keyId }),
  hsmKeyUsage: z.strictObject({}),
  copyToHsm: z.strictObject({ keyId }),
  findReplicationLimit: z.strictObject({ algorithm }),
  replicateHsmKey: z.strictObject({ keyId, gateway: nodeId }),
  generateOpenPgp: z.strictObject({
    ...newOpenPgpKey,
    algorithm: z.enum(['curve25519', 'rsa3072', 'rsa4096']),
    subject,
  }),
  generateOpenPgpInHsm: z.strictObject({ ...newOpenPgpKey, algorithm: z.enum(HSM_OPENPGP_ALGORITHMS) }),
  extendOpenPgpInHsm: z.strictObject({ keyId, eventRef }),
  importPrivateKey: z.strictObject({ pkcs8: octets, password: z.string().optional(), subject, eventRef }),
  importOpenPgp: z.strictObject({ secretKey: octets, passphrase: z.string(), subject, eventRef }),
  extendOpenPgp: z.strictObject({
    keyId,
    destinations: z.array(z.strictObject({ subject, eventRef })).min(1).max(OWNERS_MAX),
  }),
  listPkcs12: z.strictObject({ p12: octets, password: z.string() }),
  importPkcs12: z.strictObject({
    p12: octets,
    password: z.string(),
    keyIndex: z.number().int().min(0).max(1000).optional(),
    subject,
    eventRef,
  }),
  exportPkcs12: z.strictObject({
    keys: z
      .array(
        z.strictObject({ keyId, certificates: z.array(octets).max(100), friendlyName: z.string().max(400) }),
      )
      .min(1)
      .max(KEYS_MAX),
    caCertificates: z.array(octets).max(100),
    password: z.string().min(1),
  }),
  exportOpenPgp: z.strictObject({ keyId, publicKey: octets, passphrase: z.string().min(1) }),
  loadTemporaryKey: z.strictObject({
    keyId,
    p12: octets,
    password: z.string(),
    durationMs: z.number().int().positive().max(TEMPORARY_KEY_MS_MAX),
  }),
  eraseCaKeys: z.strictObject({ authorityId: z.string().regex(/^[a-z0-9-]{1,80}$/), keyId }),
  replicateDataKey: z.strictObject({ subject }),
  resealDivergedSecret: z.strictObject({
    secret: recordedSecretSchema,
    eventRef: z.union([eventRef, pdfEventRef, webmailEventRef]),
    newVersion: version,
    dataKey: octets,
    clusterKeyBox: octets.nullable(),
    formerDirectory: z
      .string()
      .regex(/^before-join-[\w-]{1,80}$/)
      .nullable(),
  }),
  eraseDataKey: z.strictObject({
    subject: subject.regex(/^(person|partner|import|authority)\//),
    keyIds: z.array(keyId),
  }),
  sign: z.strictObject(sign),
  unwrapRsa: z.strictObject(unwrapRsa),
  deriveSharedSecret: z.strictObject(deriveSharedSecret),
  decapsulate: z.strictObject({ keyId, ciphertext: octets }),
  openPgpSessionKey: z.strictObject({ keyId, pkesk: octets }),
  openPgpSign: z.strictObject({
    keyId,
    fingerprint: z.string().regex(/^[0-9a-f]{40}([0-9a-f]{24})?$/),
    hash,
    input: octets,
    prehashed: z.boolean(),
  }),
  /** `box` is a sealed box: a file key encrypted to an X25519 public key (node/storage/spool/sealed-box.ts). */
  openSealedKey: z.strictObject({ box: octets }),
  sealedKeySecret: z.strictObject({ box: octets }),
  mac: z.strictObject({ purpose: z.literal('status-header'), data: octets }),
  nodeKey: z.strictObject({}),
  distributeClusterKey: holder,
  getNodeCaPublicKey: z.strictObject({ authority, keyVersion }),
  signWithNodeCa: z.strictObject({ authority, keyVersion, scheme, tbs: octets }),
  rotateClusterKey: z.strictObject({
    replacement: z.string().regex(/^[0-9a-z-]{1,80}$/),
    keyVersion,
    holders: z.array(holder).min(1).max(1000),
  }),
  refreshSecrets: z.strictObject({ keyVersion }),
  masterKeyProblem: z.strictObject({}),
  lacksClusterKey: z.strictObject({}),
  listPeersWithoutTransportKey: z.strictObject({}),
  rotationProgress: z.strictObject({}),
  sealPhoneNumber: z.strictObject({ address: phoneOwner, number: z.string().regex(/^\+\d{8,15}$/) }),
  openPhoneNumber: z.strictObject({ address: phoneOwner, secret: recordedSecretSchema }),
  generatePdfPassword: z.strictObject({ ...newPassword, subject: pdfSubject, eventRef: pdfEventRef }),
  sealPdfPassword: z.strictObject({ password: pdfPassword, subject: pdfSubject, eventRef: pdfEventRef }),
  checkPdfPassword: z.strictObject({ stream: pdfStream, version, password: pdfPassword }),
  movePdfPassword: z.strictObject({ stream: pdfStream, version, to: pdfStream }),
  pdfMailboxName: z.strictObject({ stream: pdfStream, version }),
  showPdfPassword: z.strictObject({ stream: pdfStream, shownVersion: version }),
  createWebmailAccount: z.strictObject({
    address: z.string().min(3).max(320),
    ...newPassword,
    isShort: z.boolean().optional(),
    eventRef: webmailEventRef,
  }),
  showWebmailPassword: z.strictObject({ stream: webmailStream, version }),
  /** `createdVersion` is the version of the event that created the account. */
  resetWebmailPassword: z.strictObject({
    stream: webmailStream,
    createdVersion: version,
    sameAs: z.strictObject({ stream: webmailStream, version }).optional(),
    ...newPassword,
    isShort: z.boolean().optional(),
    eventRef: webmailEventRef,
  }),
  sealToken: z
    .strictObject({ purpose: tokenPurpose, data: octets })
    .refine(({ purpose, data }) => data.length <= tokenBytesMax(purpose)),
  openToken: z
    .strictObject({ purpose: tokenPurpose, token: z.string() })
    .refine(({ purpose, token }) => token.length <= tokenBytesMax(purpose) * 2),
  /** Signs a request to the messenger, the external service that delivers passwords, for example by SMS. */
  signMessengerRequest: z.strictObject({
    data: octets.refine((data) => data.length <= MESSENGER_REQUEST_BYTES_MAX),
  }),
};

/** Requests on the socket that only `protect` may use. */
export const PDF_REQUESTS: RequestSchemas<PdfKeysPort> = {
  pdfPassword: z.strictObject({ stream: pdfStream, version }),
  pdfMailbox: z.strictObject({ stream: pdfStream, version }),
  webmailPassword: z.strictObject({ stream: webmailStream, version }),
  webmailPrivateKey: z.strictObject({
    stream: webmailStream,
    createdVersion: version,
    method: z.enum(SIGN_IN_METHODS),
  }),
  webmailCodeKeys: z.strictObject({ stream: webmailStream, createdVersion: version }),
  webmailNameKey: z.strictObject({}),
  signInSecret: z.strictObject({ purpose: z.enum(['codes', 'links', 'add-in', 'proofs']) }),
};

/** Requests on the socket that only `web` may use. */
export const WEB_REQUESTS: RequestSchemas<WebKeysPort> = {
  sealServerKey: z.strictObject({ pkcs8: octets }),
  openServerKey: z.strictObject({
    secret: z.strictObject({
      v: z.literal(1),
      subject: z.string().startsWith('tls-server/'),
      nonce: octets,
      ciphertext: octets,
    }),
  }),
  openDecisionFileKey: z.strictObject({ box: octets }),
};

/** Requests that `peer` forwards from other gateways. */
export const GATEWAY_REQUESTS: RequestSchemas<ForwardedOperationsPort> = {
  performForGateway: z.strictObject({
    gateway: nodeId,
    operation: z.discriminatedUnion('do', [
      z.strictObject({ do: z.literal('sign'), ...sign, part, prehashed: z.boolean().optional() }),
      z.strictObject({ do: z.literal('unwrapRsa'), ...unwrapRsa, part }),
      z.strictObject({ do: z.literal('deriveSharedSecret'), ...deriveSharedSecret, part }),
      z.strictObject({ do: z.literal('generate'), keyId, algorithm }),
      z.strictObject({ do: z.literal('receive'), keyId, publicKey: octets, wrapped: wrappedKey.optional() }),
    ]),
  }),
};
