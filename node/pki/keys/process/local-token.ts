/** Operations on a key in this gateway's own token, with the token's errors as those of the `keys` process. */

import { createPublicKey, type KeyObject, randomBytes } from 'node:crypto';
import { HSM_FAILED } from '#node/pki/hsm/hsm-problem.ts';
import type { HsmPort } from '#node/pki/hsm/port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { HsmKeyTestResult } from '#node/pki/keys/port.ts';
import { errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import { holdsKey, type KeyOperation } from './hsm-proof.ts';

type Hsm = Pick<HsmPort, 'findKey' | 'sign' | 'unwrapRsa' | 'deriveSharedSecret'>;

export const uriById = (id: string): string => `pkcs11:id=${id};type=private`;

export async function testKeyInToken(
  hsm: Hsm,
  key: { readonly keyId: string; readonly publicKey: KeyObject; readonly part?: string },
): Promise<HsmKeyTestResult> {
  const uri = await hsm.findKey({ id: key.part ?? key.keyId }).catch(rethrowAsKeysError);
  if (uri === null) return { kind: 'missing' };
  try {
    return (await holdsKey(key, (operation) => performLocally(hsm, uri, operation)))
      ? { kind: 'verified', uri }
      : { kind: 'missing' };
  } catch (error) {
    if ((error as KeysError).code === 'wrong-key-type') return { kind: 'unverified' };
    throw error;
  }
}

export async function performLocally(hsm: Hsm, uri: string, operation: KeyOperation): Promise<Uint8Array> {
  switch (operation.do) {
    case 'sign': {
      const { scheme, tbs, prehashed } = operation;
      return hsm.sign({ uri, scheme, tbs, ...(prehashed && { prehashed }) }).catch(rethrowAsKeysError);
    }
    case 'unwrapRsa': {
      const { do: _, keyId: __, part: ___, ...request } = operation;
      const random = randomBytes(operation.lengthBytes);
      return hsm.unwrapRsa({ uri, ...request }).catch((error: Error & { code?: string }) => {
        // A module's verdict on a ciphertext must not leak.
        if (error.code === 'malformed') return random;
        return rethrowAsKeysError(error);
      });
    }
    case 'deriveSharedSecret':
      return hsm
        .deriveSharedSecret({ uri, peerPublicKey: operation.peerPublicKey })
        .catch(rethrowAsKeysError);
  }
}

/**
 * A module that lacks a key the log says it has is the wrong one or was wiped. Treat it as unavailable until the right
 * one is installed.
 */
export function rethrowAsKeysError(error: Error & { readonly code?: string }): never {
  const { code, message } = error;
  switch (code) {
    case 'malformed':
    case 'wrong-key-type':
      throw new KeysError(code, message);
    case 'not-supported':
      throw new KeysError('wrong-key-type', message);
    default:
      throw new KeysError('unavailable', `${HSM_FAILED}: ${message}`, errorSubcode(error) ?? 'hsm-failed');
  }
}

export function parseSpki(spki: Uint8Array): KeyObject {
  try {
    return createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' });
  } catch {
    throw new KeysError('malformed', 'not a public key');
  }
}
