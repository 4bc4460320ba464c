/**
 * The interface of a file listed under `extensions` in `sealgate.yaml` (docs/development/adr/0004-cms-implementation.md).
 *
 * An extension is a single ES module that imports only Node built-ins, such as `node:crypto`, and whose default export
 * is an `Extension`. It runs in the `protect` workers, which see plaintext, and in `web`, which needs its names. It
 * must load without file, network or child process permissions. This is checked at startup, and any error prevents the
 * gateway from starting. `encrypt` and `decrypt` must not throw for input of the right length.
 */
import type { ExtensionCipher } from '#node/formats/crypto/cms/extension-registry.ts';

export interface Extension {
  /** The version of this interface. Later versions will be backward compatible. */
  readonly version: 1;
  /** Content ciphers of S/MIME. */
  readonly contentCiphers?: readonly ExtensionCipher[];
  /** Algorithm profiles for partners, in addition to the built-in ones. */
  readonly profiles?: readonly ExtensionProfile[];
}

export interface ExtensionProfile {
  /** Begins with `own-`: `sealgate certs profile bob@partner.example own-chacha`. */
  readonly name: `own-${string}`;
  /** The algorithms allowed for messages to the partner, as object identifiers or built-in names, in any order. */
  readonly algorithms: readonly string[];
}
