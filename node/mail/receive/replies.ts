/**
 * The SMTP replies of `receive`, each with its code and enhanced status code (RFC 5321 §4.2, RFC 3463, RFC 2034).
 *
 * External clients see these texts, so they reveal no policy, key, path or setting.
 */
import { HEADER_BYTES_MAX, HEADER_FIELDS_MAX } from '#domain/formats/mime/header.ts';

export interface Reply {
  readonly code: number;
  /** RFC 3463. */
  readonly status: string;
  readonly text: string;
  /** It confirms that a message is in the spool. */
  readonly isAcceptance?: true;
}

const reply = (code: number, status: string, text: string): Reply => ({ code, status, text });

export const REPLIES = {
  senderOk: reply(250, '2.1.0', 'Sender ok'),
  recipientOk: reply(250, '2.1.5', 'Recipient ok'),

  stopping: reply(421, '4.3.2', 'Service closing, try again later'),
  notAccepting: reply(421, '4.3.2', 'System not accepting messages'),
  diskFull: reply(421, '4.3.1', 'Insufficient system storage, try again later'),
  idle: reply(421, '4.4.2', 'Timeout, closing connection'),
  tooManyConnections: reply(421, '4.7.0', 'Too many connections, try again later'),
  proxyProtocolNotAllowed: reply(421, '4.7.0', 'PROXY protocol not accepted from this address'),
  tooManyErrors: reply(421, '4.7.0', 'Too many errors'),
  oneMessageOnly: reply(421, '4.5.2', 'Only one message per connection unless lines end with CR LF'),
  pipelined: reply(554, '5.5.0', 'SMTP protocol synchronization'),
  peerRejected: reply(554, '5.7.1', 'Access denied'),
  bareLineFeed: reply(521, '5.5.2', 'Lines must end with CR LF'),

  authenticated: reply(235, '2.7.0', 'Authentication successful'),
  authTemporaryFailure: reply(454, '4.7.0', 'Temporary authentication failure, try again later'),
  authCancelled: reply(501, '5.7.0', 'Authentication cancelled'),
  alreadyAuthenticated: reply(503, '5.5.1', 'Authentication not allowed at this point'),
  unknownMechanism: reply(504, '5.5.4', 'Unrecognized authentication type'),
  authRequired: reply(530, '5.7.0', 'Authentication required'),
  wrongPassword: reply(535, '5.7.8', 'Authentication credentials invalid'),
  tlsFirst: reply(538, '5.7.11', 'Encryption required for authentication'),
  senderNotAllowed: reply(550, '5.7.1', 'Sender address not allowed for this account'),
  tooManyMessages: reply(450, '4.7.1', 'Too many messages, try again later'),

  queueStarted: reply(250, '2.0.0', 'OK, queuing started'),
  queueEmpty: reply(251, '2.0.0', 'OK, no messages waiting'),
  queueWaiting: reply(253, '2.0.0', 'OK, pending messages started'),
  queueNotStarted: reply(458, '4.3.0', 'Unable to queue messages'),
  queueNotAllowed: reply(459, '4.7.1', 'Node not allowed'),

  localError: reply(451, '4.3.0', 'Local error, try again later'),
  notUpToDate: reply(451, '4.3.2', 'This gateway is not up to date yet, try again later'),
  noClientAddress: reply(451, '4.7.1', 'Mail from a load balancer requires the address of its client'),
  replicationFailed: reply(451, '4.4.0', 'Message could not be stored safely, try again later'),
  storageFull: reply(452, '4.3.1', 'Insufficient system storage, try again later'),
  tooManyRecipients: reply(452, '4.5.3', 'Too many recipients'),

  lineTooLong: reply(500, '5.5.2', 'Line too long'),
  controlCharacter: reply(500, '5.5.2', 'Control character in command'),
  syntax: reply(501, '5.5.4', 'Syntax error in parameters'),
  heloFirst: reply(503, '5.5.1', 'Send HELO or EHLO first'),
  mailFirst: reply(503, '5.5.1', 'Send MAIL first'),
  nestedMail: reply(503, '5.5.1', 'Sender already given'),
  recipientFirst: reply(503, '5.5.1', 'No valid recipients'),
  transferInProgress: reply(503, '5.5.1', 'Message transfer already in progress'),
  otherTransaction: reply(554, '5.5.0', 'Another message was received in this transaction'),
  binaryRequiresBdat: reply(503, '5.5.1', 'Binary content requires BDAT'),
  senderSyntax: reply(501, '5.1.7', 'Bad sender address syntax'),
  recipientSyntax: reply(501, '5.1.3', 'Bad recipient address syntax'),
  utf8NotDeclared: reply(553, '5.6.7', 'Address requires SMTPUTF8'),
  unknownParameter: reply(555, '5.5.4', 'Parameter not recognized'),
  noSuchRecipient: reply(550, '5.1.1', 'Recipient does not exist here'),
  relayDenied: reply(550, '5.7.1', 'Recipient is not handled here'),
  tooBig: reply(552, '5.3.4', 'Message too big'),
  bareLineEnds: reply(550, '5.6.0', 'Message lines must end with CR LF'),
  headerTooLong: reply(550, '5.6.0', `Header longer than ${HEADER_BYTES_MAX} bytes`),
  tooManyFields: reply(550, '5.6.0', `More than ${HEADER_FIELDS_MAX} header fields`),
  loop: reply(554, '5.4.6', 'Routing loop detected'),
} as const satisfies Record<string, Reply>;
