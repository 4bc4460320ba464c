/**
 * Forwards HSM operations between gateways: one that cannot reach a key calls another that can.
 *
 * The `peer` process of the receiving gateway calls this port on a dedicated socket. It never uses keys that are sealed
 * in the log, and never forwards an operation to a third gateway.
 */

import type { KeyTransport, SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { GeneratedHsmKey, KeyAlgorithm, WrappedKey } from './port.ts';

interface KeyName {
  readonly keyId: string;
  /** For an OpenPGP key: the id in the token of its primary key or subkey. */
  readonly part?: string;
}

/** Offers a key to a token, or with `wrapped` delivers it. `keyId` is its id in the token. */
export interface ReceiveOperation {
  readonly do: 'receive';
  readonly keyId: string;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  readonly wrapped?: WrappedKey;
}

/** `uri` is null if the token lacks the offered key, and can take it. */
export interface ReceivedKey {
  readonly uri: string | null;
}

/** `do` mostly names the KeysPort method that the operation mirrors. The field is part of the protocol between gateways. */
export type HsmOperation =
  | (KeyName & {
      readonly do: 'sign';
      readonly scheme: SignatureScheme;
      readonly tbs: Uint8Array;
      /** `tbs` is the digest. */
      readonly prehashed?: boolean;
    })
  | (KeyName & {
      readonly do: 'unwrapRsa';
      readonly transport: KeyTransport;
      readonly ciphertext: Uint8Array;
      readonly lengthBytes: number;
    })
  | (KeyName & { readonly do: 'deriveSharedSecret'; readonly peerPublicKey: Uint8Array })
  /** Returns a GeneratedHsmKey. `keyId` is new. */
  | { readonly do: 'generate'; readonly keyId: string; readonly algorithm: KeyAlgorithm }
  | ReceiveOperation;

/** A signature, key or shared secret, or the answer to `generate` or `receive`. */
export type HsmResult = Uint8Array | GeneratedHsmKey | ReceivedKey;

export interface ForwardedOperationsPort {
  /**
   * Performs an operation for `gateway`, a cluster member authenticated by its certificate. Errors: `no-such-key` if
   * this gateway cannot reach the key, `unavailable`, `wrong-key-type`, `malformed`.
   */
  performForGateway(request: { gateway: string; operation: HsmOperation }): Promise<HsmResult>;
}

/** One of `gateways` performs the operation, or any other gateway if null. */
export interface ForwardRequest {
  readonly gateways: readonly string[] | null;
  readonly operation: HsmOperation;
}

/** The call from `keys` to the local `peer`. */
export interface ForwardingPort {
  /** Rejects with KeysError. */
  forwardHsmOperation(request: ForwardRequest): HsmResult;
}

/**
 * The total timeout across all gateways. It allows for modules that take two seconds per operation; on a timeout the message is
 * deferred, not lost. Small modules take a minute to generate a key, and giving up would orphan it in the token. The timeout
 * for offering a key is short, because the creation of a new key waits for the response.
 */
export function operationTimeoutMs(operation: HsmOperation): number {
  if (operation.do === 'generate') return 180_000;
  return operation.do === 'receive' && !operation.wrapped ? 5_000 : 15_000;
}
