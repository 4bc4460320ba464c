/**
 * The envelope and session data of a received message. Everything here comes from SMTP (RFC 5321), never from the
 * header.
 *
 * These types are also the storage format of the spool header (`SpoolHeader.v`), so fields may only be added.
 */

import type { Language } from '#domain/kernel/language.ts';

/** A recipient from RCPT TO. `address` is in the strict parser's canonical form, `local@domain`. */
export interface EnvelopeRecipient {
  readonly address: string;
  /** RFC 3461 §4.1. If absent, the default applies (failure, and possibly delay). */
  readonly notify?: readonly ('NEVER' | 'SUCCESS' | 'FAILURE' | 'DELAY')[];
  /** RFC 3461 §4.2, as received but with xtext decoded: `rfc822;user@host`. */
  readonly orcpt?: string;
  /**
   * The address to show in delivery reports instead. The sender wrote to it, and must not learn where the message was
   * forwarded (RFC 3464 §4.2).
   */
  readonly knownAs?: string;
  /**
   * For a queued message: the address belongs to another organisation on this cluster, so the message is received again
   * and decrypted under that organisation's rules.
   */
  readonly comesBack?: true;
}

export interface Envelope {
  /** MAIL FROM; null for the null reverse-path `<>`. */
  readonly sender: string | null;
  readonly recipients: readonly EnvelopeRecipient[];
  /** The body type that the sender declared (RFC 6152, RFC 3030). */
  readonly body: '7BIT' | '8BITMIME' | 'BINARYMIME';
  /** RFC 6531: at least one address or header may be UTF-8. */
  readonly smtpUtf8: boolean;
  /** RFC 8689. */
  readonly requireTls: boolean;
  readonly dsn: { readonly ret?: 'FULL' | 'HDRS'; readonly envid?: string };
}

/** The side that the connection is proven to come from. Never derived from a sender address. */
export type Zone = 'inside' | 'outside';

/** The certificate that a TLS client presented. Its names prove something only in combination with its CA. */
export interface ClientCertificate {
  /** SHA-256 of the whole certificate (DER) and of its public key (SubjectPublicKeyInfo), hexadecimal. */
  readonly sha256: string;
  readonly keySha256: string;
  /** The certificate is within its validity period. */
  readonly isInTime: boolean;
  /** DNS names, lower case. */
  readonly names: readonly string[];
  readonly issuer: string;
  /**
   * The CA that vouches for it: `public` for a publicly trusted CA, or the SHA-256 of a CA that an administrator
   * configured. Null if there is none or the certificate is invalid.
   */
  readonly authority: string | null;
}

/** The configured cloud mail server that is proven to have sent this message. */
export interface CloudOrigin {
  /** The server's name in the event log. */
  readonly server: string;
  /** `stranger`: an external sender wrote the message, and the tenant relayed it. */
  readonly by: 'tenant' | 'stranger';
  /** The loop marks that the gateway added on an earlier outbound or inbound pass. Not yet verified. */
  readonly outMark?: string;
  readonly inMark?: string;
}

/** How to write to an external user about a message that they wrote in a browser. */
export interface BrowserLocale {
  /** The language of the page. */
  readonly language: Language;
  readonly timeZone: string;
}

export interface SessionInfo {
  /** Unique per TCP session, for the trace. */
  readonly sessionId: string;
  /** Name of the listener in the configuration. */
  readonly listener: string;
  readonly zone: Zone;
  readonly peerAddress: string;
  /** The client's name in reverse DNS, if that name resolves to its address. Not looked up for clients inside. */
  readonly peerName?: string;
  readonly peerPort: number;
  readonly localPort: number;
  /** The name given with EHLO or HELO, as received. */
  readonly helo: string;
  readonly esmtp: boolean;
  readonly tls: { readonly protocol: string; readonly cipher: string } | null;
  /** A connection rule accepts this client's mail only over TLS. */
  readonly isTlsRequired?: true;
  /** The name of the authenticated device, or the address of the external user who is replying in the portal. */
  readonly authenticatedAs: string | null;
  /** How the device authenticated. Absent if the client is not a device. */
  readonly provenBy?: 'password' | 'certificate' | 'address';
  /** Absent if no certificate was requested or presented. */
  readonly clientCertificate?: ClientCertificate;
  readonly cloud?: CloudOrigin;
  /** Set if the sender wrote the message in a browser. Releases before 1.1 do not record it. */
  readonly locale?: BrowserLocale | undefined;
  /** Wall clock at the final dot, milliseconds since 1970. */
  readonly receivedAtMs: number;
}

