/** Trust on first use: an external user's first key is accepted for encryption, without a CA or an operator. */

/** The target of the setting that applies to domains without their own. */
export const EVERY_DOMAIN = '*';

/** Why a message has no DKIM signature that vouches for its sender and its content. */
export type DkimFault =
  | 'dkim-missing'
  | 'dkim-failed' // aligned, but it does not verify
  | 'dkim-unavailable' // DNS did not respond
  | 'dkim-not-aligned'
  | 'dkim-partial'; // it leaves part of the body, or the message's structure, open to change

/** The outcome for a key. These codes are stored in message traces. */
export type FirstUseOutcome =
  | 'accepted'
  | 'not-signed' // this key did not sign the whole message as its From address
  | 'unusable' // it cannot encrypt, or is weak or expired
  | 'other-addresses'
  | DkimFault
  | 'changed'
  | 'has-key'
  | 'has-password'
  | 'rate-limited'
  | 'log-unavailable';

export interface FirstUseReport {
  /** `smime/<sha256>` or `openpgp/<fingerprint>`. */
  readonly key: string;
  readonly outcome: FirstUseOutcome;
}
