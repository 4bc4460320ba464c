/**
 * Imports an existing private key into the token.
 *
 * Tokens in FIPS mode, and many others, reject a private key in plaintext (C_CreateObject). It is then wrapped here with
 * a one-time AES key, which is in turn wrapped for the token's wrapping key.
 */
import { createCipheriv, createPrivateKey, type KeyObject, publicEncrypt, randomBytes } from 'node:crypto';
import pkcs11, { type Mechanism, type Template } from 'pkcs11js';
import { hsmKeyType } from '#node/pki/hsm/key-types.ts';
import { keyUri } from '#node/pki/hsm/key-uri.ts';
import { HsmError, type KeyOptions } from '#node/pki/hsm/port.ts';
import {
  CKK_EC_EDWARDS,
  CKK_EC_MONTGOMERY,
  CKM_AES_KEY_WRAP_KWP,
  CKM_AES_KEY_WRAP_PAD,
  CKR_ACTION_PROHIBITED,
} from './constants.ts';
import { findKey, isCurveError, KEY_USES, privateKeyAttributes } from './key-pairs.ts';
import { supportsMechanism } from './mechanisms.ts';
import { pkcs11ErrorCode, tryVariants } from './pkcs11-errors.ts';
import { CURVES, ED25519_PARAMETERS, parsePublicKey, X25519_PARAMETERS } from './public-key.ts';
import type { TokenSession } from './token-session.ts';
import { withUnwrappingKey, wrappingKey } from './wrapping-key.ts';

/** One way to describe the key to a module. */
interface KeyTemplateVariant {
  /** Its type and permitted operations. */
  readonly typeAttributes: Template;
  readonly material: Template;
}

const REJECTIONS: readonly number[] = [
  CKR_ACTION_PROHIBITED,
  pkcs11.CKR_FUNCTION_NOT_SUPPORTED,
  pkcs11.CKR_FUNCTION_FAILED,
  pkcs11.CKR_TEMPLATE_INCOMPLETE,
  pkcs11.CKR_KEY_SIZE_RANGE,
  pkcs11.CKR_MECHANISM_PARAM_INVALID,
  pkcs11.CKR_WRAPPED_KEY_INVALID,
  pkcs11.CKR_WRAPPED_KEY_LEN_RANGE,
];

/** CKR_VENDOR_DEFINED is the highest of the 32 bits. */
const isVendorDefined = (rv: number): boolean => rv >>> 31 === 1;

/** Includes vendor-defined errors, with which some modules report their import policy. */
function isRejection(error: unknown): boolean {
  const rv = pkcs11ErrorCode(error);
  return rv !== null && (isCurveError(error) || REJECTIONS.includes(rv) || isVendorDefined(rv));
}

export function importKey(
  session: TokenSession,
  request: { id: string; pkcs8: Uint8Array } & KeyOptions,
): string {
  const pkcs8 = Buffer.from(request.pkcs8.buffer, request.pkcs8.byteOffset, request.pkcs8.length);
  try {
    if (findKey(session, request) === null)
      createKeyObject(session, privateKeyAttributes(Buffer.from(request.id), request), pkcs8);
  } finally {
    pkcs8.fill(0);
  }
  const { label: token, serial } = session.token;
  return keyUri({ token, serial, id: Buffer.from(request.id) });
}

function createKeyObject(session: TokenSession, common: Template, pkcs8: Buffer): void {
  const variants = buildVariants(parsePrivateKey(pkcs8));
  const importPlaintext = ({ typeAttributes, material }: KeyTemplateVariant): void =>
    void session.p11.C_CreateObject(session.handle, [...common, ...typeAttributes, ...material]);
  const importWrapped = ({ typeAttributes }: KeyTemplateVariant): void =>
    unwrapPrivateKey(session, pkcs8, [...common, ...typeAttributes]);
  const errors: string[] = [];
  for (const attempt of [importPlaintext, importWrapped]) {
    try {
      tryVariants(variants, isRejection, attempt);
      return;
    } catch (error) {
      if (!isRejection(error) && !(error instanceof HsmError)) throw error;
      errors.push((error as Error).message);
    }
  }
  throw new HsmError(
    'not-supported',
    `the token rejects this key both in plaintext (${errors[0]}) and wrapped (${errors[1]})`,
  );
}

function parsePrivateKey(pkcs8: Buffer): KeyObject {
  try {
    return createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  } catch {
    throw new HsmError('malformed', 'not a private key');
  }
}

