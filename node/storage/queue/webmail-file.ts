/**
 * The webmail servers, as `protect` tells `send` in a file that is sealed to the queue's key, since a private key stands in it. A
 * storage format: a field is only ever added.
 */
export interface WebmailFile {
  readonly v: 1;
  readonly servers: readonly WebmailWay[];
  /** What each server is told (node/partners/webmail/protocol/shared-settings.ts). */
  readonly settings: object;
}

export interface WebmailWay {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** SHA-256 of its certificate, hex. */
  readonly fingerprint: string;
  /** Said once, to a server that does not know the gateways yet. */
  readonly secret: string;
  /** PEM. */
  readonly identity: { readonly certificate: string; readonly key: string };
}
