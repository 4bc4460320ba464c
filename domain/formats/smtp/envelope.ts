/**
 * Envelope and session facts of one received mail: what SMTP said, never what the header says (RFC 5321).
 *
 * These types are also the storage format of a spooled mail's header (`SpoolHeader.v`), so a field is only ever added.
 */

/** A recipient as RCPT TO named it. `address` is the strict parser's canonical text, `local@domain`. */
export interface EnvelopeRecipient {
  readonly address: string;
  /** RFC 3461 §4.1; absent = the default (failure, perhaps delay). */
  readonly notify?: readonly ('NEVER' | 'SUCCESS' | 'FAILURE' | 'DELAY')[];
  /** RFC 3461 §4.2, as received (`rfc822;user@host`, xtext undone). */
  readonly orcpt?: string;
  /**
   * What reports to the sender name instead: he wrote to this address, and one of ours passes the mail on to another one,
   * which is not his business (RFC 3464 §4.2).
   */
  readonly knownAs?: string;
  /** Of a queued mail: another organisation of this cluster has the address, so that it comes in again and its rules open it. */
  readonly comesBack?: true;
}

export interface Envelope {
  /** MAIL FROM; null for the null reverse-path `<>`. */
  readonly sender: string | null;
  readonly recipients: readonly EnvelopeRecipient[];
  /** RFC 6152 / 3030; what the sender declared. */
  readonly body: '7BIT' | '8BITMIME' | 'BINARYMIME';
  /** RFC 6531: at least one address or header may be UTF-8. */
  readonly smtpUtf8: boolean;
  /** RFC 8689. */
  readonly requireTls: boolean;
  readonly dsn: { readonly ret?: 'FULL' | 'HDRS'; readonly envid?: string };
}

/** Which side the connection proves; never a sender address. */
export type Zone = 'inside' | 'outside';

/** What a TLS client showed. A name in it proves something only together with its authority. */
export interface ClientCertificate {
  /** SHA-256 of the whole certificate (DER) and of its public key (SubjectPublicKeyInfo), hexadecimal. */
  readonly sha256: string;
  readonly keySha256: string;
  /** It has begun and not ended. */
  readonly isInTime: boolean;
  /** DNS names, lower case. */
  readonly names: readonly string[];
  readonly issuer: string;
  /**
   * Who vouches for it: `public` = an authority that all the world trusts, or the SHA-256 of one that an operator named;
   * null = nobody, or it is not valid.
   */
  readonly authority: string | null;
}

/** A mail server of ours in a cloud, proven to have sent this mail. */
export interface CloudOrigin {
  /** Its name in the log. */
  readonly server: string;
  /** `stranger`: somebody outside wrote it, and it came by way of the tenant. */
  readonly by: 'tenant' | 'stranger';
  /** What the gateway wrote into it when it had it before, on its way to the world or into a mailbox; not checked yet. */
  readonly outMark?: string;
  readonly inMark?: string;
}

export interface SessionFacts {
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
  /** The name given with EHLO/HELO, as received. */
  readonly helo: string;
  readonly esmtp: boolean;
  readonly tls: { readonly protocol: string; readonly cipher: string } | null;
  /** Name of the device that proved itself, or address of the partner who answers in the portal. */
  readonly authenticatedAs: string | null;
  /** By what. Absent: no device. */
  readonly provenBy?: 'password' | 'certificate' | 'address';
  /** Absent: none was asked for, or shown. */
  readonly clientCertificate?: ClientCertificate;
  readonly cloud?: CloudOrigin;
  /** Wall clock at the final dot, milliseconds since 1970. */
  readonly receivedAtMs: number;
}

/** To the sender, and to those whom a rule of that name alerts. */
export type RuleNotice = 'acknowledge' | `alert ${string}`;

/** The sealed header in front of every spooled mail. */
export interface SpoolHeader {
  readonly v: 1;
  /** `<node>.<epoch>.<ulid>` */
  readonly spoolId: string;
  readonly envelope: Envelope;
  readonly session: SessionFacts;
  /** Octets of the mail that follows: CRLF line ends, dot-stuffing removed, our Received field included. */
  readonly sizeBytes: number;
  /** `Message-ID` made at reception when the mail had none (so that a second run is the same mail), else null. */
  readonly messageIdMade: string | null;
  /** It has waited for a PDF password: its sender is notified when it is released. */
  readonly pdfWaited?: true;
  /** Notices that a rule asks for and that were sent before it was held: nobody gets the same one twice. */
  readonly told?: readonly RuleNotice[]; // legacy name
  /** Rules that held it and that an operator let it pass: their `hold` is not asked again. */
  readonly pastRules?: readonly string[];
  /** When an operator last released it past a rule. */
  readonly releasedAtMs?: number;
  /** An operator returns it: no rule is asked, and its sender gets a report with this text; empty: the gateway's own. */
  readonly sendBack?: { readonly text: string };
  /**
   * The partner's own copy of an answer given in the portal: no rule is asked, it becomes a PDF under the password of
   * this pair (`sender` may be `*`). `writer`: the one of ours that was answered.
   */
  readonly portalCopy?: { readonly sender: string; readonly recipient: string; readonly writer: string };
}
