/** The private-key operations that CMS, X.509 and OpenPGP need. The `keys` process implements them; callers never see a private key. */

export type HashName = 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512';

export type SignatureScheme =
  | { readonly scheme: 'rsa-pkcs1'; readonly hash: HashName }
  | { readonly scheme: 'rsa-pss'; readonly hash: HashName; readonly saltBytes: number }
  | { readonly scheme: 'ecdsa'; readonly hash: HashName } // DER-encoded (r, s)
  | { readonly scheme: 'ed25519' }
  | { readonly scheme: 'ml-dsa'; readonly set: 44 | 65 | 87 }; // Pure, with an empty context (RFC 9882 §3.1)

/** Signs with one key; a software key, or one in an HSM, the caller cannot tell. `tbs` is the message, not its digest. */
export type Signer = (scheme: SignatureScheme, tbs: Uint8Array) => Promise<Uint8Array>;

export type KeyTransport =
  | { readonly scheme: 'rsa-pkcs1' }
  | {
      readonly scheme: 'rsa-oaep';
      readonly hash: HashName;
      readonly mgfHash: HashName;
      readonly label?: Uint8Array;
    };

export interface OpenPgpSessionKey {
  /** openpgp.js's name of the cipher; null when the encrypted data packet itself names it (SEIPDv2). */
  readonly algorithm: string | null;
  readonly key: Uint8Array;
}

export interface PrivateKeyOperations {
  /** RSA key transport; always `lengthBytes` octets, random when the padding was wrong. */
  unwrapRsa(request: {
    keyId: string;
    transport: KeyTransport;
    ciphertext: Uint8Array;
    lengthBytes: number;
  }): Promise<Uint8Array>;
  /** ECDH / X25519 raw shared secret with the peer's SubjectPublicKeyInfo. */
  deriveSharedSecret(request: { keyId: string; peerPublicKey: Uint8Array }): Promise<Uint8Array>;
  /** ML-KEM: the shared secret in this ciphertext; another one, always the same, when it was not made for this key. */
  decapsulate(request: { keyId: string; ciphertext: Uint8Array }): Promise<Uint8Array>;
  /**
   * Decrypts the session key of an OpenPGP message whose PKESK packets are given; null when none is addressed to this
   * key. A PKESK that is addressed to it by name and does not decrypt yields a random session key.
   */
  openPgpSessionKey(request: {
    keyId: string;
    /** The PKESK packets in front of the message, as they stand. */
    pkesk: Uint8Array;
  }): Promise<OpenPgpSessionKey | null>;
  /**
   * The signature value of an OpenPGP signature packet (RFC 9580 §5.2.3), in its wire form: MPIs, or native octets for
   * Ed25519 and Ed448. The packet around it is built by the caller, who knows the public key.
   */
  openPgpSign(request: {
    keyId: string;
    /** Of the key or subkey that signs; hex, lower case. */
    fingerprint: string;
    hash: HashName;
    /** What is hashed: salt, data, signature fields and trailer (§5.2.4); or, when `prehashed`, its digest. */
    input: Uint8Array;
    /** Spares large data the way through the socket. Not for ECDSA: `wrong-key-type`. */
    prehashed: boolean;
  }): Promise<Uint8Array>;
}
