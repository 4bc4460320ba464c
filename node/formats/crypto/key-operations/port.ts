/** The private-key operations that CMS, X.509 and OpenPGP need. The `keys` process implements them; callers never see a private key. */

export type HashName = 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512';

export type SignatureScheme =
  | { readonly scheme: 'rsa-pkcs1'; readonly hash: HashName }
  | { readonly scheme: 'rsa-pss'; readonly hash: HashName; readonly saltBytes: number }
  | { readonly scheme: 'ecdsa'; readonly hash: HashName } // DER-encoded (r, s)
  | { readonly scheme: 'ed25519' }
  | { readonly scheme: 'ml-dsa'; readonly set: 44 | 65 | 87 }; // Pure, with an empty context (RFC 9882 §3.1)

/** Signs with one key, in software or in an HSM. `tbs` is the message, not its digest. */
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
  /** RSA key transport. Always returns `lengthBytes` octets, which are random if the padding was invalid. */
  unwrapRsa(request: {
    keyId: string;
    transport: KeyTransport;
    ciphertext: Uint8Array;
    lengthBytes: number;
  }): Promise<Uint8Array>;
  /** ECDH / X25519 raw shared secret with the peer's SubjectPublicKeyInfo. */
  deriveSharedSecret(request: { keyId: string; peerPublicKey: Uint8Array }): Promise<Uint8Array>;
  /** ML-KEM decapsulation. A ciphertext for another key yields a different, deterministic secret (implicit rejection). */
  decapsulate(request: { keyId: string; ciphertext: Uint8Array }): Promise<Uint8Array>;
  /**
   * Decrypts the session key of an OpenPGP message whose PKESK packets are given; null when none is addressed to this
   * key. A PKESK that is addressed to it by name and does not decrypt yields a random session key.
   */
  openPgpSessionKey(request: {
    keyId: string;
    /** The raw PKESK packets at the start of the message. */
    pkesk: Uint8Array;
  }): Promise<OpenPgpSessionKey | null>;
  /**
   * The signature value of an OpenPGP signature packet (RFC 9580 §5.2.3), in its wire form: MPIs, or native octets for
   * Ed25519 and Ed448. The packet around it is built by the caller, who knows the public key.
   */
  openPgpSign(request: {
    keyId: string;
    /** The signing key or subkey, in lower-case hex. */
    fingerprint: string;
    hash: HashName;
    /** What is hashed: salt, data, signature fields and trailer (§5.2.4); or, when `prehashed`, its digest. */
    input: Uint8Array;
    /** Avoids sending large data through the socket. Fails with `wrong-key-type` for ECDSA. */
    prehashed: boolean;
  }): Promise<Uint8Array>;
}
