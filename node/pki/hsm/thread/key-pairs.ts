/** Generates, finds and removes key pairs in the token. */

import pkcs11, { type Handle, type KeyPair, type Template } from 'pkcs11js';
import { KEY_NOT_IN_TOKEN } from '#node/pki/hsm/hsm-problem.ts';
import { keyUri, parseKeyUri } from '#node/pki/hsm/key-uri.ts';
import { HsmError, type HsmKey, type KeyOptions } from '#node/pki/hsm/port.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import {
  CKM_EC_EDWARDS_KEY_PAIR_GEN,
  CKM_EC_MONTGOMERY_KEY_PAIR_GEN,
  CKR_CURVE_NOT_SUPPORTED,
} from './constants.ts';
import { isTemplateError, pkcs11ErrorCode, tryVariants } from './pkcs11-errors.ts';
import { CURVES, ED25519_PARAMETERS, readPublicKey, X25519_PARAMETERS } from './public-key.ts';
import { findObjects, type PrivateKey, readAttributes, type TokenSession } from './token-session.ts';

const LABEL = 'Sealgate key';

const keyIdentity = (keyClass: number, id: Buffer): Template => [
  { type: pkcs11.CKA_CLASS, value: keyClass },
  { type: pkcs11.CKA_ID, value: id },
  { type: pkcs11.CKA_LABEL, value: LABEL },
];

/** The mechanism, and the PKCS#11 attributes of the public and the private key. */
interface KeyTemplate {
  readonly mechanism: number;
  readonly publicAttributes: Template;
  readonly privateAttributes: Template;
}

const canSign = (value: boolean) => ({ type: pkcs11.CKA_SIGN, value });
const canDerive = (value: boolean) => ({ type: pkcs11.CKA_DERIVE, value });

/** Signing is allowed wherever the key type supports it, because a signature proves that a token has the key. */
export const KEY_USES = {
  rsa: [canSign(true), { type: pkcs11.CKA_DECRYPT, value: true }],
  ec: [canSign(true), canDerive(true)],
  ed25519: [canSign(true), canDerive(false)],
  x25519: [canSign(false), canDerive(true)],
} satisfies Record<string, Template>;

function buildTemplates(algorithm: KeyAlgorithm): readonly KeyTemplate[] {
  switch (algorithm.type) {
    case 'rsa':
      return [
        {
          mechanism: pkcs11.CKM_RSA_PKCS_KEY_PAIR_GEN,
          publicAttributes: [
            { type: pkcs11.CKA_MODULUS_BITS, value: algorithm.bits },
            { type: pkcs11.CKA_PUBLIC_EXPONENT, value: Buffer.of(1, 0, 1) }, // 65537
          ],
          privateAttributes: KEY_USES.rsa,
        },
      ];
    case 'ec':
      return [ecTemplate(pkcs11.CKM_EC_KEY_PAIR_GEN, CURVES[algorithm.curve].parameters, KEY_USES.ec)];
    case 'ed25519':
      return ED25519_PARAMETERS.map((parameters) =>
        ecTemplate(CKM_EC_EDWARDS_KEY_PAIR_GEN, parameters, KEY_USES.ed25519),
      );
    case 'x25519':
      // SoftHSM treats it as an Edwards curve.
      return [CKM_EC_MONTGOMERY_KEY_PAIR_GEN, CKM_EC_EDWARDS_KEY_PAIR_GEN].flatMap((mechanism) =>
        X25519_PARAMETERS.map((parameters) => ecTemplate(mechanism, parameters, KEY_USES.x25519)),
      );
    default:
      throw new HsmError('not-supported', `${algorithm.type} keys cannot be generated in a token`);
  }
}

const ecTemplate = (mechanism: number, parameters: Buffer, privateAttributes: Template): KeyTemplate => ({
  mechanism,
  publicAttributes: [{ type: pkcs11.CKA_EC_PARAMS, value: parameters }],
  privateAttributes,
});

export function generate(
  session: TokenSession,
  { id: keyId, algorithm, ...options }: { id: string; algorithm: KeyAlgorithm } & KeyOptions,
): HsmKey {
  const idBytes = Buffer.from(keyId);
  const publicIdentity = keyIdentity(pkcs11.CKO_PUBLIC_KEY, idBytes);
  const privateKey = [PRIVATE_KEY_CLASS, { type: pkcs11.CKA_ID, value: idBytes }];
  const existing = findCompletePair(session, publicIdentity, privateKey);
  // With two private keys under one id, either might be used to sign.
  if (!existing && findObjects(session, privateKey).length > 0)
    throw new HsmError(
      'wrong-key-type',
      `the token already has a private key ${keyId} without a matching public key`,
    );
  const publicAttributes = [...publicIdentity, { type: pkcs11.CKA_TOKEN, value: true }];
  const publicKey =
    existing ??
    generatePair(session, algorithm, publicAttributes, privateKeyAttributes(idBytes, options)).publicKey;
  const { label: token, serial } = session.token;
  return { publicKey: readPublicKey(session, publicKey), uri: keyUri({ token, serial, id: idBytes }) };
}

