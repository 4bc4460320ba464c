/**
 * What a file that `sealgate.yaml` names under `extensions` may add to the gateway (docs/development/adr/0010-extensions.md).
 *
 * Shape:  one ES module without imports but those of Node, such as `node:crypto`; its default export is an `Extension`.
 * Reach:  the file runs where mails are open: in the workers of `protect`, and in `web` for its names. It must start without any
 *         right to files, network or other programs, which is tried before the gateway starts.
 * Errors: whatever is wrong with it stops the start. `encrypt` and `decrypt` never throw for octets of the right length.
 */
import type { AddedCipher } from '#node/formats/crypto/cms/extension-registry.ts';

export interface Extension {
  /** This contract; a later one keeps what this one promises. */
  readonly version: 1;
  /** Content ciphers of S/MIME. */
  readonly contentCiphers?: readonly AddedCipher[];
  /** Algorithms to choose for partners, beside the ready-made profiles. */
  readonly profiles?: readonly AddedProfile[];
}

export interface AddedProfile {
  /** Begins with `own-`: `sealgate certs profile bob@partner.example own-chacha`. */
  readonly name: `own-${string}`;
  /** What mail to the partner may use: object identifiers, or words of the gateway. Order says nothing. */
  readonly algorithms: readonly string[];
}
