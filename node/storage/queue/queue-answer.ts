/**
 * The texts that `send` records in place of a server's reply, and their predicates. A storage format: they are kept
 * in the queue's journal and in traces.
 */

const QUARANTINED = 'quarantined';
const HANDSHAKE_FAILED = 'TLS failed';

/** Precedes the last reply to an undeliverable message whose bounce would be backscatter. */
export const formatQuarantinePrefix = (risk: string): string =>
  `${QUARANTINED}, not bounced, because ${risk}: `;

export const isQuarantineAnswer = (answer: string): boolean => answer.startsWith(QUARANTINED);

export const formatHandshakeFailure = (problem: string): string => `${HANDSHAKE_FAILED}: ${problem}`;

export const isHandshakeFailure = (answer: string): boolean => answer.startsWith(HANDSHAKE_FAILED);

/** Defers a message that needs a feature which its webmail server lacks. */
export const OUTDATED_SERVER = 'the webmail server does not understand this message; upgrade the server';

export const isServerOutdated = (answer: string): boolean => answer.includes(OUTDATED_SERVER);

export const NOT_TRIED = 'not tried yet';

export const isUntried = (answer: string): boolean => answer === NOT_TRIED;