const RSA_COMPONENTS = {
  n: pkcs11.CKA_MODULUS,
  e: pkcs11.CKA_PUBLIC_EXPONENT,
  d: pkcs11.CKA_PRIVATE_EXPONENT,
  p: pkcs11.CKA_PRIME_1,
  q: pkcs11.CKA_PRIME_2,
  dp: pkcs11.CKA_EXPONENT_1,
  dq: pkcs11.CKA_EXPONENT_2,
  qi: pkcs11.CKA_COEFFICIENT,
};

function buildVariants(key: KeyObject): KeyTemplateVariant[] {
  const component = (name: string): Buffer =>
    Buffer.from(key.export({ format: 'jwk' })[name as 'd'] ?? '', 'base64url');
  const buildTypeAttributes = (value: number, uses: Template): Template => [
    { type: pkcs11.CKA_KEY_TYPE, value },
    ...uses,
  ];
  const curveVariants = (keyType: number, uses: Template, names: readonly Buffer[]): KeyTemplateVariant[] =>
    names.map((value) => ({
      typeAttributes: buildTypeAttributes(keyType, uses),
      material: [
        { type: pkcs11.CKA_EC_PARAMS, value },
        { type: pkcs11.CKA_VALUE, value: component('d') },
      ],
    }));
  switch (hsmKeyType(key)) {
    case 'rsa': {
      const material = Object.entries(RSA_COMPONENTS).map(([name, type]) => ({
        type,
        value: component(name),
      }));
      return [{ typeAttributes: buildTypeAttributes(pkcs11.CKK_RSA, KEY_USES.rsa), material }];
    }
    case 'ec': {
      const curve = CURVES[key.export({ format: 'jwk' }).crv as keyof typeof CURVES];
      return curveVariants(pkcs11.CKK_EC, KEY_USES.ec, [curve.parameters]);
    }
    case 'ed25519':
      return curveVariants(CKK_EC_EDWARDS, KEY_USES.ed25519, ED25519_PARAMETERS);
    case 'x25519':
      return [CKK_EC_MONTGOMERY, CKK_EC_EDWARDS].flatMap((keyType) =>
        curveVariants(keyType, KEY_USES.x25519, X25519_PARAMETERS),
      );
    case null:
      throw new HsmError('not-supported', 'this type of key cannot be stored in a token');
  }
}

const KWP_IV = Buffer.from('a65959a6', 'hex'); // RFC 5649 §3
const AES_KEY_BYTES = 32;
const AES_BLOCK_BYTES = 16;

function unwrapPrivateKey(session: TokenSession, pkcs8: Buffer, template: Template): void {
  const { p11, handle } = session;
  const cbcIv = randomBytes(AES_BLOCK_BYTES);
  const methods: { mechanism: Mechanism; cipher: string; iv: Buffer }[] = [
    { mechanism: { mechanism: CKM_AES_KEY_WRAP_KWP }, cipher: 'id-aes256-wrap-pad', iv: KWP_IV },
    // Most modules implement RFC 5649 under this older name.
    { mechanism: { mechanism: CKM_AES_KEY_WRAP_PAD }, cipher: 'id-aes256-wrap-pad', iv: KWP_IV },
    { mechanism: { mechanism: pkcs11.CKM_AES_CBC_PAD, parameter: cbcIv }, cipher: 'aes-256-cbc', iv: cbcIv },
  ].filter(({ mechanism }) => supportsMechanism(session, { ...mechanism, flag: pkcs11.CKF_UNWRAP }));
  if (methods.length === 0) throw new HsmError('not-supported', 'it has no AES unwrapping mechanism');
  const secret = randomBytes(AES_KEY_BYTES);
  const wrappedSecret = publicEncrypt(
    { key: parsePublicKey(wrappingKey(session)), oaepHash: 'sha1' },
    secret,
  );
  try {
    withUnwrappingKey(session, wrappedSecret, (oneTimeKey) =>
      tryVariants(methods, isRejection, ({ mechanism, cipher, iv }) => {
        const wrapping = createCipheriv(cipher, secret, iv);
        const wrapped = Buffer.concat([wrapping.update(pkcs8), wrapping.final()]);
        return p11.C_UnwrapKey(handle, mechanism, oneTimeKey, wrapped, template);
      }),
    );
  } finally {
    secret.fill(0);
  }
}