/** A notice that a rule requests: an acknowledgement to the sender, or an alert to the recipients of the named rule. */
export type RuleNotice = 'acknowledge' | 'reminder' | `alert ${string}`;

/** The last event in a gateway's log: its position in decimal, and the start of its hash in hexadecimal. */
export interface LogHead {
  readonly position: string;
  readonly hash: string;
}

/** The encrypted header that precedes every spooled message. */
export interface SpoolHeader {
  readonly v: 1;
  /** `<node>.<epoch>.<ulid>`. The epoch increases whenever another gateway takes over the node's spool or hands it back. */
  readonly spoolId: string;
  readonly envelope: Envelope;
  readonly session: SessionInfo;
  /** The size of the message that follows, with CRLF line endings, without dot-stuffing, and including our Received field. */
  readonly sizeBytes: number;
  /** The Message-ID generated on receipt if the message had none, so that reprocessing gives the same result; otherwise null. */
  readonly messageIdMade: string | null;
  /** The event log at the time of acceptance. Releases before 1.0 do not record it. */
  readonly logHead?: LogHead | undefined;
  /** The message has waited for a PDF password, so its sender is notified when it is released. */
  readonly pdfWaited?: true;
  /** Its sender has had a delay notification. */
  readonly delayNotified?: true;
  /** The rule notices that were sent before the message was quarantined, so that none is sent twice. */
  readonly told?: readonly RuleNotice[]; // legacy name
  /** The rules that quarantined the message and that an administrator overrode. Their `hold` action no longer applies. */
  readonly pastRules?: readonly string[];
  /** When an administrator last overrode a rule to release the message, or when it came back from the queue. */
  readonly releasedAtMs?: number;
  /** When the message re-entered the pipeline from quarantine. The lifetime of its queue entries starts then. */
  readonly requeuedAtMs?: number;
  /** The error with which verified TLS failed. The message has returned from the queue to use another method. */
  readonly tlsFailure?: string;
  /** The number of times it was then quarantined for lack of another method. Each release tries verified TLS again. */
  readonly tlsRetries?: number;
  /** Present once the pipeline has run. Each `decision` is a `FirstDecision` (domain/policy/first-decision.ts). */
  readonly firstDecisions?: readonly { readonly recipients: readonly string[]; readonly decision: object }[];
  /** It was quarantined without a finished run, so an unrecorded decision may exist. */
  readonly isInterrupted?: true;
  /** The content is not a message, but queue entries that the gateway has generated. It has no recipients of its own. */
  readonly isSystemMail?: true;
  /** The number of times that the rules were re-evaluated after another gateway took the message over. */
  readonly redecisions?: number;
  /** Base64 key that encrypts the outcomes sent to the shadow copy's holder. The original derives it from the file key. */
  readonly outcomeKey?: string;
  /**
   * An administrator bounced the message. Rules are skipped, and the sender gets a report with this text (or a default
   * if empty).
   */
  readonly sendBack?: { readonly text: string };
  /**
   * Marks the external user's own copy of a portal reply. Rules are skipped, and it becomes a PDF encrypted with the
   * password of this sender and recipient (`sender` may be `*`). `writer` is the internal user whose message was
   * replied to.
   */
  readonly portalCopy?: { readonly sender: string; readonly recipient: string; readonly writer: string };
}
