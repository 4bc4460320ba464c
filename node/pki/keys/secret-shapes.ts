/** Secrets that stand in events, sealed: private keys and passwords. */

/** A secret as it stands in an event: AES-256-GCM under its subject's data key. */
export interface SealedSecret {
  readonly v: 1;
  /**
   * Whose data key: `person/<address>`, `authority/<id>`, `partner/<address>`, `connection/<id>`; `import/<keyId>` where
   * only the imported file says whose key it is.
   */
  readonly subject: string;
  /** Additional data is `stream|version|kind` of the event that will carry it. */
  readonly nonce: Uint8Array;
  readonly ciphertext: Uint8Array;
}

/** Names the event that will carry a sealed secret; bound as additional data, so it cannot be moved to another event. */
export interface SecretPlace {
  readonly stream: string;
  readonly version: number;
  readonly kind: string;
}
