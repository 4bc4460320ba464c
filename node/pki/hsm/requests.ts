/** The request schemas of the `hsm` process. */

import { z } from 'zod';
import { HSM_KEY_TYPES, type HsmConsolePort, type HsmPort } from '#node/pki/hsm/port.ts';
import { algorithm, scheme, transport, wrappedKey } from '#node/pki/keys/operation-schemas.ts';
import type { RequestSchemas } from '#node/platform/ipc/validated-calls.ts';

const octets = z.instanceof(Uint8Array);
const id = z.string().regex(/^[0-9A-Za-z._/-]{1,128}$/);
const uri = z.string().max(2000);
const name = z.string().max(4000);
const type = z.enum(HSM_KEY_TYPES);
const wrappable = z.boolean().optional();
const empty = z.strictObject({});
const CONTENT_KEY_BYTES_MAX = 64;
/** No token has longer PINs, so do not pass them to the module. */
const PIN_CHARS_MAX = 255;

export const REQUESTS: RequestSchemas<HsmPort> = {
  status: empty,
  wrappingKey: empty,
  isTrusted: z.strictObject({ publicKey: octets }),
  findUnenforcedProtection: empty,
  findSealingLimit: empty,
  generateSealingKey: z.strictObject({ id }),
  sealingKeys: empty,
  seal: z.strictObject({ id, name, secret: octets }),
  open: z.strictObject({ id, name, sealed: octets }),
  wrapSealingKey: z.strictObject({ id, recipientKey: octets }),
  importSealingKey: z.strictObject({ id, wrapped: octets }),
  removeSealingKey: z.strictObject({ id }),
  generate: z.strictObject({ id, algorithm, wrappable }),
  importKey: z.strictObject({ id, pkcs8: octets, wrappable }),
  findWrappingLimit: z.strictObject({ type }),
  lacksTransportKey: z.strictObject({ recipientKey: octets }),
  wrapKey: z.strictObject({ uri, type, recipientKey: octets }),
  importWrappedKey: z.strictObject({ id, type, wrapped: wrappedKey }),
  findKey: z.strictObject({ id }),
  sign: z.strictObject({ uri, scheme, tbs: octets, prehashed: z.boolean().optional() }),
  unwrapRsa: z.strictObject({
    uri,
    transport,
    ciphertext: octets,
    lengthBytes: z.number().int().min(1).max(CONTENT_KEY_BYTES_MAX),
  }),
  deriveSharedSecret: z.strictObject({ uri, peerPublicKey: octets }),
  remove: z.strictObject({ uri }),
};

export const CONSOLE_REQUESTS: RequestSchemas<HsmConsolePort> = {
  status: empty,
  state: empty,
  unlock: z.strictObject({ pin: z.string().min(1).max(PIN_CHARS_MAX) }),
  wrappingKey: empty,
  trustedKeys: empty,
  check: empty,
};