export function findKey(session: TokenSession, { id: keyId }: { id: string }): string | null {
  const idBytes = Buffer.from(keyId);
  const found = findObjects(session, [PRIVATE_KEY_CLASS, { type: pkcs11.CKA_ID, value: idBytes }]);
  const { label: token, serial } = session.token;
  return found.length > 0 ? keyUri({ token, serial, id: idBytes }) : null;
}

/** Returns the public key of a complete pair. An orphaned one, left by an interrupted module, is deleted. */
export function findCompletePair(
  session: TokenSession,
  publicKey: Template,
  privateKey: Template,
): Handle | null {
  const found = findObjects(session, publicKey);
  if (found.length === 0 || findObjects(session, privateKey).length > 0) return found[0] ?? null;
  for (const object of found) session.p11.C_DestroyObject(session.handle, object);
  return null;
}

const CURVE_ERRORS = [
  CKR_CURVE_NOT_SUPPORTED,
  pkcs11.CKR_DOMAIN_PARAMS_INVALID,
  pkcs11.CKR_MECHANISM_INVALID,
  pkcs11.CKR_GENERAL_ERROR,
];

/** Modules differ in how they expect a curve to be named. */
export const isCurveError = (error: unknown): boolean =>
  isTemplateError(error) || CURVE_ERRORS.includes(pkcs11ErrorCode(error) ?? -1);

/** The same for generated and imported keys. A wrappable key can leave the token, but only under a trusted key. */
export const privateKeyAttributes = (id: Buffer, { wrappable = false }: KeyOptions): Template => [
  ...keyIdentity(pkcs11.CKO_PRIVATE_KEY, id),
  { type: pkcs11.CKA_TOKEN, value: true },
  { type: pkcs11.CKA_PRIVATE, value: true },
  { type: pkcs11.CKA_SENSITIVE, value: true },
  { type: pkcs11.CKA_EXTRACTABLE, value: wrappable },
  ...(wrappable ? [{ type: pkcs11.CKA_WRAP_WITH_TRUSTED, value: true }] : []),
];

export function generatePair(
  { p11, handle }: TokenSession,
  algorithm: KeyAlgorithm,
  publicAttributes: Template,
  privateAttributes: Template,
): KeyPair {
  return tryVariants(buildTemplates(algorithm), isCurveError, (template) =>
    p11.C_GenerateKeyPair(
      handle,
      { mechanism: template.mechanism },
      [...publicAttributes, { type: pkcs11.CKA_VERIFY, value: true }, ...template.publicAttributes],
      [...privateAttributes, ...template.privateAttributes],
    ),
  );
}

function uriToTemplate(uri: string): Template {
  const { id, object } = parseKeyUri(uri);
  return [
    ...(id ? [{ type: pkcs11.CKA_ID, value: id }] : []),
    ...(object === undefined ? [] : [{ type: pkcs11.CKA_LABEL, value: object }]),
  ];
}

const PRIVATE_KEY_CLASS = { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_PRIVATE_KEY };

/** Throws `wrong-key-type` for a key of the other kind. Cached per session, because the device may be remote. */
export function getPrivateKey(session: TokenSession, uri: string, kind: PrivateKey['kind']): PrivateKey {
  const cached = session.privateKeys.get(uri);
  if (cached?.kind === kind) return cached;
  const key = findPrivateKey(session, uri); // Another key may have taken its name.
  session.privateKeys.set(uri, key);
  if (key.kind !== kind)
    throw new HsmError('wrong-key-type', `this is ${kind === 'rsa' ? 'not an' : 'an'} RSA key`);
  return key;
}

function findPrivateKey(session: TokenSession, uri: string): PrivateKey {
  const template = [PRIVATE_KEY_CLASS, ...uriToTemplate(uri)];
  const found = findObjects(session, template);
  // Another program may have given its key the same id.
  const labelled =
    found.length > 1 ? findObjects(session, [...template, { type: pkcs11.CKA_LABEL, value: LABEL }]) : [];
  const handle = labelled[0] ?? found[0];
  if (!handle) throw new HsmError('no-such-key', KEY_NOT_IN_TOKEN, 'hsm-key-missing');
  const [type] = readAttributes(session, handle, [pkcs11.CKA_KEY_TYPE]);
  const kind = type!.readUInt32LE(0) === pkcs11.CKK_RSA ? 'rsa' : 'curve';
  const attribute = kind === 'rsa' ? pkcs11.CKA_MODULUS : pkcs11.CKA_EC_PARAMS;
  const [publicParameters] = readAttributes(session, handle, [attribute]);
  // Some modules prefix the modulus with a zero byte, but its length must equal that of a ciphertext.
  const start = kind === 'rsa' ? publicParameters!.findIndex((octet) => octet !== 0) : 0;
  return { handle, kind, publicParameters: publicParameters!.subarray(start) };
}

export function remove(session: TokenSession, { uri }: { uri: string }): void {
  const { p11, handle } = session;
  // Never remove keys that others created.
  const template = [...uriToTemplate(uri), { type: pkcs11.CKA_LABEL, value: LABEL }];
  for (const keyClass of [pkcs11.CKO_PRIVATE_KEY, pkcs11.CKO_PUBLIC_KEY])
    for (const object of findObjects(session, [{ type: pkcs11.CKA_CLASS, value: keyClass }, ...template]))
      p11.C_DestroyObject(handle, object);
}
