/**
 * Operations with keys that live in a hardware security module (HSM), between gateways: one that does not reach a key asks
 * another that does.
 *
 * `peer` of the gateway that is asked calls this port, on a socket of its own. No key that is sealed in the log is used for it, and
 * nothing is passed on to a third gateway.
 */

import type { KeyTransport, SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { KeyAlgorithm, MadeInHsm } from './port.ts';

/** As the methods of KeysPort with these names. */
export type HsmOperation =
  | {
      readonly do: 'sign';
      readonly keyId: string;
      readonly scheme: SignatureScheme;
      readonly tbs: Uint8Array;
    }
  | {
      readonly do: 'unwrapRsa';
      readonly keyId: string;
      readonly transport: KeyTransport;
      readonly ciphertext: Uint8Array;
      readonly lengthBytes: number;
    }
  | { readonly do: 'deriveSharedSecret'; readonly keyId: string; readonly peerPublicKey: Uint8Array }
  /** Gives a MadeInHsm. `keyId` is new. */
  | { readonly do: 'generate'; readonly keyId: string; readonly algorithm: KeyAlgorithm };

/** What an operation gives, but for `generate`: a signature, a key, a shared secret. */
export type HsmResult = Uint8Array | MadeInHsm;

export interface ForwardedOperationsPort {
  /**
   * For `gateway`, a member of the cluster by its certificate. Errors: `no-such-key` when this gateway does not reach it,
   * `unavailable`, `wrong-key-type`, `malformed`.
   */
  operateFor(request: { gateway: string; operation: HsmOperation }): Promise<HsmResult>;
}

/** What `keys` asks of its own gateway's `peer` (`hsmKeyRef`): one of these gateways does it; null: any other. */
export interface ForwardRequest {
  readonly gateways: readonly string[] | null;
  readonly operation: HsmOperation;
}

/**
 * For all gateways together. Modules that take two seconds for an operation are in time; the mail waits, and is not lost. Small ones take a
 * minute to make a key, and who gives up leaves it in the token.
 */
export const operationTimeoutMs = (operation: HsmOperation): number =>
  operation.do === 'generate' ? 180_000 : 15_000;
